import * as fs from "node:fs";
import * as path from "node:path";
import { knownHosts, sshConfig } from "../../components/access/credentials";
import { HostError } from "../../components/access/ssh";
import type { Cloud, HostConfig, StackSecrets } from "../../components/config";
import { asRoot } from "../../components/core/document";
import { stretched } from "../../components/core/time";
import { access } from "../../components/guards/precheck";
import { collect, type CollectOptions } from "../../components/util/process";
import { printable, quoted } from "../../components/util/text";
import { privateFolder } from "../../components/util/files";

export interface Call extends Pick<CollectOptions, "input" | "onStart"> {
  readonly seconds?: number;
  /** Options of ssh, which go before those of the stack. */
  readonly options?: readonly string[];
}

/** SSH with the stack's keys, before `up` has written any credentials. The files go when the process ends. */
export class Logins {
  /** Only its owner can read it. */
  readonly folder = privateFolder("logins");

  constructor(cloud: Cloud, secrets: StackSecrets) {
    const { hostKeys, privateKey } = access(cloud, secrets);
    this.put("id_ed25519", `${privateKey.trimEnd()}\n`);
    this.put("known_hosts", knownHosts(cloud, hostKeys));
    this.put("ssh_config", sshConfig(cloud, this.folder));
  }

  /** @returns Its path. */
  put(name: string, content: Buffer | string): string {
    const file = path.join(this.folder, name);
    fs.writeFileSync(file, content, { mode: 0o600 });
    return file;
  }

  /** An option for a host that has another key than the stack file says. */
  trusting({ name }: Pick<HostConfig, "name">, hostKey: string): string {
    return `UserKnownHostsFile="${this.put(`${name}.known`, `${name} ${hostKey}\n`)}"`;
  }

  /** The key that hosts have to accept. */
  async publicKey(): Promise<string> {
    const { status, stderr, stdout } = await collect("ssh-keygen", [
      "-y",
      "-f",
      path.join(this.folder, "id_ed25519"),
    ]);
    if (status !== 0)
      throw new Error(`sshPrivateKey: ${stderr.trim()}. Fix: set a key without a passphrase`);
    return stdout.trim();
  }

  /** The standard output of a command, run as root. @throws HostError */
  async run(
    host: Pick<HostConfig, "name" | "ssh">,
    command: string,
    { options = [], seconds = 60, ...call }: Call = {},
  ): Promise<string> {
    const limit = stretched(seconds);
    // A short wait for each connection, so that a host that has just booted is noticed.
    const all = [...options, "BatchMode=yes", "ConnectTimeout=15", "UpdateHostKeys=no"].flatMap(
      (each) => ["-o", each],
    );
    const whole = host.ssh.user === "root" ? command : asRoot(host, `sh -c ${quoted(command)}`);
    const args = ["-F", path.join(this.folder, "ssh_config"), ...all, host.name, whole];
    const { status, stderr, stdout } = await collect("ssh", args, {
      ...call,
      timeout: 1000 * limit,
    });
    if (status === 0) return stdout;
    const said =
      status === null ? `no answer within ${limit} s` : stderr.trim().split("\n").at(-1)!;
    throw new HostError(printable(said).trim() || `ssh ended with code ${String(status)}`, status);
  }
}
