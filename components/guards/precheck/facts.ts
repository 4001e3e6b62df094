import { parseEnv } from "node:util";
import type { Unreached } from "../../access/refusal";
import { shortName } from "../../config/hosts";

export { parseRefusal, type Unreached } from "../../access/refusal";

/** What components/hosts/base/precheck.sh, and the BMCs, say; as data, and without a judgement. Pure. */

export interface Link {
  readonly name: string;
  readonly mac: string;
  /** What the port has from its maker, where a bond gave it another. */
  readonly permanentMac?: string;
  readonly mtu: number;
  readonly up: boolean;
  readonly carrier: boolean;
  /** The bond or bridge that it is in. */
  readonly master?: string;
  /** The link that it is a VLAN of. */
  readonly parent?: string;
  readonly vlan?: number;
  readonly kind?: "bond" | "bridge";
}

interface Address {
  readonly nic: string;
  readonly address: string;
}

export interface Disk {
  readonly path: string;
  /** Undefined if there is no such block device. */
  readonly device?: string;
  /** disk, part, lvm, rom … */
  readonly type?: string;
  readonly bytes?: number;
  /** Partitions, mount points and signatures on it. */
  readonly content: readonly string[];
  /** The fsid of the Ceph cluster whose OSD is on it. */
  readonly cluster?: string;
}

interface Listener {
  readonly protocol: "tcp" | "udp";
  readonly address: string;
  readonly port: number;
  readonly process: string;
}

export interface Ping {
  /** A network, or `vip`. */
  readonly network: string;
  readonly to: string;
  /** A packet of the network's own size arrives. */
  readonly full: boolean;
  /** A small one does. */
  readonly small: boolean;
  readonly mac?: string;
}

interface Processor {
  readonly vendor: string;
  readonly model: string;
  readonly flags: readonly string[];
}

export interface Hardware {
  /** Such as `0-63`. */
  readonly cpus: string;
  /** CPU models that libvirt can use. Empty where it doesn't run yet. */
  readonly models: readonly string[];
  readonly pages: { readonly sizeMiB: number; readonly count: number };
  /** Devices with the ids of its groups. */
  readonly pci: readonly (Readonly<Record<"address" | "id" | "type" | "usedAs", string>> & {
    readonly iommu: boolean;
    /** `ADDRESS=DRIVER` of the others in its IOMMU group that the host uses. */
    readonly neighbours: readonly string[];
  })[];
}

export interface HostFacts {
  /** Seconds that its clock is ahead of this machine's, as near as a connection tells. */
  readonly clockAhead: number;
  readonly root: boolean;
  readonly hostname: string;
  readonly machineId: string;
  readonly os: { readonly id: string; readonly version: string; readonly name: string };
  readonly architecture: string;
  readonly processors?: number;
  /** The address that this machine or the bastion logs in from. */
  readonly client?: string;
  readonly virtualisation: boolean;
  readonly processor?: Processor;
  readonly kvm: boolean;
  readonly openvswitch: boolean;
  readonly memoryMiB: number;
  /** Whether a time service holds the clock; undefined where systemd does not say. */
  readonly synchronised?: boolean;
  /** Of the root file system. */
  readonly freeMiB: number;
  readonly links: readonly Link[];
  readonly addresses: readonly Address[];
  readonly disks: readonly Disk[];
  readonly unresolved: readonly string[];
  /** Those of the host's packages that its source offers. */
  readonly packages: readonly string[];
  readonly sourceErrors: readonly string[];
  readonly listeners: readonly Listener[];
  /** The stacks whose names of VIPs it knows: it is, or was, part of their cloud. */
  readonly clouds: readonly string[];
  /** Corosync's name of its cluster, and Ceph's of the store. */
  readonly corosync?: string;
  readonly ceph?: string;
  readonly leftovers: readonly { readonly what: string; readonly path: string }[];
  readonly dmi: Readonly<Record<string, string>>;
  readonly pings: readonly Ping[];
  /** Of a host in a compute group. */
  readonly hardware?: Hardware;
  /** Where SBD is chosen. */
  readonly watchdog?: { readonly driver: string; readonly problem: string };
}

