import { randomBytes, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { eventually } from "../../../components/access/openstack";
import { HostError, isUnreached } from "../../../components/access/ssh";
import type { Cloud, HostConfig } from "../../../components/config";
import { sshKeyPair } from "../../../components/secrets";
import { cloudFolder, scriptPath } from "../../../components/util/paths";
import { collect } from "../../../components/util/process";
import { tar } from "../../../components/util/tar";
import { quoted } from "../../../components/util/text";
import type { Call, Logins } from "../logins";
import { type Facts, parseFacts } from "./facts";
import { installerFiles, kernelOptions, networkPlan, SEARCH_UNIT } from "./files";
import { discardAtExit } from "../../../components/util/files";

/** What this machine remembers of a host's installer, so that a second run can go on. */
interface Note {
  /** In the names of the partitions. */
  readonly id: string;
  /** The public half. Each medium has a new one. */
  readonly hostKey: string;
  /** Otherwise the operator has mounted it, on any server. */
  readonly isForBmc: boolean;
}

/** From power on to a login. A large server tests its memory for minutes, and a BMC reads its medium slowly. */
export const BOOT_SECONDS = 1800;

/** Builds Debian and its installer, unless the cache has them. Returns their folder. */
export async function build(): Promise<string> {
  const onOutput = (data: Buffer): void => {
    if (data.toString().startsWith("building")) process.stderr.write(data);
  };
  const { status, stderr, stdout } = await collect(scriptPath("install/build"), [], { onOutput });
  if (status !== 0)
    throw new Error(
      stderr
        .trim()
        .split("\n")
        .at(-1)!
        .replace(/^error: /, ""),
    );
  return stdout.trim();
}

/** The installer of one host: its medium, and SSH to it. */
export class Installer {
  private readonly noteFile: string;

  constructor(
    private readonly cloud: Cloud,
    private readonly host: HostConfig,
    private readonly logins: Logins,
  ) {
    this.noteFile = path.join(cloudFolder(cloud.stack), `installer-${host.name}.json`);
  }

  private get note(): Note | undefined {
    return fs.existsSync(this.noteFile)
      ? (JSON.parse(fs.readFileSync(this.noteFile, "utf8")) as Note)
      : undefined;
  }

  /** Undefined until there is a medium. */
  get id(): string | undefined {
    return this.note?.id;
  }

  get isFromBmc(): boolean {
    return this.note?.isForBmc === true;
  }

  /** No medium that was written before is trusted afterwards. */
  forget(): void {
    fs.rmSync(this.noteFile, { force: true });
  }

  async writeMedium(built: string, iso: string, { isForBmc = false } = {}): Promise<void> {
    const { cloud, host, logins } = this;
    const key = sshKeyPair({
      seed: randomUUID(),
      stack: cloud.stack,
      name: "installer",
      version: 1,
    });
    const files = logins.put(
      `${host.name}.tar`,
      await tar(installerFiles(cloud, host, key, await logins.publicKey())),
    );
    // It has the installer's key, also when it is half written.
    discardAtExit(`${iso}.new`);
    const { status, stderr } = await collect(scriptPath("install/medium"), [
      built,
      files,
      iso,
      ...kernelOptions(cloud, host),
    ]);
    if (status !== 0)
      throw new Error(
        `expected to write ${iso}, got: ${stderr.trim().split("\n").at(-1)!}. Fix: check that folder's free space`,
      );
    const note: Note = {
      id: this.id ?? randomBytes(4).toString("hex"),
      hostKey: key.publicKey,
      isForBmc,
    };
    fs.mkdirSync(path.dirname(this.noteFile), { recursive: true, mode: 0o700 });
    fs.writeFileSync(`${this.noteFile}.new`, JSON.stringify(note));
    fs.renameSync(`${this.noteFile}.new`, this.noteFile);
  }

  async answers(): Promise<boolean> {
    if (!this.note) return false;
    try {
      await this.run("true");
      return true;
    } catch (error) {
      if (error instanceof HostError) return false;
      throw error;
    }
  }

  /** @param waiting Called while it doesn't answer. */
  async awaitBoot(waiting: () => void): Promise<void> {
    const { address } = this.host.ssh;
    const reached = (): Promise<string> => {
      waiting();
      return this.run("true");
    };
    await eventually(`the installer at ${address}`, BOOT_SECONDS, reached, 500).catch(
      (error: unknown) => {
        throw new Error(
          `${(error as Error).message}. Fix: look at its console. If the installer waits there, check the cables, the switch's VLAN, and this machine's route`,
          { cause: error },
        );
      },
    );
  }

  async look(): Promise<Facts> {
    return parseFacts(await this.run("bash -s", { input: script("look.sh"), seconds: 300 }));
  }

  /** The same after it has tried the stack file's present network, unless it runs with that. */
  async lookWithPlan(): Promise<Facts> {
    const { digest, files } = networkPlan(this.cloud, this.host);
    const facts = await this.look();
    if (facts.way === `planned ${digest}`) return facts;
    const restart = `systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1ms systemctl restart ${SEARCH_UNIT}`;
    await this.run(`rm /etc/installer/network/* /run/installer/way && tar -xmC / && ${restart}`, {
      input: await tar(files),
    });
    // A login must not end the search before it has begun.
    await eventually(
      "the installer with its new network",
      BOOT_SECONDS,
      () => this.run("cat /run/installer/way", { seconds: 20 }),
      500,
    );
    return this.look();
  }

  /** A verb of scripts/install/write.sh. */
  async write(words: readonly string[], call: Call = {}): Promise<void> {
    const command = ["bash", "-c", script("write.sh"), "write", ...words].map(quoted).join(" ");
    await this.run(command, { seconds: 1800, ...call }).catch((error: unknown) => {
      const what = isUnreached(error) ? "the connection was lost" : (error as Error).message;
      throw new Error(`${words[0]!} failed: ${what}. Fix: run the command again`, { cause: error });
    });
  }

  private run(command: string, call: Call = {}): Promise<string> {
    const { host, logins } = this;
    const asRoot = { ...host, ssh: { ...host.ssh, user: "root" } };
    return logins.run(asRoot, command, {
      ...call,
      options: ["User=root", logins.trusting(host, this.note!.hostKey)],
    });
  }
}

function script(name: string): string {
  return fs.readFileSync(scriptPath(`install/${name}`), "utf8");
}
