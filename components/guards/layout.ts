import type { Cloud, HostConfig } from "../config";
import { centralBackends, hostBackends, volumeTypes } from "../config/backends";
import { hasCompute, hasExternal, hasOneVip } from "../config/layout";
import { deployedCloud, nameOf, type State } from "../core/state";
import { plannedDisks } from "../openstack/nova-compute/disks";
import { clusterOf } from "../shared/ceph-client/cluster";
import { knownHosts } from "./host-life";

/** Changes of networks and storage that a running cloud can't follow. */

const NEW_CLOUD = "undo the change. For this layout, deploy a new stack and move the servers there";

export function layoutRefusals(cloud: Cloud, { resources }: State): string[] {
  const known = knownHosts(resources);
  if (known.length === 0) return [];
  const last = deployedCloud(resources);
  const before = last?.layout ? (last as Cloud) : withOnlyLayout({ ...cloud, ...last });
  // A host counts once it has been reached, and as drained once it is empty.
  const hosts = before.hosts.flatMap((host) =>
    known.filter(({ name }) => name === host.name).map(({ state }) => ({ ...host, state })),
  );
  // Until Glance has started, nothing is stored, and a wrong pool or folder can be corrected.
  const hasData = resources.some(({ urn }) => nameOf(urn).startsWith("glance-start-"));
  const { ceph, glance } = hasData ? before : cloud;
  return refusals({ ...before, ceph, glance, hosts }, cloud);
}

/** A state without a layout is from a version that had only this one. */
function withOnlyLayout(cloud: Cloud): Cloud {
  return {
    ...cloud,
    layout: {
      management: "management",
      tunnel: "tunnel",
      storage: "storage",
      external: "external",
      api: "external",
      replication: "storage",
      migration: "management",
    },
    physicalNetworks: [{ name: "external", mtu: cloud.networks.external.mtu, onCompute: false }],
    providerNetworks: [],
    ceph: { ...cloud.ceph, enabled: true, external: undefined, tiers: [] },
    computeGroups: [],
    glance: { ...cloud.glance, folder: undefined },
    nova: { ...cloud.nova, disks: "ceph" },
    volumeBackends: [],
  };
}

/** Pure. */
export function refusals(before: Cloud, now: Cloud): string[] {
  const ofCloud = [
    ...ofNetworks(before, now),
    ...ofLogin(before, now),
    ...(hasCompute(before.hosts) ? ofStorage(before, now) : []),
  ];
  if (ofCloud.length > 0) return ofCloud;
  return before.hosts.flatMap((was) =>
    now.hosts
      .filter(({ name }) => name === was.name)
      .flatMap((host) => ofHost(before, was, now, host)),
  );
}

function ofNetworks(before: Cloud, now: Cloud): string[] {
  const ports = ({ layout, physicalNetworks }: Cloud): string =>
    [
      layout.tunnel,
      layout.storage,
      layout.external,
      layout.replication,
      layout.api === "api",
      layout.migration === "migration",
      ...physicalNetworks.map(({ name }) => name),
    ].join();
  if (now.backend === "lab" && ports(before) !== ports(now))
    return [
      "networks: a lab's hosts keep the ports that they were created with. Fix: undo the change, or run ./cloud destroy first",
    ];
  if (hasOneVip(before) !== hasOneVip(now))
    return [
      `vips: the cloud has ${hasOneVip(before) ? "one VIP" : "two VIPs"}, and its internal APIs can't move to other ports. Fix: ${NEW_CLOUD}`,
    ];
  if (!hasCompute(before.hosts)) return [];
  const found: string[] = [];
  if (
    before.layout.storage !== now.layout.storage &&
    before.hosts.some(({ roles }) => roles.includes("storage"))
  )
    found.push(
      `networks.storage: Ceph's monitors can't move from the ${before.layout.storage} network, and attached volumes know them by their addresses. Fix: ${NEW_CLOUD}`,
    );
  if (before.layout.tunnel !== now.layout.tunnel)
    found.push(
      `networks.tunnel: tunnels can't move from the ${before.layout.tunnel} network: servers would lose each other until all hosts have changed. Fix: ${NEW_CLOUD}`,
    );
  if (hasExternal(before) && !hasExternal(now))
    found.push(
      "networks.external: routers and floating IPs would lose their way outside. Fix: keep it, and add others to providerNetworks",
    );
  for (const { name, physicalNetwork, vlan } of before.providerNetworks) {
    const same = now.providerNetworks.find((each) => each.name === name);
    if (same && (same.vlan !== vlan || same.physicalNetwork !== physicalNetwork))
      found.push(
        `providerNetworks: ${name} can't move to another VLAN or physical network. Fix: add a network with another name, move the servers there, then remove ${name}`,
      );
    else if (!now.physicalNetworks.some((each) => each.name === physicalNetwork))
      found.push(
        `physicalNetworks: ${physicalNetwork} still carries ${name}. Fix: remove ${name} first, and run ./cloud up`,
      );
  }
  return found;
}

