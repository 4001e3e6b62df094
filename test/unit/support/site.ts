import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import { finish, type Outcome, temporaryFolder } from "./runner";

const REPOSITORY = path.join(__dirname, "../../..");

/** A project with the stack `dev`, outside of the checkout. Its name is one that could be a slip of the cloud's namespace. */
export class Site {
  readonly folder: string;
  /** No PATH: nothing but Node.js can run. */
  env: NodeJS.ProcessEnv = { PATH: "/nowhere" };

  constructor(t: ExecutionContext, stack: string, name = "openstack-lab") {
    this.folder = temporaryFolder(t);
    fs.symlinkSync(path.join(REPOSITORY, "tls"), path.join(this.folder, "tls"));
    this.write(`name: ${name}\n`, "Pulumi.yaml");
    this.write(stack);
  }

  write(text: string | Buffer, file = "Pulumi.dev.yaml"): void {
    fs.writeFileSync(path.join(this.folder, file), text);
  }

  read(file = "Pulumi.dev.yaml"): string {
    return fs.readFileSync(path.join(this.folder, file), "utf8");
  }

  run(program: string, args: readonly string[], input = ""): Promise<Outcome> {
    const child = spawn(program, args, { cwd: this.folder, env: this.env });
    child.stdin.end(input);
    return finish(child);
  }

  /** `./cloud config …` */
  config(words: string, input = ""): Promise<Outcome> {
    const cli = path.join(REPOSITORY, "cli/openstack-ha.js");
    return this.run(process.execPath, [cli, "config", ...words.split(" ")], input);
  }
}

/** A stack file with its hosts in a file of their own: both texts. */
export function splitHosts(text: string): [stack: string, hosts: string] {
  const [part = "", inventory = "", hosts = ""] =
    / {2}openstack-ha:inventory:\n(.*) {2}openstack-ha:(hosts:.*?\n)\n/s.exec(text) ?? [];
  return [
    text.replace(part, "  openstack-ha:inventory: {file: hosts.yaml}\n"),
    inventory.replace(/^ {2,4}/gm, "") + hosts.replace(/^ {2}/gm, ""),
  ];
}