export interface BmcFacts {
  readonly problem?: string;
  /** The fingerprint of a certificate that isn't pinned. The BMC got no password. */
  readonly untrusted?: string;
  readonly powerOn?: boolean;
  /** As the controller writes it. */
  readonly guid?: string;
  readonly serials: readonly string[];
}

export interface Facts {
  readonly hosts: Readonly<Record<string, HostFacts | Unreached>>;
  /** By host; those that nobody could ask are not there. */
  readonly bmcs: Readonly<Record<string, BmcFacts>>;
}

export function isReached(facts: HostFacts | Unreached | undefined): facts is HostFacts {
  return facts !== undefined && !("problem" in facts);
}

/**
 * Reads what the script printed.
 *
 * @param arrived When the first line came, in seconds since 1970 by this machine's clock.
 * @throws Error if it was cut off.
 */
export function parseFacts(text: string, arrived: number): HostFacts {
  const sections = sectionsOf(text);
  if (!sections.has("end")) throw new Error("its answer was cut off");
  const rows = (name: string): readonly string[] => sections.get(name) ?? [];
  const first = (name: string): string => rows(name)[0] ?? "";
  const os = parseEnv(rows("os").join("\n"));
  const corosync = first("corosync");
  const ceph = first("ceph");
  const synchronised = first("synchronized");
  return {
    clockAhead: Number(first("clock")) - arrived,
    root: first("root") === "0",
    hostname: shortName(first("hostname")),
    machineId: first("machine"),
    os: {
      id: os.ID ?? "",
      version: os.VERSION_ID ?? "",
      name: os.PRETTY_NAME ?? "",
    },
    architecture: first("architecture"),
    processors: Number(first("cpu")),
    ...(first("client") ? { client: first("client").split(" ")[0]! } : {}),
    virtualisation: rows("cpu").length > 1,
    ...(sections.has("processor") ? { processor: processor(rows("processor")) } : {}),
    kvm: first("kvm") === "yes",
    openvswitch: first("openvswitch") === "yes",
    memoryMiB: Math.floor(Number(/\d+/.exec(first("memory"))?.[0] ?? 0) / 1024),
    ...(synchronised === "" ? {} : { synchronised: synchronised === "yes" }),
    freeMiB: Number.parseInt(first("free"), 10),
    links: links(rows("links")),
    addresses: rows("addresses").flatMap((line) => {
      const found = /^\d+: (\S+)\s+inet ([\d.]+)/.exec(line);
      return found ? [{ nic: found[1]!, address: found[2]! }] : [];
    }),
    disks: [...sections].flatMap(([name, lines]) =>
      name.startsWith("disk ") ? [disk(name.slice("disk ".length), lines)] : [],
    ),
    unresolved: rows("resolved").flatMap((line) => {
      const [name, answer] = line.split(" ");
      return answer === "no" ? [name!] : [];
    }),
    packages: rows("packages"),
    sourceErrors: rows("source"),
    listeners: rows("listeners").flatMap(listener),
    clouds: rows("cloud"),
    ...(corosync === "" ? {} : { corosync }),
    ...(ceph === "" ? {} : { ceph }),
    leftovers: rows("leftovers").map((line) => {
      const [what, path] = line.split(" ");
      return { what: what!, path: path ?? "" };
    }),
    dmi: Object.fromEntries(
      rows("dmi").map((line) => [line.split(" ")[0]!, line.split(" ").slice(1).join(" ").trim()]),
    ),
    pings: rows("pings").map(ping),
    ...(sections.has("pci") ? { hardware: hardware(rows) } : {}),
    ...(sections.has("watchdog")
      ? { watchdog: { driver: first("watchdog"), problem: first("watchdog-problem") } }
      : {}),
  };
}

export function sectionsOf(text: string): Map<string, string[]> {
  const sections = new Map<string, string[]>();
  let current: string[] = [];
  for (const line of text.split("\n")) {
    if (line.startsWith("@@ ")) sections.set(line.slice(3), (current = []));
    else if (line.trim() !== "") current.push(line);
  }
  return sections;
}

/** The first entry of /proc/cpuinfo, on amd64 or arm64. */
function processor(rows: readonly string[]): Processor {
  const field = (names: string): string =>
    new RegExp(`^(?:${names})\\s*: (.*)`, "m").exec(rows.join("\n"))?.[1] ?? "";
  return {
    vendor: field("vendor_id|CPU implementer"),
    model: field("model name|CPU part"),
    flags: field("flags|Features").split(" "),
  };
}

