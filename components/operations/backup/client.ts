import * as fs from "node:fs";
import type { Cloud, StackSecrets } from "../../config";
import { collect } from "../../util/process";
import { BACKUP_SECONDS } from "./backup";
import { RELEASE_TAG, resticFiles } from "./repository";
import { plainSecret } from "../../secrets";
import { discard, privateFolder } from "../../util/files";

export interface Snapshot {
  readonly id: string;
  /** In UTC, for a person. */
  readonly time: string;
  /** Of OpenStack, if the snapshot names it. */
  readonly release: string | undefined;
}

/** As `restic snapshots` lists it. */
interface Listed {
  readonly id: string;
  readonly time: string;
  readonly tags?: readonly string[];
}

/** The backups, as this machine reads them when no controller is left. */
export class Repository {
  private readonly location: string;

  /** @param from Instead of backup.repository. */
  constructor(
    private readonly cloud: Cloud,
    private readonly secrets: StackSecrets,
    from?: string,
  ) {
    this.location = from ?? cloud.backup!.repository;
  }

  /** Those with this file, the oldest first. */
  async snapshots(file: string): Promise<Snapshot[]> {
    const text = await this.restic(
      ["snapshots", "--json", "--host", this.cloud.stack, "--path", `/${file}`],
      "check that this machine reaches it, or name another way with --from",
    );
    return ((JSON.parse(text) as Listed[] | null) ?? [])
      .sort((a, b) => Date.parse(a.time) - Date.parse(b.time))
      .map(({ id, tags = [], time }) => ({
        id,
        release: releaseIn(tags),
        time: new Date(time).toISOString().replace(/T(.{8}).*/, " $1 UTC"),
      }));
  }

  /** @param name The beginning of its id, or `latest`. */
  async find(file: string, name = "latest"): Promise<Snapshot> {
    const [all, wanted] = [await this.snapshots(file), name.trim().toLowerCase()];
    const found =
      wanted === "latest" ? all.slice(-1) : all.filter(({ id }) => id.startsWith(wanted));
    if (found.length === 1) return found[0]!;
    throw new Error(
      `expected one backup ${name} of ${this.cloud.stack} in ${this.location}, got ${found.length}. Fix: see ./cloud backup --list`,
    );
  }

  /** restic authenticates each block that it reads. @param keep Return the text. */
  read(id: string, file: string, keep = false): Promise<string> {
    const fix = `if the backup ${id.slice(0, 8)} is damaged, choose another from ./cloud backup --list`;
    return this.restic(["dump", id, `/${file}`], fix, keep);
  }

  /** Adds a snapshot that is no backup. */
  async write(file: string, tag: string, data: Buffer): Promise<void> {
    const args = ["backup", "--quiet", "--tag", tag, "--stdin", "--stdin-filename", file];
    await this.restic(args, "let this machine write there", true, data);
  }

  private async restic(
    args: readonly string[],
    fix: string,
    keep = true,
    input?: Buffer,
  ): Promise<string> {
    const { cloud, location, secrets } = this;
    const folder = privateFolder("backup");
    // Ctrl-C ends restic, and then the secrets are removed.
    const wait = (): void => undefined;
    process.on("SIGINT", wait);
    try {
      for (const [file, { content, mode }] of Object.entries(
        resticFiles(folder, cloud.stack, { ...cloud.backup!, repository: location }),
      )) {
        const [, name] = /^\$\{secret:(.*)\}$/.exec(content) ?? [];
        fs.writeFileSync(file, name ? plainSecret(cloud, secrets, name) : content, { mode });
      }
      const { status, stdout, stderr } = await collect(
        "sh",
        [
          "-c",
          `exec "$0" "$@"${keep ? "" : " >/dev/null"}`,
          `${folder}/run`,
          "--no-cache",
          ...(input ? [] : ["--no-lock"]),
          ...args,
        ],
        { input: input ?? "", timeout: 1000 * BACKUP_SECONDS },
      );
      if (status === 0) return stdout;
      if (status === 127)
        throw new Error(
          "expected restic on this machine, got none. Fix: sudo apt-get install restic",
        );
      if (stderr.includes("wrong password"))
        throw new Error(
          `the stack's password doesn't open ${location}. Fix: use the stack file that made the backups, or set secrets.backup`,
        );
      throw new Error(
        `cannot ${input ? "write to" : "read"} ${location}: ${stderr.trim().split("\n")[0]!}. Fix: ${fix}`,
      );
    } finally {
      process.off("SIGINT", wait);
      discard(folder);
    }
  }
}

/** An operator may have added other tags. */
function releaseIn(tags: readonly string[]): string | undefined {
  const pattern = new RegExp(`^${RELEASE_TAG}\\d{4}\\.\\d$`);
  return tags.find((tag) => pattern.test(tag))?.slice(RELEASE_TAG.length);
}
