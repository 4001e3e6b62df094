import * as readline from "node:readline/promises";
import { buffer } from "node:stream/consumers";
import type { Cloud, HostConfig } from "../components/config";
import { plural } from "../components/util/text";
import { decodeText } from "../components/config/text-file";

/** What several commands share. */

const BACKENDS = { inventory: "bare metal", lab: "lab", libvirt: "libvirt" } as const;

/** Names the cloud before anything is done to it; not on standard output, which programs may read. */
export function announce({
  backend,
  hosts,
  stack,
}: Pick<Cloud, "backend" | "stack"> & { readonly hosts: readonly unknown[] }): void {
  console.error(`${stack} (${BACKENDS[backend]}, ${plural(hosts.length, "host")})`);
}

/** @throws Error that lists the hosts. */
export function knownHost(cloud: Cloud, name: string): HostConfig {
  const host = cloud.hosts.find((each) => [each.name, each.fullName].includes(name.toLowerCase()));
  if (host) return host;
  const names = cloud.hosts.map((each) => each.name).join(", ");
  throw new Error(`${cloud.stack} has no host ${name}. Fix: choose from ${names}`);
}

/** @throws Error where nobody can answer. */
export async function ask(question: string, wanted: RegExp): Promise<boolean> {
  if (!process.stdin.isTTY)
    throw new Error(
      `${question}\nNothing was changed: there is no terminal to answer on. Fix: add --yes`,
    );
  const terminal = readline.createInterface({ input: process.stdin, output: process.stderr });
  const answer = await terminal.question(`${question} `);
  terminal.close();
  return wanted.test(answer.trim());
}

/** A question for yes or no. Enter alone means no. */
export const confirm = (question: string): Promise<boolean> =>
  ask(`${question} [y/N]`, /^y(es)?$/i);

/** From standard input. A terminal doesn't show it. */
export async function askSecret(question: string): Promise<string> {
  if (!process.stdin.isTTY)
    return decodeText(await buffer(process.stdin), "standard input").replace(/\r?\n$/, "");
  process.stderr.write(`${question} `);
  // Without an output, it echoes nothing.
  const terminal = readline.createInterface({ input: process.stdin, terminal: true });
  terminal.on("SIGINT", () => process.exit(130));
  const answer = await terminal.question("");
  terminal.close();
  process.stderr.write("\n");
  return answer;
}