function hardware(rows: (section: string) => readonly string[]): Hardware {
  const [sizeMiB = 0, count = 0] = rows("huge-pages").join().split(" ").map(Number);
  return {
    cpus: rows("online-cpus").join(),
    models: rows("cpu-models"),
    pages: { sizeMiB, count },
    pci: rows("pci").map((line) => {
      const [address = "", id = "", type = "", iommu, used = "-", ...neighbours] = line
        .trim()
        .split(" ");
      const usedAs = used === "-" ? "" : used;
      return { address, id, type, iommu: iommu === "yes", neighbours, usedAs };
    }),
  };
}

/** `ip -d -o link show`. */
export function links(rows: readonly string[]): Link[] {
  return rows.flatMap((line) => {
    const head = /^\d+: ([^:@\s]+)(?:@(\S+?))?: <([^>]*)> mtu (\d+)/.exec(line);
    if (!head) return [];
    const [, name, parent, flags, mtu] = head;
    const word = (pattern: RegExp): string | undefined => pattern.exec(line)?.[1];
    const permanentMac = word(/permaddr ([0-9a-f:]{17})/);
    const master = word(/ master (\S+)/);
    const kind = word(/\\\s+(bond|bridge) /) as Link["kind"];
    const vlan = word(/ vlan protocol \S+ id (\d+)/);
    return [
      {
        name: name!,
        mac: word(/link\/\S+ ([0-9a-f:]{17})/) ?? "",
        ...(permanentMac ? { permanentMac } : {}),
        mtu: Number(mtu),
        up: flags!.split(",").includes("UP"),
        carrier: flags!.split(",").includes("LOWER_UP"),
        ...(master ? { master } : {}),
        ...(kind ? { kind } : {}),
        ...(vlan && parent ? { parent, vlan: Number(vlan) } : {}),
      },
    ];
  });
}

function disk(path: string, rows: readonly string[]): Disk {
  const of = (what: string): string[] =>
    rows
      .filter((line) => line.startsWith(`${what} `))
      .map((line) => line.slice(what.length + 1).trim());
  const [device] = of("device");
  const [type] = of("type");
  const [cluster] = of("cluster");
  return {
    path,
    ...(device ? { device, bytes: Number(of("bytes")[0]) } : {}),
    ...(type ? { type } : {}),
    ...(cluster ? { cluster } : {}),
    content: of("content"),
  };
}

/** `ss -H -l -n -t -u -p`. */
function listener(line: string): Listener[] {
  const [protocol, , , , local, , ...rest] = line.trim().split(/\s+/);
  const at = local?.lastIndexOf(":") ?? -1;
  if ((protocol !== "tcp" && protocol !== "udp") || at < 0) return [];
  return [
    {
      protocol,
      address: local!.slice(0, at).replace(/%.*$/, ""),
      port: Number(local!.slice(at + 1)),
      process: /\(\("([^"]+)"/.exec(rest.join(" "))?.[1] ?? "somebody",
    },
  ];
}

function ping(line: string): Ping {
  const [network, to, full, small, mac] = line.split(" ");
  return {
    network: network!,
    to: to!,
    full: full === "yes",
    small: small === "yes",
    ...(mac ? { mac } : {}),
  };
}

/** What ipmitool says to `power status`, `mc guid` and `fru print 0`, one after the other. */
export function parseIpmi(text: string): BmcFacts {
  const power = /Chassis Power is (on|off)/.exec(text)?.[1];
  const guid = /(?:System|Device) GUID\s*:\s*([0-9a-fA-F-]{32,36})/.exec(text)?.[1];
  const serials = [...text.matchAll(/(?:Product|Chassis|Board) Serial\s*:\s*(\S.*?)\s*$/gm)].map(
    (match) => match[1]!,
  );
  return {
    ...(power === undefined
      ? {
          problem:
            text
              .split("\n")
              .map((line) => line.trim())
              .find((line) => /error|unable|invalid|denied/i.test(line)) ?? "no answer",
        }
      : { powerOn: power === "on" }),
    ...(guid ? { guid: guid.toLowerCase() } : {}),
    serials: [...new Set(serials)],
  };
}
