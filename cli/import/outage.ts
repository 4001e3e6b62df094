import { plural } from "../../components/util/text";
import { isConverted } from "./convert";
import type { Disk, Draft, Server } from "./plan";
import { GIB } from "./tools";

/** How long a server will be off. */

/** Chosen: a network of 1 Gbit/s. */
const BYTES_PER_SECOND = 100e6;
/** Chosen, for a shutdown and a boot. */
const RESTART_SECONDS = 120;
/** A small Debian without KVM. */
const CONVERSION_SECONDS = 600;
/** Chosen: the share of a disk that changes during the last round before the shutdown. */
const CHANGED = 0.01;

export interface Way {
  /** Whether it is copied from snapshots. */
  readonly isLive: boolean;
  readonly throughGlance: boolean;
}

/** How often all of a disk is copied while its server is off. */
function copiesOf(
  { from }: Draft<Disk>,
  { isLive, throughGlance }: Way,
  converts: boolean,
): number {
  if ("blank" in from!) return 0;
  // Packing, the upload, and Cinder's copy.
  const toVolume = throughGlance ? 3 : 1;
  if (isLive) return throughGlance ? toVolume : 0;
  const needsNoDownload = "file" in from! || ("volume" in from! && !converts && !throughGlance);
  // An OpenStack cloud first copies it into an image.
  return toVolume + (needsNoDownload ? 0 : "kind" in from! ? 2 : 1);
}

function duration(seconds: number): string {
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? plural(minutes, "minute") : plural(Math.round(minutes / 60), "hour");
}

export async function outageOf(
  server: Draft<Server>,
  wayOf: (disk: Disk) => Promise<Way>,
): Promise<string> {
  const [{ disks = [], running }, converts] = [server, isConverted(server as Server)];
  if (running === false) return "none, because it is off and stays off";
  let [copiedGiB, changedGiB] = [0, 0];
  for (const disk of disks) {
    const way = await wayOf(disk as Disk);
    copiedGiB += copiesOf(disk, way, converts) * disk.sizeGiB!;
    if (way.isLive) changedGiB += CHANGED * disk.sizeGiB!;
  }
  const time = duration(
    RESTART_SECONDS +
      (converts ? CONVERSION_SECONDS : 0) +
      ((copiedGiB + changedGiB) * GIB) / BYTES_PER_SECOND,
  );
  const parts = [
    ...(copiedGiB > 0 ? [`up to ${copiedGiB} GiB to copy at 100 MB/s`] : []),
    ...(changedGiB > 0 ? ["the last changes to copy"] : []),
    ...(converts ? ["a conversion"] : []),
    "a restart",
  ];
  return `about ${time}, for ${new Intl.ListFormat("en-GB").format(parts)}`;
}
