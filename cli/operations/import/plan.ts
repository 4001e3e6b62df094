import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import * as yaml from "yaml";
import { z } from "zod";
import { formatPath } from "../../../components/config/errors";
import { readText } from "../../../components/config/text-file";
import { printable } from "../../../components/util/text";
import { checkStructure, linesOf } from "../../../components/config/yaml";
import { LIMITS } from "../../../components/config/limits";
import { writePrivate } from "../../../components/util/files";

/** The file that `import plan` writes, a person reviews, and `import run` carries out. docs/import.md describes its keys. */

export const FORMATS = ["qcow2", "raw", "vhdx", "vmdk"] as const;
/** Chosen: ten aliases for each of 2,000 servers, and the values that fit into the largest file. */
const PLAN_LIMITS = { aliases: 20_000, depth: LIMITS.depth, values: 2_000_000 };

const text = z.string({
  error: ({ input }) =>
    typeof input === "number" ? "expected text. Put a number in quotes" : "expected text, got none",
});
const name = text.min(1).max(255);
/** It becomes a part of file names. */
const id = text.regex(/^\w[\w.-]{0,99}$/, "expected letters, digits, dots and dashes");
const address = text.refine((value) => net.isIP(value) > 0, "expected an IP address");
const cidr = z.union([z.cidrv4(), z.cidrv6()], "expected a range, such as 192.0.2.0/24");
const mac = text
  .regex(/^([\da-f]{2}:){5}[\da-f]{2}$/i, "expected a MAC address, such as 52:54:00:12:34:56")
  .toLowerCase();
const count = z.int().positive();
/** A key whose items were all deleted has the value null. */
const list = <T extends z.ZodType>(item: T) =>
  z.preprocess((value) => value ?? [], z.array(item).readonly());
const texts = z
  .record(z.string(), z.union([z.string(), z.number(), z.boolean()]).transform(String))
  .default({});
const limits = z.record(z.string(), z.int().min(-1)).default({});
const route = z.strictObject({ destination: cidr, nexthop: address });

const file = z.strictObject({
  file: text.min(1),
  format: z.enum(FORMATS),
  /** Where it is in an archive. */
  offset: z.int().min(0).optional(),
  bytes: count.optional(),
  checksum: text.regex(/^sha(1|256|512):[\da-f]+$/, "expected sha256:DIGITS").optional(),
});

const from = z.union(
  [
    file,
    z.strictObject({ kind: z.enum(["image", "server", "volume"]), id }),
    z.strictObject({ vm: id, path: text }),
  ],
  "expected file and format, or what import plan wrote",
);

