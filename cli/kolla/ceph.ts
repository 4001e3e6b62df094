import * as path from "node:path";
import { hyphenated } from "../../components/config/primitives";
import { DRIVERS, type Pool, poolsOf } from "./cinder";
import { confOf } from "./overrides";
import type { Found } from "./settings";
import { type Site, withRole } from "./site";
import { listOf } from "./template";

/** The old cloud's pools and users in Ceph. */

/** No value for what isn't in Ceph. Otherwise at least one pool. */
export type Pools = Readonly<Record<"disks" | "images" | "volumes", Found<readonly Pool[]>>>;

export function poolsInUse(site: Site): Pools {
  return { disks: diskPools(site), images: imagePools(site), volumes: volumePools(site) };
}

/** A service's own default, where neither kolla-ansible nor the site sets the option. */
const plain = (value?: string): Found => ({ value, from: [] });

/** Ceph's tools name a cluster's file after it. */
const clusterIn = (file: Found | undefined, otherwise: Found): Found =>
  file ? { ...file, value: file.value && path.basename(file.value, ".conf") } : otherwise;

function volumePools({ cinder }: Site): Pools["volumes"] {
  const backends = cinder.backends.filter(({ driver }) => driver === DRIVERS.rbd);
  const pools = backends.map(({ from, name, options }) => ({
    name,
    from,
    cluster: clusterIn(
      options.get("rbd_ceph_conf"),
      options.get("rbd_cluster_name") ?? plain("ceph"),
    ),
    pool: options.get("rbd_pool") ?? plain("rbd"),
    user: options.get("rbd_user") ?? plain(),
  }));
  return { value: pools.length > 0 ? pools : undefined, from: pools[0]?.from ?? [] };
}

function imagePools(site: Site): Pools["images"] {
  const { overrides, settings } = site;
  const hosts = withRole(site, "controller");
  const conf = confOf("glance", "glance-api", hosts);
  const isOn = settings.isOn("glance_backend_ceph", hosts);
  const builtIns = isOn ? poolsOf(settings, "glance", hosts) : [];
  // Until Train, Glance had one store of each kind, and a site wrote its options itself.
  const [several, single] = [
    overrides.option(conf, "DEFAULT", "enabled_backends"),
    overrides.option(conf, "glance_store", "default_store"),
  ];
  const stores = several?.value
    ? listOf(several.value).flatMap((each) => /^(.*?)\s*:\s*rbd$/.exec(each)?.[1] ?? [])
    : single?.value === "rbd"
      ? ["glance_store"]
      : undefined;
  if (isOn && stores?.length === 0) overrides.replaced.add("glance_backend_ceph");
  const pools = (stores ?? builtIns.map(({ name }) => name)).map((name): Pool => {
    const builtIn = builtIns.find((each) => each.name === name || name === "glance_store");
    const over = (setting: Found, option: string): Found =>
      overrides.over(setting, conf, name, `rbd_store_${option}`);
    return {
      name,
      from: builtIn ? ["glance_backend_ceph", ...builtIn.from] : [],
      cluster: clusterIn(
        overrides.option(conf, name, "rbd_store_ceph_conf"),
        builtIn?.cluster ?? plain("ceph"),
      ),
      pool: over(builtIn?.pool ?? plain("images"), "pool"),
      user: over(builtIn?.user ?? plain(), "user"),
    };
  });
  const from = [...(pools[0]?.from ?? []), ...((stores && (several ?? single)?.from) ?? [])];
  return { value: pools.length > 0 ? pools : undefined, from };
}

function diskPools(site: Site): Pools["disks"] {
  const { overrides, settings } = site;
  const hosts = withRole(site, "compute");
  const conf = confOf("nova", "nova-compute", hosts);
  const over = (setting: Found, option: string): Found =>
    overrides.over(setting, conf, "libvirt", option);
  const isOn = settings.isOn("nova_backend_ceph", hosts);
  const usual = { value: isOn ? "rbd" : "default", from: ["nova_backend_ceph"] };
  const { from, value } = over(usual, "images_type");
  // The setting also decides whether kolla-ansible writes the other options.
  if (value === usual.value) overrides.replaced.delete("nova_backend_ceph");
  if (value !== "rbd") return { value: undefined, from };
  const pool = {
    name: "nova",
    from,
    cluster: clusterIn(
      overrides.option(conf, "libvirt", "images_rbd_ceph_conf"),
      settings.found("ceph_cluster", hosts),
    ),
    pool: over(
      isOn ? settings.found("ceph_nova_pool_name", hosts) : plain("rbd"),
      "images_rbd_pool",
    ),
    user: over(settings.found("ceph_nova_user", hosts), "rbd_user"),
  };
  return { value: [pool], from };
}

