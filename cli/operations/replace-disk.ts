import type { HostConfig } from "../../components/config";

/** The options of a host that have to change, with their values. Without a new path, the new disk has the old one. */
export function diskReplacement(
  { disks, name, osds = [], replacedDisks, roles, state }: HostConfig,
  old: string | undefined,
  next = old,
): [option: string, value: unknown][] {
  if (!roles.includes("storage"))
    throw new Error(`${name} has no Ceph disks. Fix: choose a host with the role storage`);
  if (state !== "active")
    throw new Error(`${name} is ${state}. Fix: run \`./cloud host activate ${name}\` first`);
  if (old !== undefined && !disks.includes(old))
    throw new Error(
      `${name} lists no disk ${old}. Fix: ${disks.length > 0 ? `choose from ${disks.join(", ")}` : "leave out the paths"}`,
    );
  // It also tells `up` that the old disk's line is no slip.
  const counted: [string, unknown] = ["replacedDisks", replacedDisks + 1];
  if (next === old) return [counted];
  const isOsd = (path: string | undefined): boolean => osds.some(({ disk }) => disk === path);
  return [
    counted,
    isOsd(old)
      ? ["osds", osds.map((osd) => (osd.disk === old ? { ...osd, disk: next } : osd))]
      : ["disks", disks.filter((disk) => !isOsd(disk)).map((disk) => (disk === old ? next : disk))],
  ];
}
