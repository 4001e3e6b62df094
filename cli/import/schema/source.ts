import { z } from "zod";
import { count, id, name, text } from "./values";

/** Where a plan's data comes from. */

export const FORMATS = ["qcow2", "raw", "vhdx", "vmdk"] as const;

const file = z.strictObject({
  file: text.min(1),
  format: z.enum(FORMATS),
  /** Where it is in an archive. */
  offset: z.int().min(0).optional(),
  bytes: count.optional(),
  checksum: text.regex(/^sha(1|256|512):[\da-f]+$/, "expected sha256:DIGITS").optional(),
});

/** A disk of a server or volume, in a snapshot of restic. */
const backup = z.strictObject({ backup: id, item: id, disk: id });

export const from = z.union(
  [
    file,
    z.strictObject({ kind: z.enum(["image", "server", "volume"]), id }),
    z.strictObject({ vm: id, path: text }),
    /** As Proxmox names it, such as tank:vm-100-disk-0. */
    z.strictObject({ vm: id, volume: text.min(1) }),
    backup,
    z.strictObject({ blank: z.literal(true) }),
  ],
  "expected file and format, or what import plan wrote",
);

/** For SSH, which would take a leading dash for an option. */
const login = z.strictObject({
  host: text.regex(/^[\w:][\w.:-]*$/, "expected a host's name or address"),
  user: text.regex(/^\w[\w.@-]*$/, "expected a user's name"),
  port: count.max(65_535).optional(),
  /** Instead of ~/.ssh/config. */
  sshConfig: text.min(1).optional(),
});

/** `USER@HOST[:PORT]`, with an IPv6 address in brackets. */
export function parseLogin(given: string): Login | undefined {
  const [, user, v6, host = v6, port] = /^(.+)@(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(given) ?? [];
  return login.safeParse({ host, user, ...(port && { port: Number(port) }) }).data;
}

export const source = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("backup") }),
  z.strictObject({ kind: z.literal("files") }),
  z.strictObject({ kind: z.literal("openstack"), cloud: name, file: text, ceph: login.optional() }),
  login.extend({ kind: z.literal("proxmox") }),
  z.strictObject({
    kind: z.literal("vsphere"),
    host: name,
    user: name,
    thumbprint: text.optional(),
  }),
]);

export type DiskFile = z.output<typeof file>;
export type From = z.output<typeof from>;
export type FromBackup = z.output<typeof backup>;
export type Login = z.output<typeof login>;

/** The kind of source that has it. Any plan can have files and blank disks. */
export function kindOf(place: From): z.output<typeof source>["kind"] | undefined {
  if ("file" in place || "blank" in place) return undefined;
  if ("backup" in place) return "backup";
  return "kind" in place ? "openstack" : "volume" in place ? "proxmox" : "vsphere";
}

/** Whether its server is on another machine, and may run until the import shuts it down. */
export const isRemote = (place: From): boolean => ![undefined, "backup"].includes(kindOf(place));
