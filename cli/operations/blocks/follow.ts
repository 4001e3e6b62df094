import { randomUUID } from "node:crypto";
import { type Copied, copyThrough, type Progress } from "./copy";
import type { LiveDisk, Snapshot, WritableBlocks } from "./disk";

/** Keeps copies of a disk that is in use up to date, from snapshots. */
export class Follower {
  /** What the copies are equal to. */
  private last: Snapshot | undefined;
  private copies: readonly WritableBlocks[] | undefined;

  /**
   * @param prefix Begins the names of its snapshots, and of no others.
   * @param open Gets the disk's size. It returns the copies, of which each is filled from the one before it.
   */
  constructor(
    private readonly disk: LiveDisk,
    private readonly prefix: string,
    private readonly open: (bytes: number) => Promise<readonly WritableBlocks[]>,
  ) {}

  /** Copies what has changed since the round before, or all in the first. @returns what went into the first copy. */
  async round(progress?: Progress): Promise<Copied> {
    const { last } = this;
    if (!last) await this.removeSnapshots();
    const next = await this.disk.snapshot(this.prefix + randomUUID().slice(0, 8));
    if (last && last.bytes !== next.bytes)
      throw new Error(`its size has changed from ${last.bytes} to ${next.bytes} bytes`);
    const changed = last && (await next.changedSince(last));
    this.copies ??= await this.open(next.bytes);
    const copied = await copyThrough(next, this.copies, changed, progress);
    this.last = next;
    if (last) await this.disk.removeSnapshot(last.name);
    return copied;
  }

  /** Also those that a crash of their host has left. */
  async removeSnapshots(): Promise<void> {
    this.last = undefined;
    for (const name of await this.disk.snapshots())
      if (name.startsWith(this.prefix)) await this.disk.removeSnapshot(name);
  }
}

/** Chosen: about a second of copying. */
const LITTLE_BYTES = 64 * 2 ** 20;
const MOST_ROUNDS = 8;

/**
 * Runs rounds until another one would not shorten the last, which follows the shutdown.
 * @param round Returns the bytes that it has gone through.
 */
export async function catchUp(round: () => Promise<number>): Promise<void> {
  for (let [count, before] = [1, Infinity]; count <= MOST_ROUNDS; count++) {
    const bytes = await round();
    if (bytes <= LITTLE_BYTES || bytes > 0.75 * before) return;
    // The first round goes through the data, however little of it changes.
    before = count === 1 ? Infinity : bytes;
  }
}