export function describeExistingCeph(site: Site, { disks, images, volumes }: Pools): void {
  const { ledger } = site;
  const first = (volumes.value ?? images.value ?? disks.value)![0]!;
  describeCluster(site, first.cluster);

  const at = "ceph.external";
  const { ask, doubt } = ledger.from();
  ask(
    `${at}.pools`,
    {},
    "these are the old cloud's. Create others if both clouds will run at once",
  );
  for (const [use, pool, user] of [
    [images, "images", "glance"],
    [volumes, "volumes", "cinder"],
    [disks, "vms", "nova"],
  ] as const) {
    const own = use.value?.[0];
    if (!own) continue;
    ledger.from(use, own.pool).take(`${at}.pools.${pool}`, own.pool.value, `the pool of ${user}`);
    // Nova has Cinder's user by default.
    const isShared = user === "nova" && own.user.value === volumes.value?.[0]!.user.value;
    if (!isShared || own.user.value !== undefined)
      ledger
        .from(own.user)
        .take(`${at}.users.${isShared ? "cinder" : user}`, own.user.value, `the user of ${user}`);
  }

  const more = volumes.value?.slice(1) ?? [];
  const here = more.filter(({ cluster }) => cluster.value === first.cluster.value);
  const tiers = here.filter(({ pool }) => pool.value !== first.pool.value);
  if (tiers.length > 0)
    ask("ceph.tiers", [], "Cinder's user has to reach these pools, in the same cluster");
  for (const [i, { from, name, pool }] of tiers.entries()) {
    ledger.from(...from).set(`ceph.tiers.${i}`, { name: hyphenated(name) });
    ledger.from(pool).take(`ceph.tiers.${i}.pool`, pool.value, `the pool of ${name}`);
  }
  const others = [images, volumes, disks].flatMap(({ value = [] }) =>
    value.filter(
      ({ cluster }, i) =>
        cluster.value !== first.cluster.value || (value === images.value && i > 0),
    ),
  );
  if (others.length > 0)
    doubt(
      at,
      `the new cloud has one cluster, and one pool of images. That doesn't fit ${others.map(({ name }) => name).join(", ")}`,
    );
}

/** Each service has its own copy of the cluster's file. */
function describeCluster({ ledger, overrides, settings }: Site, cluster: Found): void {
  const copies = overrides.files
    .filter((file) => path.basename(file) === `${cluster.value ?? "ceph"}.conf`)
    .map((file) => {
      const conf = { files: [file], hosts: settings.hosts.slice(0, 1) };
      const [fsid, monitors] = ["fsid", "mon_host"].map(
        (option) => overrides.option(conf, "global", option) ?? plain(),
      ) as [Found, Found];
      return { fsid, monitors: { ...monitors, value: monitorsOf(monitors.value) } };
    });
  const ids = [...new Set(copies.flatMap(({ fsid }) => fsid.value ?? []))];
  const own = copies.filter(({ fsid }) => [undefined, ids[0]].includes(fsid.value));
  const monitors = own.find((each) => each.monitors.value)?.monitors.value;
  ledger
    .from(...(ids.length > 0 ? [cluster] : []), ...own.map(({ fsid }) => fsid))
    .take("ceph.external.fsid", ids[0], "what `ceph fsid` prints");
  const sorted = (list?: string[]): string => String(list?.toSorted());
  ledger
    .from(
      ...own.map((each) => each.monitors).filter(({ value }) => sorted(value) === sorted(monitors)),
    )
    .take("ceph.external.monitors", monitors, "the addresses in `ceph mon dump`");
  if (ids.length > 1)
    ledger
      .from()
      .doubt(
        "ceph.external.fsid",
        `the site uses ${ids.length} clusters, and the new cloud only one`,
      );
}

/** Addresses or names, without Ceph's own ports. */
function monitorsOf(text = ""): string[] | undefined {
  const monitors = text
    .split(/[\s,;[\]]+/)
    .map((each) => each.replace(/^v[12]:|\/\d+$/g, "").replace(/:(?:3300|6789)$/, ""))
    .filter(Boolean);
  return monitors.length > 0 ? [...new Set(monitors)] : undefined;
}
