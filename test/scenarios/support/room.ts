import type { Capacity } from "../../../cli/operations/capacity/screen";
import type { Json, Thing } from "../../../components/access/openstack";
import { collect } from "../../../components/util/process";
import { site } from "./lab";
import { guests, member, shared } from "./tenant";

/** Servers that are small, but of which Placement lets only three onto a host. */

export interface Placed extends Thing {
  readonly host: string;
  readonly status: string;
}

export async function capacity(): Promise<Capacity> {
  return JSON.parse((await collect("./cloud", ["capacity", "--json"])).stdout) as Capacity;
}

export const third = shared(async () => {
  const admin = await site.admin();
  const { free, reserve, used } = (await capacity()).resources.find(
    ({ what }) => what === "memory",
  )!;
  const mib = Math.floor((free + reserve + used) / 2 ** 20 / 3 / 3.3);
  const flavor = { id: "third", name: "third", ram: 256, vcpus: 1, disk: 1 };
  await admin.remove("compute", "/flavors/third");
  await admin.post("compute", "/flavors", "flavor", { flavor });
  await admin.ask("POST", "compute", "/flavors/third/os-extra_specs", {
    extra_specs: { "resources:MEMORY_MB": String(mib) },
  });
  return flavor.name;
});

/** @throws Error with what its owner reads, if Nova refuses it. */
export async function boot(name: string): Promise<string> {
  const all = await guests();
  const server = await all.request(`my-${name}`, await third());
  const { id } = await (
    await member()
  ).api.post<Thing>("compute", "/servers", "server", { server });
  await all.isActive(id);
  return id;
}

export async function placed(): Promise<Placed[]> {
  const query = `/servers/detail?all_tenants=1&project_id=${(await member()).api.projectId}`;
  const servers = await (await site.admin()).get<Json[]>("compute", query, "servers");
  return servers.flatMap((each) =>
    each["OS-EXT-SRV-ATTR:host"] ? ({ ...each, host: each["OS-EXT-SRV-ATTR:host"] } as Placed) : [],
  );
}

/** The numbers of servers on the hosts that have any, from the most. */
export async function counts(): Promise<number[]> {
  const byHost = Map.groupBy(await placed(), ({ host }) => host);
  return [...byHost.values()].map(({ length }) => length).sort((a, b) => b - a);
}
