import { hash } from "node:crypto";
import type { Blocks, Extent, WritableBlocks } from "./disk";
import { batches, lengthOf, merged, within, without } from "./extents";

/** Copies between disks, and proves each piece: the checksums that both sides read have to be equal. */

/** Ceph's objects have this size. */
const BATCH_BYTES = 4 * 2 ** 20;
/** Chosen: a batch of small extents takes about as long as a full one. */
const BATCH_EXTENTS = 16;
const AT_ONCE = 12;
/** Chosen: less data costs as much as a request. */
const SMALL_BYTES = 2 ** 16;
const ZEROS = Buffer.alloc(BATCH_BYTES);

export type Progress = (done: number, of: number) => void;

export interface Copied {
  /** Bytes with equal checksums. */
  readonly proven: number;
  /** Those of them that had to be read from the source. */
  readonly sent: number;
}

const empty: Pick<Blocks, "checksum" | "isLocal" | "read"> = {
  read: (extents) => Promise.resolve(ZEROS.subarray(0, lengthOf(extents))),
  checksum: async (extents) => hash("sha256", await empty.read(extents)),
};

/** Leaves out the runs of zeros. */
function withoutZeros(extents: readonly Extent[], data: Buffer): [Extent[], Buffer] {
  const [kept, parts] = [[] as Extent[], [] as Buffer[]];
  let done = 0;
  for (const [[offset, length]] of batches(extents, SMALL_BYTES, 1) as Iterable<[Extent]>) {
    const part = data.subarray(done, (done += length));
    if (part.equals(ZEROS.subarray(0, length))) continue;
    kept.push([offset, length]);
    parts.push(part);
  }
  return lengthOf(kept) === data.length
    ? [[...extents], data]
    : [merged(kept), Buffer.concat(parts)];
}

interface Job {
  readonly from: typeof empty;
  readonly extents: readonly Extent[];
  /** What the copy has there. */
  readonly has: "anything" | "old data" | "zeros";
}

async function run(to: WritableBlocks, jobs: readonly Job[], progress?: Progress): Promise<Copied> {
  const total = lengthOf(jobs.flatMap(({ extents }) => extents));
  let [done, proven, sent] = [0, 0, 0];

  async function copy({ extents, from, has }: Job): Promise<void> {
    const sums = () => Promise.all([from.checksum(extents), to.checksum(extents)]);
    let [expected, got] = has === "anything" ? await sums() : [];
    if (expected === undefined || expected !== got) {
      const whole = await from.read(extents);
      const [parts, data] = has === "zeros" ? withoutZeros(extents, whole) : [extents, whole];
      // A hole that the source can't name, as in a device or a VHDX file.
      if (data.length === 0) return;
      await to.write(parts, data);
      sent += whole.length;
      [expected, got] = from.isLocal
        ? [hash("sha256", whole), await to.checksum(extents)]
        : await sums();
    }
    if (expected !== got)
      throw new Error(
        `the copy differs from its source after byte ${extents[0]![0]}: expected the checksum ${expected.slice(0, 16)}, got ${got.slice(0, 16)}`,
      );
    proven += lengthOf(extents);
  }

  // An error in one loop closes the generator, which ends the others.
  const queue = (function* () {
    for (const job of jobs)
      for (const extents of batches(job.extents, BATCH_BYTES, BATCH_EXTENTS))
        yield { ...job, extents };
  })();
  const loops = Array.from({ length: AT_ONCE }, async () => {
    for (const job of queue) {
      await copy(job);
      done += lengthOf(job.extents);
      progress?.(done, total);
    }
  });
  await Promise.allSettled(loops);
  await Promise.all(loops);
  await to.flush();
  return { proven, sent };
}

function checkRoom(from: Blocks, to: Blocks): void {
  if (from.bytes > to.bytes)
    throw new Error(`expected a disk of at most ${to.bytes} bytes, got ${from.bytes}`);
}

/** Makes `to` equal to `from`, with zeros after its end. What `to` has right already isn't sent, so an interrupted copy goes on. */
export async function copyAll(
  from: Blocks,
  to: WritableBlocks,
  progress?: Progress,
): Promise<Copied> {
  checkRoom(from, to);
  const [full, filled] = await Promise.all([from.allocated(), to.allocated()]);
  const [data, there] = [merged(full, SMALL_BYTES), merged(filled)];
  const jobs: Job[] = [
    { from, extents: within(there, 0, from.bytes), has: "anything" },
    { from: empty, extents: within(there, from.bytes, to.bytes), has: "anything" },
    { from, extents: within(without(data, there), 0, from.bytes), has: "zeros" },
  ];
  return run(to, jobs, progress);
}

/** The same, if they differ only in these extents. */
export function copyChanges(
  from: Blocks,
  to: WritableBlocks,
  changed: readonly Extent[],
  progress?: Progress,
): Promise<Copied> {
  checkRoom(from, to);
  const extents = within(merged(changed, SMALL_BYTES), 0, from.bytes);
  return run(to, [{ from, extents, has: "old data" }], progress);
}

/** Fills each copy from the one before it. Without `changed`, all is compared. @returns what went into the first. */
export async function copyThrough(
  source: Blocks,
  copies: readonly WritableBlocks[],
  changed: readonly Extent[] | undefined,
  progress?: Progress,
): Promise<Copied> {
  const results: Copied[] = [];
  for (const [i, to] of copies.entries()) {
    const from = copies[i - 1] ?? source;
    results.push(
      await (changed ? copyChanges(from, to, changed, progress) : copyAll(from, to, progress)),
    );
  }
  return results[0]!;
}
