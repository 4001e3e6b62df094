import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { stretched } from "../../components/core/time";
import { collect, type CollectOptions } from "../../components/util/process";
import { printable } from "../../components/util/text";

/** What all parts of an import share. */

export const MIB = 2 ** 20;
export const GIB = 2 ** 30;

/** Gets a line of progress. */
export type Say = (line: string) => void;

/** The time limit for work on a disk. Chosen: 2 MiB/s, slower than any network that is worth the wait. */
export const secondsFor = (bytes: number): number => 600 + Math.ceil(bytes / (2 * MIB));

export const gib = (bytes: number): string => `${(bytes / GIB).toFixed(2)} GiB`;

export const amount = (bytes: number): string =>
  bytes < GIB ? `${(bytes / MIB).toFixed(1)} MiB` : gib(bytes);

export const digest = (...parts: readonly unknown[]): string =>
  createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 16);

/** Debian's, by program. */
const PACKAGES = {
  nbdkit: "nbdkit",
  prlimit: "util-linux",
  python3: "python3",
  "qemu-img": "qemu-utils",
  "qemu-nbd": "qemu-utils",
  setpriv: "util-linux",
  "virt-customize": "guestfs-tools",
  "virt-ls": "guestfs-tools",
  "virt-v2v-in-place": "virt-v2v nbdkit",
} as const;

export const isInstalled = (program: string): boolean =>
  (process.env.PATH ?? "").split(":").some((folder) => fs.existsSync(path.join(folder, program)));

export function need(...programs: readonly (keyof typeof PACKAGES)[]): void {
  const missing = programs.find((each) => !isInstalled(each));
  if (missing)
    throw new Error(
      `${missing} is not installed on this machine. Fix: sudo apt-get install ${PACKAGES[missing]}`,
    );
}

/** The last lines of a program's complaints, as one. The converters end theirs with advice for bug reports. */
export function lastWords(text: string): string {
  const lines = text
    .replace(/^(If reporting bugs|This usually means the|To see full error messages)[^]*/m, "")
    .trim()
    .split(/\s*\n\s*/);
  return printable(lines.slice(-4).join(" "));
}

/**
 * What a program prints.
 * @param about Begins the error.
 */
export async function output(
  about: string,
  [program, ...args]: readonly string[],
  seconds: number,
  options: CollectOptions = {},
): Promise<string> {
  const limit = stretched(seconds);
  // A timer holds no more.
  const timeout = Math.min(1000 * limit, 2 ** 31 - 1);
  const { status, stderr, stdout } = await collect(program!, args, { ...options, timeout });
  if (status === 0) return stdout;
  throw new Error(
    `${about}: ${lastWords(stderr) || `${program!} was killed, or took more than ${limit} s`}`,
  );
}
