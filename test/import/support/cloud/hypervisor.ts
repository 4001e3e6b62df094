import type { Json } from "../../../../components/access/openstack";
import { type Core, must, type Row } from "./core";

/** The compute hosts: what Placement knows of them, what libvirt refuses, and what a server's system does. */

const MIB = 2 ** 20;

/** One moment of a boot. Each look at the counters shows the next, and the last one stays. */
export interface Moment {
  readonly uptime: number;
  readonly console: string;
  readonly read: number;
  readonly written: number;
  readonly sent: number;
}

export const BOOTED: Moment = {
  uptime: 20,
  console: "[    0.000000] Linux version 6.12.0\r\n\r\nweb login: ",
  read: 90 * MIB,
  written: 4 * MIB,
  sent: 12,
};

export const SECURE_BOOT = "COMPUTE_SECURITY_UEFI_SECURE_BOOT";

const PREFIXES: Json = { ide: "hd", sata: "sd", scsi: "sd", usb: "sd", virtio: "vd" };

export function deviceNames(buses: readonly unknown[]): string[] {
  const prefixes = buses.map((bus) => String(PREFIXES[String(bus)]));
  return prefixes.map(
    (prefix, i) =>
      `/dev/${prefix}${"abcdefgh"[prefixes.slice(0, i).filter((each) => each === prefix).length]!}`,
  );
}

/** Why a server that the API has accepted ends in ERROR. */
export function buildFault(
  cloud: Core,
  server: Row,
  buses: readonly unknown[],
): string | undefined {
  const wishes = {
    ...((server.flavor as Json).extra_specs as Json),
    ...(server.properties as Json),
  };
  const isQ35 = String(wishes.hw_machine_type).includes("q35");
  const hasTrait = cloud
    .all("hosts")
    .some(({ traits }) => (traits as string[]).includes(SECURE_BOOT));
  const faults: [unknown, string][] = [
    [wishes["hw:mem_page_size"], "No valid host was found."],
    [wishes.os_secure_boot === "required" && !hasTrait, "No valid host was found."],
    [wishes.os_secure_boot === "required" && !isQ35, "Secure Boot is not supported by host"],
    [isQ35 && buses.includes("ide"), "IDE controllers are unsupported for this machine type"],
    [buses.filter((bus) => bus === "ide").length > 4, "No free disk device names for prefix 'hd'"],
    [
      /_|(^|\.)-|-(\.|$)/.test(String(server["OS-EXT-SRV-ATTR:hostname"])),
      "Invalid input for dns_name",
    ],
  ];
  return faults.find(([holds]) => holds)?.[1];
}

const momentOf = (cloud: Core, { looks = 0 }: Row): Moment =>
  cloud.boot[Math.min(Number(looks), cloud.boot.length - 1)]!;

export function consoleOf(cloud: Core, server: Row): Json {
  must(server.status === "ACTIVE", 404, "Guest does not have a console available");
  return { output: momentOf(cloud, server).console };
}

export function hypervisor(cloud: Core): void {
  cloud.boot = [BOOTED];
  cloud.add("hosts", { VCPU: 64, MEMORY_MB: 65_536, traits: [SECURE_BOOT] });

  cloud.on("GET /compute/servers/*/diagnostics", ({ ids: [id] }) => {
    const server = cloud.one("servers", id);
    must(server.status === "ACTIVE", 409, "Cannot 'get_diagnostics' instance while it is stopped");
    const { read, sent, uptime, written } = momentOf(cloud, server);
    server.looks = Number(server.looks ?? 0) + 1;
    return {
      uptime,
      disk_details: [{ read_bytes: read, write_bytes: written }],
      nic_details: (server.cards as string[]).map((mac_address) => ({
        mac_address,
        tx_packets: sent,
      })),
    };
  });
  cloud.on("GET /compute/os-aggregates", () => ({ aggregates: cloud.all("aggregates") }));

  cloud.on("GET /placement/allocation_candidates", ({ query }) => {
    const asked = query.resources!.split(",").map((each) => each.split(":") as [string, string]);
    const used = (key: string): number =>
      cloud
        .all("servers")
        .filter(({ status }) => status !== "ERROR")
        .reduce((sum, { flavor }) => sum + Number((flavor as Json)[key]), 0);
    const summaries = cloud.all("hosts").flatMap((host, i) => {
      const resources: Partial<Record<string, Record<"capacity" | "used", number>>> = {
        VCPU: { capacity: Number(host.VCPU), used: i === 0 ? used("vcpus") : 0 },
        MEMORY_MB: { capacity: Number(host.MEMORY_MB), used: i === 0 ? used("ram") : 0 },
      };
      const fits =
        asked.every(
          ([kind, n]) =>
            (resources[kind]?.capacity ?? 0) - (resources[kind]?.used ?? 0) >= Number(n),
        ) &&
        (query.root_required?.split(",") ?? []).every(
          (trait) =>
            (host.traits as string[]).includes(trait.replace("!", "")) !== trait.startsWith("!"),
        ) &&
        (query.member_of?.includes(String(host.aggregate)) ?? true);
      return fits ? [[host.id, { resources }] as const] : [];
    });
    return { provider_summaries: Object.fromEntries(summaries) };
  });
}
