import * as fs from "node:fs";
import type { Mistake } from "./errors";
import { LIMITS } from "./limits";

/** The one reader of a user's text files. */

/** A file that can't be read. It never quotes a line, which may hold a secret. */
export class Unreadable extends Error {
  readonly mistake: Mistake;

  constructor(place: string, what: string, fix: string) {
    super(`${place}: ${what}. Fix: ${fix}`);
    this.mistake = { place, path: "", what, fix };
  }
}

/**
 * @param name The file as messages call it.
 * @throws Unreadable
 */
export function readText(file: string, name = file, mostBytes: number = LIMITS.fileBytes): string {
  const stat = fs.statSync(file);
  if (!stat.isFile()) throw new Unreadable(name, "it is not a file", "name a text file");
  if (stat.size > mostBytes) {
    const what = `expected at most ${mostBytes} bytes, got ${stat.size}`;
    throw new Unreadable(name, what, "check that it is the right file");
  }
  return decodeText(fs.readFileSync(file), name).replace(/\r(?!\n)/g, "\n");
}

/** Windows' programs write UTF-16 with one of these marks. */
const MARKED: Readonly<Record<string, string>> = { fffe: "utf-16le", feff: "utf-16be" };

/** It never guesses: a wrong guess would be written back. @throws Unreadable */
export function decodeText(bytes: Buffer, name: string): string {
  const decoder = new TextDecoder(MARKED[bytes.toString("hex", 0, 2)], { fatal: true });
  try {
    const text = decoder.decode(bytes);
    // UTF-16 without a mark is valid UTF-8, but no text.
    if (!text.includes("\0")) return text;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
  }
  throw new Unreadable(name, "expected text in UTF-8, got other bytes", "save the file as UTF-8");
}
