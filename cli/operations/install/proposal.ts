import { LEAST_DISK_GIB } from "../../../components/guards/precheck/judge";
import type { Hardware } from "./bmc";
import { LEAST_SYSTEM_GIB } from "./judge";

/** What a server's ports and disks may be for. The operator checks it. Pure. */

type Disks = Hardware["disks"];

/** The ports with a link first, and the fastest of those. So port1 and port2 make the bond on every host. */
export function namedPorts({
  ports,
}: Pick<Hardware, "ports">): [string, Hardware["ports"][number]][] {
  const rank = ({ hasLink }: Hardware["ports"][number]): number => Number(hasLink ?? 0.5);
  return ports
    .toSorted((a, b) => rank(b) - rank(a) || b.megabits - a.megabits)
    .map((port, i) => [`port${i + 1}`, port]);
}

/**
 * Debian gets the smallest disk, and a second of that size for a mirror if that leaves one for Ceph. Ceph gets the other empty ones.
 * Undefined if a disk has no known path.
 */
export function proposedDisks(
  all: Disks,
  isStorage: boolean,
): { system: string[]; ceph: string[] } | undefined {
  const atLeast = (gib: number): Disks =>
    all.filter(({ bytes }) => bytes >= gib * 2 ** 30).toSorted((a, b) => a.bytes - b.bytes);
  const usable = atLeast(LEAST_DISK_GIB);
  const [first, second] = atLeast(LEAST_SYSTEM_GIB).filter(
    ({ content = [] }) => !content.some((each) => each.startsWith("ceph_")),
  );
  if (!first || usable.some(({ path }) => path === null)) return undefined;
  const isMirror = second?.bytes === first.bytes && !(isStorage && usable.length === 2);
  const system = isMirror ? [first, second] : [first];
  const ceph = usable.filter(
    (disk) => isStorage && !system.includes(disk) && !disk.content?.length,
  );
  return { system: system.map(({ path }) => path!), ceph: ceph.map(({ path }) => path!) };
}
