import { isMap } from "../../components/config/tree";
import type { Reading } from "./ansible";
import { type Members, membersOf } from "./groups";
import { confOf, type Merged, type Overrides } from "./overrides";
import type { Found, Settings } from "./settings";
import { isTrue, listOf, textOf } from "./template";

/** The backends that the old cloud's Cinder runs: kolla-ansible's own, merged with the sections of the site's cinder.conf. */

export const DRIVERS = {
  lvm: "cinder.volume.drivers.lvm.LVMVolumeDriver",
  nfs: "cinder.volume.drivers.nfs.NfsDriver",
  rbd: "cinder.volume.drivers.rbd.RBDDriver",
};

/** The options of a section that the stack file can have. */
const OF_RBD = /^rbd_(?:ceph_conf|cluster_name|pool|user)$/;
const OF_OTHERS = /^(?!volume_driver$)/;

export interface Backend {
  /** Its section. */
  readonly name: string;
  readonly isBuiltIn: boolean;
  /** Undefined if the site's files don't tell. */
  readonly driver: string | undefined;
  /** The inputs that switch it on. */
  readonly from: readonly string[];
  readonly options: ReadonlyMap<string, Found>;
  readonly hosts: readonly string[];
}

export interface Cinder {
  readonly backends: readonly Backend[];
  readonly lvmHosts: Members;
}

/** A section as kolla-ansible writes it. */
interface BuiltIn {
  readonly name: string;
  readonly driver?: string;
  readonly from: readonly string[];
  readonly options: Readonly<Record<string, Found>>;
}

export function cinderOf(reading: Reading, settings: Settings, overrides: Overrides): Cinder {
  const ofLvm = membersOf(reading, "cinder-volume-lvm", "cinder-volume", "storage");
  const others = membersOf(reading, "cinder-volume", "storage", "control");
  const byHost = [...new Set([...others.hosts, ...ofLvm.hosts])]
    // A site that only leaves the setting out, but has backends, has meant to have volumes.
    .filter(
      (host) => !settings.isSet("enable_cinder", [host]) || settings.isOn("enable_cinder", [host]),
    )
    .flatMap((host) => enabledOn(host, settings, overrides));
  const backends = [...Map.groupBy(byHost, ({ name }) => name)].map(([name, all]): Backend => {
    const hosts = all.map(({ host }) => host);
    const builtIn = builtInsOf(settings, hosts).find((each) => each.name === name);
    const conf = volumeConf(hosts);
    const named = overrides.option(conf, name, "volume_driver");
    const driver = named ? named.value : builtIn?.driver;
    return {
      name,
      isBuiltIn: builtIn !== undefined,
      driver,
      from: [
        ...new Set([all.flatMap(({ from }) => from), builtIn?.from, named?.from].flat()),
      ].filter((each) => each !== undefined),
      options: optionsOf(
        overrides,
        conf,
        name,
        builtIn?.options ?? {},
        driver === DRIVERS.rbd ? OF_RBD : OF_OTHERS,
      ),
      hosts,
    };
  });
  const withLvm = backends.flatMap(({ driver, hosts }) => (driver === DRIVERS.lvm ? hosts : []));
  return {
    backends,
    lvmHosts: { ...ofLvm, hosts: ofLvm.hosts.filter((host) => withLvm.includes(host)) },
  };
}

const volumeConf = (hosts: readonly string[]): Merged => confOf("cinder", "cinder-volume", hosts);

/** A site's enabled_backends replaces kolla-ansible's list, and Cinder ignores every other section. */
function enabledOn(
  host: string,
  settings: Settings,
  overrides: Overrides,
): { host: string; name: string; from: readonly string[] }[] {
  const conf = volumeConf([host]);
  const builtIns = builtInsOf(settings, [host]);
  const own = overrides.option(conf, "DEFAULT", "enabled_backends");
  if (!own) return builtIns.map(({ name }) => ({ host, name, from: [] }));
  const names = settings.unknown.has(own.from[0]!)
    ? [
        ...builtIns.map(({ name }) => name),
        ...[...overrides.sections(conf)].flatMap(([name, options]) =>
          options.has("volume_driver") ? name : [],
        ),
      ]
    : listOf(own.value);
  const replaced = builtIns.filter(({ name }) => !names.includes(name));
  for (const { from } of replaced.flatMap((each) => [each, ...Object.values(each.options)]))
    for (const input of from) overrides.replaced.add(input);
  return [...new Set(names)].map((name) => ({ host, name, from: own.from }));
}

function optionsOf(
  overrides: Overrides,
  conf: Merged,
  section: string,
  builtIn: BuiltIn["options"],
  needed: RegExp,
): Map<string, Found> {
  const sections = overrides.sections(conf);
  const names = ["backend_defaults", section].flatMap((each) => [...(sections.get(each) ?? [])]);
  const options = new Map<string, Found>();
  for (const name of new Set([...Object.keys(builtIn), ...names])) {
    if (!needed.test(name)) continue;
    const found = Object.hasOwn(builtIn, name)
      ? overrides.over(builtIn[name]!, conf, section, name)
      : (overrides.option(conf, section, name) ?? overrides.option(conf, "backend_defaults", name));
    if (found) options.set(name, found);
  }
  return options;
}

function builtInsOf(settings: Settings, hosts: readonly string[]): BuiltIn[] {
  const simple = (kind: "lvm" | "nfs", options: () => BuiltIn["options"]): BuiltIn[] => {
    const [setting, name] = [`enable_cinder_backend_${kind}`, `cinder_backend_${kind}_name`];
    if (!settings.isOn(setting, hosts)) return [];
    return [
      {
        name: settings.text(name, hosts) ?? kind,
        driver: DRIVERS[kind],
        from: [setting],
        options: options(),
      },
    ];
  };
  return [
    ...(settings.isOn("cinder_backend_ceph", hosts) ? poolsOf(settings, "cinder", hosts) : []).map(
      ({ cluster, from, name, pool, user }) => ({
        name,
        driver: DRIVERS.rbd,
        from: ["cinder_backend_ceph", ...from],
        options: { rbd_pool: pool, rbd_user: user, rbd_cluster_name: cluster },
      }),
    ),
    ...simple("nfs", () => ({})),
    ...simple("lvm", () => ({ volume_group: settings.found("cinder_volume_group", hosts) })),
  ];
}

export interface Pool extends Readonly<Record<"cluster" | "pool" | "user", Found>> {
  readonly name: string;
  readonly from: readonly string[];
}

/** The entries of `SERVICE_ceph_backends`, or else the one that kolla-ansible has by default. */
export function poolsOf(
  settings: Settings,
  service: "cinder" | "glance",
  hosts: readonly string[],
): Pool[] {
  const list = `${service}_ceph_backends`;
  const entries = [settings.value(list, hosts)]
    .flat()
    .filter(isMap)
    .filter(({ enabled }) => enabled === undefined || isTrue(enabled));
  return (entries.length > 0 ? entries : [{}]).map((entry: Record<string, unknown>) => {
    const field = (key: string, setting: string): Found =>
      key in entry ? { value: textOf(entry[key]), from: [list] } : settings.found(setting, hosts);
    const usual = service === "cinder" ? settings.text("cinder_backend_ceph_name", hosts) : "rbd";
    return {
      name: textOf(entry.name) ?? usual ?? service,
      from: entries.length > 0 ? [list] : [],
      cluster: field("cluster", "ceph_cluster"),
      pool: field("pool", `ceph_${service}_pool_name`),
      user: field("user", `ceph_${service}_user`),
    };
  });
}
