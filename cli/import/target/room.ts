import type { OpenStack } from "../../../components/access/openstack";
import { COMPUTE, query } from "../api";
import type { Server } from "../plan";
import { bootProperties } from "./hardware";
import type { Size } from "./projects";
import { refuse } from "./target";

/** Whether the compute hosts can take the servers, as Placement sees them. */

const SECURE_BOOT = "COMPUTE_SECURITY_UEFI_SECURE_BOOT";

interface Host {
  readonly resources: Partial<Record<string, Record<"capacity" | "used", number>>>;
}

function needsOf(
  server: Server,
  { cores, ram, specs }: Size,
): { resources: Record<string, number>; traits: string[] } {
  const wishes = { ...specs, ...bootProperties(server) };
  const asks = (value: string, ...keys: string[]): boolean =>
    keys.some((key) => wishes[key] === value);
  const cpus = asks("dedicated", "hw:cpu_policy", "hw_cpu_policy") ? "PCPU" : "VCPU";
  return {
    resources: { [cpus]: cores, MEMORY_MB: ram },
    traits: [
      ...(asks("required", "os:secure_boot", "os_secure_boot") ? [SECURE_BOOT] : []),
      ...Object.keys(wishes).flatMap((key) =>
        key.startsWith("trait:") && asks("required", key) ? [key.slice("trait:".length)] : [],
      ),
    ],
  };
}

/** It places them as Nova does: in their order, each on the host with the most free memory. */
export async function checkRoom(
  admin: OpenStack,
  servers: readonly { readonly server: Server; readonly size: Size }[],
): Promise<void> {
  const aggregates = servers.some(({ server }) => server.zone)
    ? await admin.get<{ uuid: string; availability_zone: string | null }[]>(
        COMPUTE,
        "/os-aggregates",
        "aggregates",
      )
    : [];
  const taken = new Map<string, number>();
  for (const { server, size } of servers) {
    const { resources, traits } = needsOf(server, size);
    const zone = aggregates.filter((each) => each.availability_zone === server.zone);
    const candidates = async (required: readonly string[]): Promise<[string, Host][]> => {
      const path = `/allocation_candidates${query({
        resources: Object.entries(resources)
          .map((pair) => pair.join(":"))
          .join(),
        root_required: ["!COMPUTE_STATUS_DISABLED", ...required].join(),
        ...(zone.length > 0 && { member_of: `in:${zone.map(({ uuid }) => uuid).join()}` }),
      })}`;
      return Object.entries(
        await admin.get<Record<string, Host>>("placement", path, "provider_summaries"),
      );
    };
    const free = ([id, host]: [string, Host], kind: string): number => {
      const { capacity = 0, used = 0 } = host.resources[kind] ?? {};
      return capacity - used - (taken.get(`${id} ${kind}`) ?? 0);
    };
    const hosts = await candidates(traits);
    if (hosts.length === 0 && traits.length > 0 && (await candidates([])).length > 0)
      refuse(
        server.name,
        `no compute host with room for it has ${traits.join(" and ")}`,
        traits.includes(SECURE_BOOT)
          ? "install ovmf on the compute hosts, or set secureBoot: false"
          : "choose another flavor",
      );
    const [host] = hosts
      .filter((each) => Object.entries(resources).every(([kind, n]) => free(each, kind) >= n))
      .sort((a, b) => free(b, "MEMORY_MB") - free(a, "MEMORY_MB"));
    if (!host)
      refuse(
        server.name,
        `no compute host${server.zone ? ` in ${server.zone}` : ""} has room for its ${size.cores} ${"PCPU" in resources ? "dedicated " : ""}CPUs and ${size.ram} MiB${hosts.length > 0 ? " beside the servers before it" : ""}`,
        "add a compute host, choose a smaller flavor, or name fewer servers",
      );
    for (const [kind, n] of Object.entries(resources))
      taken.set(`${host[0]} ${kind}`, (taken.get(`${host[0]} ${kind}`) ?? 0) + n);
  }
}
