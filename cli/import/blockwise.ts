import { type Copied, copyThrough } from "../operations/blocks/copy";
import { catchUp, Follower } from "../operations/blocks/follow";
import { BlockHost, type OpenDisk, serve } from "../operations/blocks/host";
import { MARK } from "./api";
import type { Disk, Server } from "./plan";
import { copying, progressOf, sayKept } from "./progress";
import { checked, type Proof } from "./proof";
import { checkSize, type Source } from "./source";
import { amount, need } from "./tools";

/** Copies the disks that a source offers block by block. Those with snapshots are copied while their server runs, and then only their changes. */

const SNAPSHOT = `${MARK}-`;

export interface Destination {
  readonly disk: Disk;
  /** Whether the work folder gets it, as if it was downloaded. */
  readonly toFile: boolean;
  readonly volume?: (() => Promise<OpenDisk>) | undefined;
}

/** The version of the source that the destination has. */
export interface Filled {
  readonly version: string;
  readonly proof: Proof;
}

export const isBlockwise = async (source: Source, disk: Disk): Promise<boolean> =>
  Boolean((await source.live(disk)) ?? (await source.opener(disk)));

interface Job extends Destination {
  readonly follower: Follower | undefined;
  /** The bytes of each round. */
  readonly rounds: number[];
}

function proofOf({ follower, rounds: [first, ...later] }: Job): Proof {
  const changes = later.reduce((a, b) => a + b, 0);
  return checked(
    follower
      ? `its copy has the checksums of its source: ${amount(first!)} of data, then ${amount(changes)} of changes up to the last snapshot`
      : `its copy has the checksums of its source: ${amount(first!)} of data`,
  );
}

/** Shuts their server down on the way, unless there is no destination. */
export async function copyBlockwise(
  source: Source,
  destinations: readonly Destination[],
  server?: Server,
): Promise<Map<Disk, Filled>> {
  const { downloads, say } = source;
  const filled = new Map<Disk, Filled>();
  if (destinations.length === 0) return filled;
  const open: { readonly close: () => Promise<void> }[] = [];

  async function copiesOf(
    { disk, toFile, volume }: Destination,
    bytes: number,
  ): Promise<OpenDisk[]> {
    checkSize(disk, bytes, "its source");
    const copies: OpenDisk[] = [];
    if (toFile) {
      const here = await BlockHost.connect(downloads.folder, serve());
      open.push(here);
      copies.push(await here.file(downloads.mirror(disk.id, bytes), true));
    }
    if (volume) {
      copies.push(await volume());
      open.push(copies.at(-1)!);
    }
    return copies;
  }

  async function copy(job: Job): Promise<Copied> {
    const progress = progressOf(job.disk.name, say);
    if (job.follower) return job.follower.round(progress);
    const blocks = await (await source.opener(job.disk))!();
    const copied = await copyThrough(
      blocks,
      await copiesOf(job, blocks.bytes),
      undefined,
      progress,
    );
    await source.release(job.disk);
    return copied;
  }

  async function round(some: readonly Job[]): Promise<number> {
    let total = 0;
    for (const job of some) {
      const [{ name }, isFirst] = [job.disk, job.rounds.length === 0];
      if (isFirst) say(`${name}: copying${job.follower ? " from a snapshot" : ""}`);
      const copied = await copying(name, () => copy(job));
      if (isFirst) sayKept(name, say, copied);
      else say(`${name}: copied ${amount(copied.proven)} of changes`);
      job.rounds.push(copied.proven);
      total += copied.proven;
    }
    return total;
  }

  if (destinations.some(({ toFile }) => toFile)) need("python3");
  const jobs = await Array.fromAsync(destinations, async (each): Promise<Job> => {
    const live = await source.live(each.disk);
    const follower = live && new Follower(live, SNAPSHOT, (bytes) => copiesOf(each, bytes));
    return { ...each, follower, rounds: [] };
  });
  try {
    await catchUp(() => round(jobs.filter(({ follower }) => follower)));
    if (server) await source.stop(server);
    const versions = await Array.fromAsync(jobs, ({ disk }) => source.version(disk, server));
    await round(jobs);
    for (const [i, job] of jobs.entries()) {
      const [version, proof] = [versions[i]!, proofOf(job)];
      await source.checkUnchanged(job.disk, server, version);
      if (job.toFile) downloads.keepMirror(job.disk.id, version, proof);
      filled.set(job.disk, { version, proof });
    }
  } finally {
    // Neither failure spoils the copy, and an earlier error is the one to report.
    for (const { disk, follower } of jobs)
      await follower?.removeSnapshots().catch((error: unknown) => {
        say(
          `note: ${disk.name} may still have snapshots ${SNAPSHOT}* at its source: ${(error as Error).message}`,
        );
      });
    await Promise.allSettled(open.map((each) => each.close()));
  }
  return filled;
}
