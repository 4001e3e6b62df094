import { z } from "zod";
import { from } from "./source";
import { address, cidr, count, id, limits, list, mac, name, text, texts } from "./values";

/** What a plan creates in the cloud. */

const route = z.strictObject({ destination: cidr, nexthop: address });

const disk = z.strictObject({
  id,
  name: text.max(255),
  sizeGiB: count,
  type: name.optional(),
  from,
  /** Its exact size, as the source describes it. */
  sourceBytes: count.optional(),
  /** Its data is within Glance's limits, although its size isn't. */
  fitsGlance: z.boolean().optional(),
  /** Without it, the boot disk's hw_disk_bus decides. */
  bus: z.enum(["ide", "sata", "scsi", "virtio"]).optional(),
  bootable: z.boolean().optional(),
  deleteWithServer: z.boolean().optional(),
  description: text.optional(),
  metadata: texts,
  /** Nova reads them as those of an image. */
  properties: texts,
});

const floatingIp = z.strictObject({ network: name, address, to: address.optional() });

const port = z.strictObject({
  name: text.max(255).optional(),
  network: name,
  mac: mac.optional(),
  addresses: list(address),
  interface: text.regex(/^[\w-]{1,15}$/, "expected a name such as ens192").optional(),
  /** False for a card that is unplugged. */
  enabled: z.boolean().default(true),
  securityGroups: list(name),
  portSecurity: z.boolean().default(true),
  allowedAddresses: list(z.strictObject({ address: text, mac: mac.optional() })),
  dhcpOptions: list(z.strictObject({ name, value: text, ipVersion: z.literal([4, 6]).default(4) })),
  floatingIps: list(floatingIp),
});

const server = z.strictObject({
  name,
  id,
  blockers: list(text),
  flavor: name,
  zone: name.optional(),
  hostname: name.optional(),
  system: z.enum(["linux", "other", "windows"]).optional(),
  /** The source's own word for it, such as win10. */
  systemVersion: text.optional(),
  /** Its number in Proxmox, if the plan comes from its VMID.conf. */
  proxmoxVm: count.optional(),
  firmware: z.enum(["bios", "uefi"]),
  secureBoot: z.boolean().default(false),
  convert: z.boolean().default(false),
  adjust: z.boolean().default(false),
  running: z.boolean().default(true),
  /** In OpenStack: wait until it powers itself off (the default), let Nova stop it, or also accept that Nova cuts its power. */
  shutdown: z.enum(["force", "inside", "nova"]).optional(),
  /** How long its old Nova waits before it cuts the power. */
  shutdownSeconds: z.int().min(0).optional(),
  /** For the reader: how long it will be off. */
  outage: text.optional(),
  /** In boot order. */
  disks: list(disk),
  /** In the order of its cards. */
  ports: list(port),
  publicKey: text.optional(),
  /** It got that key at its first boot, so cloud-init leaves its keys alone. */
  keyInstalled: z.boolean().optional(),
  /** Cloudbase-Init may start at its next boot. */
  cloudbaseInit: z.boolean().optional(),
  configDrive: z.boolean().optional(),
  description: text.optional(),
  metadata: texts,
  tags: list(text),
});

const subnet = z.strictObject({
  name: text.default(""),
  cidr,
  gateway: address.optional(),
  dhcp: z.boolean().default(true),
  pools: list(z.strictObject({ start: address, end: address })),
  nameServers: list(address),
  routes: list(route),
  ipv6AddressMode: text.optional(),
  ipv6RaMode: text.optional(),
});

const rule = z.strictObject({
  direction: z.enum(["egress", "ingress"]),
  ethertype: z.enum(["IPv4", "IPv6"]).default("IPv4"),
  protocol: z.union([text, z.int()]).transform(String).optional(),
  min: z.int().optional(),
  max: z.int().optional(),
  remote: text.optional(),
  remoteGroup: name.optional(),
  description: text.optional(),
});

const otherProject = z.strictObject({ project: name, domain: name.default("Default") });

const project = z.strictObject({
  name: name.max(64),
  domain: name.default("Default"),
  description: text.optional(),
  quotas: z.strictObject({ compute: limits, network: limits, volume: limits }).optional(),
  servers: list(server),
  volumes: list(disk),
  images: list(
    z.strictObject({
      id,
      name: text,
      from,
      diskFormat: name,
      containerFormat: name,
      visibility: z.enum(["community", "private", "public", "shared"]),
      minDiskGiB: z.int().default(0),
      minRamMiB: z.int().default(0),
      tags: list(text),
      properties: texts,
    }),
  ),
  networks: list(
    z.strictObject({
      name,
      description: text.optional(),
      /** With all projects. */
      shared: z.boolean().optional(),
      sharedWith: list(otherProject),
      mtu: count.optional(),
      dnsDomain: name.optional(),
      portSecurity: z.boolean().default(true),
      subnets: list(subnet),
    }),
  ),
  /** Those that other projects share with this one. */
  sharedNetworks: list(otherProject.extend({ network: name })),
  routers: list(
    z.strictObject({
      name,
      enabled: z.boolean().default(true),
      gateway: name.optional(),
      snat: z.boolean().default(true),
      interfaces: list(z.strictObject({ network: name, address })),
      routes: list(route),
    }),
  ),
  securityGroups: list(
    z.strictObject({
      name,
      description: text.optional(),
      stateful: z.boolean().default(true),
      rules: list(rule),
    }),
  ),
  /** Those without a server, such as that of a virtual IP. */
  ports: list(port.extend({ id, name: text.default("") })),
  floatingIps: list(floatingIp),
});

export const resources = {
  flavors: list(
    z.strictObject({
      name,
      vcpus: count,
      ramMiB: count,
      diskGiB: z.int().min(0).default(0),
      swapMiB: z.int().min(0).default(0),
      extraSpecs: texts,
    }),
  ),
  projects: list(project),
  keyPairs: list(z.strictObject({ user: name, domain: name, name, publicKey: text })),
};

export type Project = z.output<typeof project>;
export type Server = z.output<typeof server>;
export type Disk = z.output<typeof disk>;
export type Port = z.output<typeof port>;
export type Subnet = z.output<typeof subnet>;
export type Rule = z.output<typeof rule>;
export type FloatingIp = z.output<typeof floatingIp>;
export type Image = Project["images"][number];