const disk = z.strictObject({
  id,
  name: text.max(255),
  sizeGiB: count,
  type: name.optional(),
  from,
  /** Its exact size, as the source describes it. */
  sourceBytes: count.optional(),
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
  network: name,
  mac: mac.optional(),
  addresses: list(address),
  interface: text.regex(/^[\w-]{1,15}$/, "expected a name such as ens192").optional(),
  /** False for a card that is unplugged. */
  enabled: z.boolean().default(true),
  securityGroups: list(name),
  portSecurity: z.boolean().default(true),
  allowedAddresses: list(z.strictObject({ address: text, mac: mac.optional() })),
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
  firmware: z.enum(["bios", "uefi"]),
  secureBoot: z.boolean().default(false),
  convert: z.boolean().default(false),
  adjust: z.boolean().default(false),
  running: z.boolean().default(true),
  /** For the reader: how long it will be off. */
  outage: text.optional(),
  /** In boot order. */
  disks: list(disk),
  /** In the order of its cards. */
  ports: list(port),
  publicKey: text.optional(),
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
      shared: z.boolean().optional(),
      portSecurity: z.boolean().default(true),
      subnets: list(subnet),
    }),
  ),
  routers: list(
    z.strictObject({
      name,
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

const plan = z.strictObject({
  source: z.discriminatedUnion("kind", [
    z.strictObject({ kind: z.literal("files") }),
    z.strictObject({ kind: z.literal("openstack"), cloud: name, file: text }),
    z.strictObject({
      kind: z.literal("vsphere"),
      host: name,
      user: name,
      thumbprint: text.optional(),
    }),
  ]),
  notes: list(text),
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
});

export type Plan = z.output<typeof plan>;
export type Project = z.output<typeof project>;
export type Server = z.output<typeof server>;
export type Disk = z.output<typeof disk>;
export type Port = z.output<typeof port>;
export type Subnet = z.output<typeof subnet>;
export type Rule = z.output<typeof rule>;
export type FloatingIp = z.output<typeof floatingIp>;
export type Image = Project["images"][number];
export type DiskFile = z.output<typeof file>;
export type From = z.output<typeof from>;

/** A plan or a part of it, without the keys that have defaults. */
export type Draft<T> = T extends readonly (infer Item)[]
  ? readonly Draft<Item>[]
  : T extends object
    ? { readonly [K in keyof T]?: Draft<T[K]> | undefined }
    : T;

/** All that has data to copy. */
export function contents({ images, servers, volumes }: Project): (Disk | Image)[] {
  return [...servers.flatMap(({ disks }) => disks), ...volumes, ...images];
}

type Mistake = readonly [path: readonly PropertyKey[], what: string];

/** What the types can't say. */
function* contradictions({ flavors, projects, source }: Plan): Generator<Mistake> {
  const seen = new Set<string>();
  function* unique(scope: string, key: string, at: readonly PropertyKey[]): Generator<Mistake> {
    if (seen.has(`${scope} ${key}`)) yield [at, `${key} is there twice`];
    seen.add(`${scope} ${key}`);
  }
  function* copied(
    items: readonly (Disk | Image)[],
    at: readonly PropertyKey[],
  ): Generator<Mistake> {
    for (const [i, item] of items.entries()) {
      yield* unique("data", item.id, [...at, i, "id"]);
      const kind = "vm" in item.from ? "vsphere" : "openstack";
      if (!("file" in item.from) && kind !== source.kind)
        yield [
          [...at, i, "from"],
          `expected a disk of the source ${source.kind}, got one of ${kind}`,
        ];
    }
  }
  for (const [i, each] of flavors.entries()) yield* unique("flavor", each.name, ["flavors", i]);
  for (const [p, each] of projects.entries()) {
    yield* unique(`project ${each.domain}`, each.name, ["projects", p]);
    for (const kind of ["networks", "routers", "securityGroups"] as const)
      for (const [i, item] of each[kind].entries())
        yield* unique(`${p} ${kind}`, item.name, ["projects", p, kind, i]);
    for (const kind of ["images", "volumes"] as const)
      yield* copied(each[kind], ["projects", p, kind]);
    for (const [s, { blockers, disks, id }] of each.servers.entries()) {
      const at = ["projects", p, "servers", s];
      yield* unique("server", id, [...at, "id"]);
      yield* copied(disks, [...at, "disks"]);
      if (disks.length + blockers.length === 0) yield [at, "expected a disk, got none"];
    }
  }
}

/** Paths of files are relative to the plan. @throws Error that names the line of the first mistake. */
export function readPlan(name: string): Plan {
  if (!fs.existsSync(name))
    throw new Error(`there is no plan ${name}. Fix: write one with ./cloud import plan`);
  const { at: line, lineCounter, placeOf } = linesOf(name);
  const document = yaml.parseDocument(readText(name, name, LIMITS.otherFileBytes), {
    lineCounter,
    merge: true,
    prettyErrors: false,
    uniqueKeys: false,
  });
  const [invalid] = document.errors;
  if (invalid)
    throw new Error(
      `${line(invalid.pos[0])}: invalid YAML (${invalid.message}). Fix: check indentation and quotes`,
    );
  checkStructure(document, placeOf, PLAN_LIMITS);
  function refuse([at, what]: Mistake): never {
    const nodes = at.map((_, i) => document.getIn(at.slice(0, i + 1), true));
    const place = [line(nodes.findLast(yaml.isNode)?.range?.[0]), formatPath(at)].filter(Boolean);
    throw new Error(printable(`${place.join(": ")}: ${what}. Fix: correct it, see docs/import.md`));
  }

  const { data, error } = plan.safeParse(document.toJS({ maxAliasCount: -1 }));
  if (error) {
    // A misspelt key is also a missing one.
    const issue = error.issues.find(({ code }) => code === "unrecognized_keys") ?? error.issues[0]!;
    refuse(
      issue.code === "unrecognized_keys"
        ? [[...issue.path, issue.keys[0]!], "there is no such key"]
        : [issue.path, issue.message],
    );
  }
  for (const mistake of contradictions(data)) refuse(mistake);
  for (const item of data.projects.flatMap(contents))
    if ("file" in item.from) item.from.file = path.resolve(path.dirname(name), item.from.file);
  return data;
}

/** These stay when they are empty, to show what a person can fill in. */
const SHOWN = ["addresses", "blockers", "ports"];

export function writePlan(name: string, draft: Draft<Plan>): void {
  const document = new yaml.Document(draft, { aliasDuplicateObjects: false });
  document.commentBefore =
    " Review this plan, then carry it out with ./cloud import run. docs/import.md explains it.";
  yaml.visit(document, {
    Pair: (_, { key, value }) =>
      yaml.isCollection(value) && value.items.length === 0 && !SHOWN.includes(String(key))
        ? yaml.visit.REMOVE
        : undefined,
  });
  // Users keep all sorts of things in metadata.
  writePrivate(name, document.toString({ lineWidth: 0 }));
}

/** The plan with only these servers, by name or id, and without the volumes and images that belong to none. No name means all. */
export function chosen(whole: Plan, names: readonly string[]): Plan {
  const all = whole.projects.flatMap(({ servers }) => servers);
  const wanted = names.map((each) => {
    const found = all.filter((server) => [server.name, server.id].includes(each));
    if (found.length === 1) return found[0]!;
    throw new Error(
      `expected one server ${each} in the plan, got ${found.length}. Fix: give its name or its id, as the plan has them`,
    );
  });
  const blocked = (names.length > 0 ? wanted : all).find(({ blockers }) => blockers.length > 0);
  if (blocked)
    throw new Error(
      printable(
        `${blocked.name} is blocked: ${blocked.blockers[0]!}. Then write the plan again, or name only the other servers`,
      ),
    );
  if (names.length === 0) return whole;
  const projects = whole.projects.map((each) => ({
    ...each,
    images: [],
    volumes: [],
    servers: each.servers.filter((one) => wanted.includes(one)),
  }));
  return { ...whole, projects };
}
