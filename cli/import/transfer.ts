import { copyBlockwise, type Destination, isBlockwise } from "./blockwise";
import { isConverted } from "./convert";
import type { Disk, Server } from "./plan";
import type { Source } from "./source";
import { isCopied, refuseChanged, sourceVersionOf, type Volumes } from "./target/volumes";

/** Brings disks into volumes, with the shortest outage that their source allows. */

/** Shuts their server down on the way. @returns the volumes' ids. */
export async function transfer(
  source: Source,
  volumes: Volumes,
  disks: readonly Disk[],
  server?: Server,
): Promise<string[]> {
  const converts = server !== undefined && isConverted(server);
  const destinations: Destination[] = [];
  for (const disk of disks) {
    const found = await volumes.find(disk);
    if (isCopied(found)) {
      // Before the shutdown, because the old server may be in use again.
      const copied = sourceVersionOf(found!);
      if (copied && copied !== (await source.version(disk, server))) refuseChanged(disk, found!);
    } else if (await isBlockwise(source, disk)) {
      const volume = await volumes.opener(disk);
      destinations.push({ disk, volume, toFile: converts || !volume });
    }
  }
  const filled = await copyBlockwise(source, destinations, server);
  const all = server
    ? await source.disksOf(server)
    : await Array.fromAsync(disks, (disk) => source.data(disk));
  const ids: string[] = [];
  for (const [i, disk] of disks.entries()) {
    ids.push(await volumes.ensure(disk, all[i]!, filled.get(disk)));
    if (!converts) source.forget(disk);
  }
  return ids;
}
