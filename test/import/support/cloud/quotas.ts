import type { Json } from "../../../../components/access/openstack";
import { type Core, only } from "./core";

const DEFAULTS = {
  compute: {
    cores: 20,
    instances: 10,
    key_pairs: 100,
    metadata_items: 128,
    ram: 51200,
    server_group_members: 10,
    server_groups: 10,
  },
  volume: {
    backup_gigabytes: 1000,
    backups: 10,
    gigabytes: 1000,
    groups: 10,
    per_volume_gigabytes: -1,
    snapshots: 10,
    volumes: 10,
  },
  network: {
    floatingip: 50,
    network: 100,
    port: 500,
    rbac_policy: 10,
    router: 10,
    security_group: 10,
    security_group_rule: 100,
    subnet: 100,
  },
};

export function quotas(cloud: Core): void {
  const sum = (table: string, project_id: string, of: (row: Json) => unknown): number =>
    cloud.all(table, { project_id }).reduce((total, row) => total + Number(of(row)), 0);
  const used = (id: string): Json => ({
    instances: sum("servers", id, () => 1),
    cores: sum("servers", id, ({ flavor }) => (flavor as Json).vcpus),
    ram: sum("servers", id, ({ flavor }) => (flavor as Json).ram),
    network: sum("networks", id, () => 1),
    port: sum("ports", id, () => 1),
    volumes: sum("volumes", id, () => 1),
    gigabytes: sum("volumes", id, ({ size }) => size),
  });
  for (const [service, defaults] of Object.entries(DEFAULTS)) {
    const [path, key] =
      service === "network"
        ? ["/network/v2.0/quotas/*", "quota"]
        : [`/${service}/os-quota-sets/*`, "quota_set"];
    const limits = (project: string): Json =>
      Object.assign(
        {},
        defaults,
        ...cloud.all("quotas", { project, service }).map((each) => each.limits),
      ) as Json;
    const detail = (id: string): Json =>
      Object.fromEntries(
        Object.entries(limits(id)).map(([name, limit]) => [
          name,
          { limit, [service === "network" ? "used" : "in_use"]: used(id)[name] ?? 0 },
        ]),
      );
    cloud.on(`GET ${path}`, ({ ids: [id], query }) => ({
      [key]: service === "volume" && query.usage ? detail(id) : { id, ...limits(id) },
    }));
    const [usual, usage] = service === "network" ? ["default", "details"] : ["defaults", "detail"];
    cloud.on(`GET ${path}/${usual}`, () => ({ [key]: defaults }));
    if (service !== "volume")
      cloud.on(`GET ${path}/${usage}`, ({ ids: [id] }) => ({ [key]: detail(id) }));
    cloud.on(`PUT ${path}`, ({ body, ids: [project] }) =>
      cloud.add("quotas", {
        project,
        service,
        limits: only(body, key, Object.keys(defaults).join(" ")),
      }),
    );
  }
}
