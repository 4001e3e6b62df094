import type { ChildProcess } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { collect } from "../util/process";
import { parseRefusal, type Unreached } from "./refusal";
import { discard, privateFolder } from "../util/files";

/** Logs in to a host as a remote command of Pulumi does, but with OpenSSH, which has time limits and says what is wrong. */

interface Endpoint {
  readonly host: string;
  readonly port?: number | undefined;
  readonly user?: string | undefined;
  readonly privateKey?: string | undefined;
  readonly hostKey?: string | undefined;
}

/** The `connection` of a remote command. */
export interface Connection extends Endpoint {
  readonly proxy?: Endpoint | undefined;
}

export interface Failure extends Unreached {
  /** It was the bastion that didn't answer, or refused. */
  readonly atBastion: boolean;
}

const SSH_FAILED = 255;

/**
 * The standard output of a command, whatever its exit code.
 * @throws Error at `signal`.
 */
export async function probe(
  connection: Connection,
  command: string,
  seconds: number,
  signal?: AbortSignal,
): Promise<string | Failure> {
  const folder = privateFolder("probe");
  const onStart = (child: ChildProcess): void => {
    // The whole group: the `ssh` that leads through a bastion would hold the output open.
    const end = (): void => void process.kill(-child.pid!, "SIGKILL");
    const limit = setTimeout(end, 1000 * seconds);
    signal?.addEventListener("abort", end);
    const forget = (): void => {
      clearTimeout(limit);
      signal?.removeEventListener("abort", end);
    };
    child.once("exit", forget).once("error", forget);
  };
  try {
    const config = path.join(folder, "config");
    fs.writeFileSync(config, settings(folder, "host", connection, seconds));
    const args = ["-F", config, "host", command];
    const { status, stdout, stderr } = await collect("ssh", args, { detached: true, onStart });
    signal?.throwIfAborted();
    if (status === null)
      return { problem: "down", detail: `no answer within ${seconds} s`, atBastion: false };
    return status === SSH_FAILED ? failure(stderr) : stdout;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall !== "spawn ssh") throw error;
    return { problem: "other", detail: (error as Error).message, atBastion: false };
  } finally {
    discard(folder);
  }
}

/** Writes the keys of a hop, and returns its part of ssh_config. */
function settings(folder: string, name: string, to: Connection, seconds: number): string {
  const key = path.join(folder, name);
  fs.writeFileSync(key, `${to.privateKey?.trimEnd() ?? ""}\n`, { mode: 0o600 });
  fs.writeFileSync(`${key}.known`, `${name} ${to.hostKey ?? ""}\n`);
  // A bastion's limit ends first, so that its silence isn't taken for the host's.
  const limit = Math.ceil(name === "bastion" ? 0.8 * seconds : 2 * seconds);
  return `Host ${name}
HostName ${to.host}
Port ${to.port ?? 22}
User ${to.user ?? "root"}
HostKeyAlias ${name}
IdentityFile "${key}"
IdentitiesOnly yes
IdentityAgent none
UserKnownHostsFile "${key}.known"
StrictHostKeyChecking yes
UpdateHostKeys no
BatchMode yes
ConnectTimeout ${limit}
ServerAliveInterval ${limit}
${to.proxy ? `ProxyJump bastion\n${settings(folder, "bastion", to.proxy, seconds)}` : ""}`;
}

function failure(stderr: string): Failure {
  const lines = stderr.trim().split(/\r?\n/);
  // What the `ssh` to the host adds when the one to the bastion has ended.
  const own = lines.filter((line) => !/^kex_exchange_identification|UNKNOWN port 65535/.test(line));
  const ofBastion = stderr.includes("UNKNOWN port 65535") && own.length > 0;
  const found = parseRefusal((own.length > 0 ? own : lines).join("\n"), SSH_FAILED);
  const isCutOff = /Connection (closed|reset)|not responding/.test(stderr);
  return {
    ...found,
    ...(found.problem === "other" && isCutOff && { problem: "down" }),
    atBastion: ofBastion && found.problem !== "bastion",
  };
}