function ofLogin(before: Cloud, now: Cloud): string[] {
  const names = {
    "ldap.domain": [before.ldap?.domain, now.ldap?.domain],
    "openid.name": [before.openid?.name, now.openid?.name],
  };
  return Object.entries(names)
    .filter(([, [was, is]]) => was && is && was !== is)
    .map(
      ([option, [was]]) =>
        `${option}: under another name, its users would lose their roles and keys. Fix: set it to ${was!}`,
    );
}

function ofStorage(before: Cloud, now: Cloud): string[] {
  const kind = ({ ceph }: Cloud): string =>
    !ceph.enabled ? "no Ceph" : ceph.external ? "an existing Ceph cluster" : "its own Ceph";
  if (kind(before) !== kind(now))
    return [
      `ceph: the cloud has ${kind(before)}, and its images and volumes can't move. Fix: ${NEW_CLOUD}`,
    ];
  const [was, is] = [clusterOf(before), clusterOf(now)];
  const places = (
    { fsid, pools, tiers, users }: typeof was,
    { glance }: Cloud,
  ): Record<string, string> => ({
    "ceph.external.fsid": fsid,
    "ceph.external.users.cinder": users.cinder,
    "ceph.external.users.nova": users.nova ?? "Cinder's user",
    "glance.folder": glance.folder ?? "the controller's own disk",
    ...Object.fromEntries(
      Object.entries(pools).map(([use, pool]) => [`ceph.external.pools.${use}`, pool]),
    ),
    ...Object.fromEntries(tiers.map(({ name, pool }) => [`ceph.tiers (${name})`, pool])),
  });
  const next = places(is, now);
  return [
    ...Object.entries(places(was, before))
      .filter(([option, value]) => (next[option] ?? value) !== value)
      .map(
        ([option, value]) =>
          `${option}: the cloud's records of images and volumes name ${value}. Fix: undo the change`,
      ),
    ...centralBackends(before)
      .filter(({ name }) => hostBackends(now).some((each) => each.name === name))
      .map(
        ({ name }) =>
          `volumeBackends: the volumes of ${name} belong to the controller, and not to hosts with the role volume. Fix: delete or retype them, then give the backend another name`,
      ),
    ...(volumeTypes(before).length > 0 && volumeTypes(now).length === 0
      ? ["volumeBackends: a cloud can't lose Cinder. Fix: keep one backend"]
      : []),
  ];
}

function ofHost(before: Cloud, was: HostConfig, now: Cloud, host: HostConfig): string[] {
  const found: string[] = [];
  const { name } = host;
  for (const [role, network] of [
    ["controller", "management"],
    ["storage", "storage"],
    ["witness", "management"],
    ["witness", "storage"],
  ] as const) {
    // host-life.ts reports another id.
    if (
      was.id === host.id &&
      was.rebuild === host.rebuild &&
      was.roles.includes(role) &&
      was.addresses[network] !== host.addresses[network]
    )
      found.push(
        `hosts: the clusters know ${name} by its ${network} address ${was.addresses[network]}. Fix: undo the change`,
      );
  }
  if (
    was.roles.includes("compute") &&
    was.state !== "drained" &&
    plannedDisks(before, was) !== plannedDisks(now, host)
  )
    found.push(
      `hosts: ${name} can't change to ${plannedDisks(now, host)} disks: its servers would start with new ones. Fix: undo the change, and drain the host first`,
    );
  const hasDatabase = ({ osds = [] }: HostConfig, disk: string): boolean =>
    osds.some((osd) => osd.disk === disk && osd.database);
  for (const disk of was.disks.filter(
    (each) => host.disks.includes(each) && hasDatabase(was, each) !== hasDatabase(host, each),
  ))
    found.push(
      `hosts: the OSD on ${disk} of ${name} keeps its database where it is. Fix: remove the disk, run ./cloud up, then add it again`,
    );
  return found;
}
