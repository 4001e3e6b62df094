import { ignoring, type OpenStack, ownerOf, type Thing } from "../../components/access/openstack";

/** `tempest cleanup --prefix` is no help here: it deletes networks, routers and images of any project by their names. */

/** Tempest adds a random number of up to ten digits to every name, and a role to that of a user. */
const GENERATED = /^tempest-(?:.*-)?\d{5,10}(?:-(?:project|domain|system)-.+)?$/;

const isGenerated = ({ id, name }: Thing): boolean => GENERATED.test(name ?? id);

/** People have no reason to begin both name and description like this. */
const isTestProject = (project: Thing): boolean =>
  isGenerated(project) && project.description?.startsWith("tempest-") === true;

/** Remove Tempest's projects with what they own, and what it created for the whole cloud. */
export async function cleanUp(api: OpenStack, hasCompute: boolean): Promise<void> {
  if (hasCompute) {
    const projects = await api.get<Thing[]>("identity", "/projects", "projects");
    await removeOwned(api, (thing) => {
      const owner = ownerOf(thing);
      if (!owner) return false;
      const project = projects.find(({ id }) => id === owner);
      // A test that fails can delete its project and leave the rest.
      return project ? isTestProject(project) : isGenerated(thing);
    });
    for (const { id } of projects.filter(isTestProject)) {
      await api.remove("compute", `/os-quota-sets/${id}`);
      if (api.offers("volumev3")) await api.remove("volumev3", `/os-quota-sets/${id}`);
      await api.remove("network", `/v2.0/quotas/${id}`);
    }
    await api.removeAll("compute", "/flavors", "flavors", isGenerated, "?is_public=None");
  }
  for (const kind of ["users", "groups", "roles", "services", "regions"])
    await api.removeAll("identity", `/${kind}`, kind, isGenerated);
  await api.removeAll("identity", "/projects", "projects", isTestProject);
  const domains = await api.get<Thing[]>("identity", "/domains", "domains");
  for (const { id } of domains.filter(isTestProject)) {
    await api.ask("PATCH", "identity", `/domains/${id}`, { domain: { enabled: false } });
    await api.remove("identity", `/domains/${id}`);
  }
}

async function removeOwned(api: OpenStack, isOfTests: (thing: Thing) => boolean): Promise<void> {
  // Only the details name the owner.
  const all = "/detail?all_tenants=1";
  await api.removeAll("compute", "/servers", "servers", isOfTests, all);
  await api.removeAll(
    "compute",
    "/os-server-groups",
    "server_groups",
    isOfTests,
    "?all_projects=1",
  );
  if (api.offers("load-balancer")) {
    // Their ports would keep the networks.
    const path = "/v2/lbaas/loadbalancers";
    for (const { id } of (await api.get<Thing[]>("load-balancer", path, "loadbalancers")).filter(
      isOfTests,
    ))
      await api.remove("load-balancer", `${path}/${id}?cascade=true`);
  }
  if (api.offers("volumev3")) {
    await api.removeAll("volumev3", "/snapshots", "snapshots", isOfTests, all);
    await api.removeAll("volumev3", "/volumes", "volumes", isOfTests, all);
  }
  await api.removeAll("image", "/v2/images", "images", isOfTests, "?visibility=all");
  await api.removeAll("network", "/v2.0/floatingips", "floatingips", isOfTests);
  const routers = await api.get<Thing[]>("network", "/v2.0/routers", "routers");
  for (const { id } of routers.filter(isOfTests)) await detach(api, id);
  // A cloud of 0.4.0 or before has none.
  await ignoring(404, async () => {
    await api.ask("GET", "network", "/v2.0/extensions/trunk");
    await api.removeAll("network", "/v2.0/trunks", "trunks", isOfTests);
  });
  for (const kind of ["routers", "ports", "networks", "subnets", "subnetpools", "security_groups"])
    await api.removeAll("network", `/v2.0/${kind.replace("_", "-")}`, kind, isOfTests);
}

/** Neutron deletes no router with interfaces, and no interface that a route needs. */
async function detach(api: OpenStack, router: string): Promise<void> {
  const path = `/v2.0/routers/${router}`;
  await api.ask("PUT", "network", path, { router: { routes: [] } });
  const ports = await api.get<(Thing & { device_owner: string })[]>(
    "network",
    `/v2.0/ports?device_id=${router}`,
    "ports",
  );
  for (const { id } of ports.filter(({ device_owner }) =>
    /^network:.*interface/.test(device_owner),
  ))
    await api.ask("PUT", "network", `${path}/remove_router_interface`, { port_id: id });
}
