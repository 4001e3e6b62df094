import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { needHostFiles, sshConfig } from "../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../components/config";
import { askAny } from "../../components/guards/host-life";
import { printable } from "../../components/util/text";
import { Problem } from "../outcome";
import { sshTo } from "./blocks/ssh";

/** A program that all controllers have, on the first that answers. It may run for days, so only a dead connection ends the wait. */
export class ControllerProgram {
  private host: Promise<string> | undefined;

  constructor(
    private readonly cloud: Cloud,
    private readonly path: string,
  ) {}

  /** @throws Problem with its last complaint. */
  async run(words: readonly string[], input: unknown, say: (line: string) => void): Promise<void> {
    const { hosts, stack } = this.cloud;
    needHostFiles(stack);
    const controllers = presentHosts(hostsWith({ hosts }, "controller"));
    const ready = `test -x ${this.path} || { echo it needs ./cloud up >&2; exit 1; }`;
    this.host ??= askAny(controllers, "controller", stack, `${ready}; cat`, ({ name }) => ({
      input: name,
      limitSeconds: 40,
    }));
    const name = (await this.host).trim();
    const { ssh } = controllers.find((each) => each.name === name)!;
    const login = { host: name, sshConfig: sshConfig(stack), user: ssh.user };
    const [program, ...args] = sshTo(login, this.path, ...words);
    const child = spawn(program!, args);
    // Its exit code says more.
    child.stdin.on("error", () => undefined).end(JSON.stringify(input ?? null));
    const [ended, complaints] = [once(child, "close"), text(child.stderr)];
    let last = "";
    for await (const line of createInterface(child.stdout)) say((last = line));
    if ((await ended)[0] === 0) return;
    const reason = (await complaints).trim().split("\n").at(-1)!;
    throw new Problem(
      printable(`${name}: ${reason || (last ? "not all went well, see above" : "it has ended")}`),
    );
  }

  /** What it prints as JSON. */
  async ask<T>(words: readonly string[], input?: unknown): Promise<T> {
    const lines: string[] = [];
    await this.run(words, input, (line) => lines.push(line));
    return JSON.parse(lines.at(-1)!) as T;
  }
}
