import type { OpenStack } from "../../components/access/openstack";
import { neutron, type Neutron } from "../import/api";
import type { Draft, Project } from "../import/plan";

/**
 * A restore changes no network, router or security group that is there.
 * @param id Of the project, if it exists.
 * @param isWhole Also what its servers don't need.
 */
export async function onlyMissing(
  admin: OpenStack,
  id: string | undefined,
  project: Draft<Project>,
  isWhole: boolean,
): Promise<Draft<Project>> {
  const loose = isWhole ? project : { ports: [], floatingIps: [] };
  if (id === undefined) return { ...project, ...loose };
  const there = <K extends keyof Neutron>(kind: K): Promise<Neutron[K][]> =>
    neutron(admin, kind, { project_id: id });
  const lacks = async (kind: "networks" | "routers" | "security-groups") => {
    const names = (await there(kind)).flatMap((each) => [each.id, each.name]);
    return ({ name }: { readonly name?: string | undefined }): boolean => !names.includes(name!);
  };
  const cards = project.servers!.flatMap(({ ports }) => ports!);
  const networks = project
    .networks!.filter(await lacks("networks"))
    .filter(({ name }) => isWhole || cards.some(({ network }) => network === name));

  const groups = project.securityGroups!.filter(await lacks("security-groups"));
  const needed = new Set(cards.flatMap(({ securityGroups }) => securityGroups!));
  // The loop also visits what it adds.
  for (const name of needed)
    for (const { remoteGroup } of groups.find((each) => each.name === name)?.rules ?? [])
      if (remoteGroup) needed.add(remoteGroup);

  const lacksRouter = await lacks("routers");
  const routers = project.routers!.flatMap((router) => {
    if (isWhole && lacksRouter(router)) return router;
    const interfaces = router.interfaces!.filter(({ network }) =>
      networks.some(({ name }) => name === network),
    );
    return interfaces.length > 0 ? { ...router, interfaces, routes: [] } : [];
  });
  const macs = (await there("ports")).map(({ mac_address }) => mac_address);
  return {
    ...project,
    ...{ networks, routers, floatingIps: loose.floatingIps },
    ports: loose.ports!.filter(({ mac }) => !macs.includes(mac!)),
    securityGroups: groups.filter(({ name }) => isWhole || needed.has(name!)),
  };
}
