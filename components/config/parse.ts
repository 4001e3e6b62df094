import type { z } from "zod";
import { withRooms } from "./rooms";
import type { Catalogue } from "./catalogue";
import type {
  Bmc,
  Cloud,
  Configuration,
  HostConfig,
  Names,
  Network,
  NetworkName,
  TlsOptions,
} from "./cloud";
import { ConfigError, lineOf, type Mistake } from "./errors";
import { explain } from "./explain";
import { withLabDefaults } from "./lab-defaults";
import { libvirtOptions } from "./libvirt";
import { formatAddress, parseAddress, parseCidr, upperHalf } from "./network";
import { parseFix, parseLock } from "./release";
import {
  jsonSchema,
  configSchema,
  hostSchema,
  isSecretOption,
  roles,
  type secretOptions,
  type HostSettings,
  type Settings,
} from "./schema";
import type { Candidate } from "./rules";
import { checkSemantics } from "./semantics";
import type { Source } from "./source";
import { splitNone, withSafeDefaults } from "./safe-defaults";
import { isMap, type Options, valueAt, withDefaults } from "./tree";
import { shortName } from "./hosts";
import { LIMITS } from "./limits";
import { withFewerCopies } from "./availability";
import { withControllerSize } from "./controller-size";
import { DEFAULT_ZONE } from "./groups";
import {
  byNetwork,
  createdPort,
  EXTERNAL,
  ownNetworks,
  physicalNetworksOn,
  portsNeeded,
  type Shape,
  shapeOf,
} from "./layout";
import { mergedInterfaces } from "./install";
import { builtRoles, withoutRetired } from "./retired";
import { withAuthority } from "./login";
import { parseRecord } from "./update-record";

const BMC_PORTS = { ipmi: 623, redfish: 443 } as const;

export interface Resolved {
  readonly cloud: Cloud;
  /** What works, but should be changed: one line each. */
  readonly warnings: readonly string[];
}

/**
 * Checks a configuration and fills in what it leaves out. Pure.
 *
 * @throws ConfigError listing every mistake.
 */
export function resolveSource(
  {
    catalogue,
    raw: given,
    file,
    firstValues = {},
    texts = {},
    mistakes: earlier,
    warnings = [],
    unreadable,
  }: Source,
  names: Names,
): Resolved {
  if (unreadable) {
    throw new ConfigError(names, earlier);
  }
  const hosts = valueAt(given, ["hosts"]);
  if (Array.isArray(hosts) && hosts.length > LIMITS.hosts) {
    const what = `expected at most ${LIMITS.hosts} hosts, got ${hosts.length}`;
    throw new ConfigError(
      names,
      [{ path: "hosts", what, fix: "split them into several clouds" }],
      file,
    );
  }
  const { options, none } = splitNone(given);
  const current = withSafeDefaults(withDefaults(options, firstValues));
  const raw = withFewerCopies(withControllerSize(withLabDefaults(withRooms(current))));
  const result = configSchema(catalogue).safeParse(raw, { reportInput: true });
  const rules = checkSemantics({ ...soundParts(catalogue, raw), catalogue, texts });
  const mistakes = [
    ...earlier,
    ...lostBackend(given),
    ...(result.error ? explain(result.error.issues, jsonSchema(catalogue)) : []),
    ...rules.mistakes,
  ];
  if (!result.success || mistakes.length > 0) {
    throw new ConfigError(names, mistakes, file);
  }
  return {
    cloud: withCatalogue(
      { ...complete(result.data, texts, names), ...(none.length > 0 && { none }) },
      catalogue,
    ),
    warnings: [...warnings, ...rules.warnings].map((each) => lineOf(each, names, file)),
  };
}

/** Without its line, the stack would be a lab, which ignores these blocks. */
function lostBackend(given: Options): Mistake[] {
  // A lab's hosts can be in inventory.file.
  const inventory = Object.keys(valueAt(given, ["inventory"]) ?? {}).some((key) => key !== "file");
  const block = valueAt(given, ["libvirt"]) ? "libvirt" : inventory && "inventory";
  if (!block || given.backend !== undefined) return [];
  const what = `is missing, and the stack has the block ${block}`;
  return [{ path: "backend", what, fix: `set it to ${block}, or to lab if you mean one` }];
}

/** The same without the warnings. */
export function parseSource(source: Source, names: Names): Cloud {
  return resolveSource(source, names).cloud;
}

/** The catalogue is left as it is: its schemas keep what they have worked out. */
export function withCatalogue(configuration: Configuration, catalogue: Catalogue): Cloud {
  return Object.freeze({ ...deepFreeze(configuration), catalogue });
}

export function configurationOf({ catalogue: _catalogue, ...configuration }: Cloud): Configuration {
  return Object.freeze(configuration);
}

/** What is sound in form, so that the rules can be checked although something else is not. */
function soundParts(catalogue: Catalogue, raw: unknown): Omit<Candidate, "catalogue" | "texts"> {
  const given: Record<string, unknown> = isMap(raw) ? raw : {};
  const settings: Record<string, unknown> = {};
  for (const [name, schema] of Object.entries(configSchema(catalogue).shape)) {
    if (name !== "hosts") {
      settings[name] = soundValue(schema, given[name]);
    }
  }
  const list: unknown[] = Array.isArray(given.hosts) ? given.hosts : [];
  const hosts = list.flatMap((item, index) => {
    const host = soundValue(hostSchema, item) as HostSettings | undefined;
    return host === undefined
      ? []
      : [{ ...withoutRetired(host), name: shortName(host.name), index }];
  });
  const marks = list.map((item, index) => {
    const host = isMap(item) ? item : {};
    const name = soundValue(hostSchema.shape.name, host.name) as string | undefined;
    return {
      index,
      name: name && shortName(name),
      id: soundValue(hostSchema.shape.id, host.id) as number | undefined,
    };
  });
  return {
    settings,
    named: Object.keys(given).filter((name) => given[name] !== undefined),
    hosts,
    marks,
    shape: shapeOf(settings, hosts),
    allHosts: Array.isArray(given.hosts) && hosts.length === list.length,
  };
}

/** The value with its defaults, or undefined. An unknown option does not spoil the others beside it. */
function soundValue(schema: z.ZodType, value: unknown): unknown {
  const result = schema.safeParse(value);
  if (result.success) {
    return result.data;
  }
  const unknownKeys = result.error.issues.flatMap((issue) =>
    issue.code === "unrecognized_keys" ? issue.keys.map((key) => [...issue.path, key]) : [],
  );
  if (unknownKeys.length === 0) {
    return undefined;
  }
  const copy = structuredClone(value);
  for (const path of unknownKeys) {
    const parent = path.slice(0, -1).reduce((node, part) => (node as never)[part], copy) as object;
    Reflect.deleteProperty(parent, path.at(-1)!);
  }
  const second = schema.safeParse(copy);
  return second.success ? second.data : undefined;
}

function complete(
  given: Settings,
  texts: Readonly<Record<string, string>>,
  names: Names,
): Configuration {
  const settings = { ...given, hosts: given.hosts.map(withoutRetired) };
  const shape = shapeOf(settings, settings.hosts)!;
  const { layout, physicalNetworks } = shape;
  const networks = byNetwork((name) =>
    network(settings.networks[name], settings.networks[layout[name]]!),
  );
  const bases = byNetwork((name) => parseCidr(networks[name].cidr)!.base);
  const { lab, inventory, tls } = settings;
  const withBmcs = {
    ...settings,
    inventory: { ...inventory, bmc: withAuthority(inventory.bmc, texts) },
  };
  return {
    ...withoutSecrets(settings),
    project: names.project,
    stack: names.stack,
    config: sortedKeys(settings.config),
    layout,
    physicalNetworks,
    networks,
    ...(tls ? { tls: tlsOptions(tls, settings.vips.public, texts) } : {}),
    security: withAuthority(settings.security, texts),
    ...(settings.ldap && { ldap: withAuthority(settings.ldap, texts) }),
    ...(settings.openid && { openid: withAuthority(settings.openid, texts) }),
    ...(settings.backup && { backup: withAuthority(settings.backup, texts) }),
    ...(settings.serverBackups && { serverBackups: withAuthority(settings.serverBackups, texts) }),
    ...(settings.logs && { logs: withAuthority(settings.logs, texts) }),
    ...(settings.updates.record && { update: parseRecord(texts[settings.updates.record]!) }),
    ...(settings.updates.lock && { lock: parseLock(texts[settings.updates.lock]!) }),
    ...(settings.updates.patches.length > 0 && {
      fixes: settings.updates.patches.map((file) => parseFix(file, texts[file]!)),
    }),
    hosts: settings.hosts
      .map((host) => hostConfig(host, bases, withBmcs, shape))
      .sort((a, b) => a.id - b.id),
    lab: {
      ...lab,
      machineAddresses: byNetwork((name) => formatAddress(bases[name] + lab.machineId)),
    },
    inventory: {
      ...(inventory.ssh.bastion ? { bastion: inventory.ssh.bastion } : {}),
      confinesGuests: inventory.confinesGuests,
      ...(inventory.nameservers && { nameservers: inventory.nameservers }),
      ...(inventory.install && { install: inventory.install }),
    },
    libvirt: libvirtOptions(settings, bases),
    ceph: {
      ...settings.ceph,
      heartbeatSeconds:
        settings.ceph.heartbeatSeconds ??
        Math.min(6, Math.floor(settings.ceph.heartbeatGraceSeconds / 3)),
    },
    nova: {
      ...settings.nova,
      disks: settings.nova.disks ?? (settings.ceph.enabled ? "ceph" : "local"),
      virtType: settings.nova.virtType ?? defaultVirtType(settings),
      reservedHostMemoryMiB: settings.nova.reservedHostMemoryMiB ?? defaultReserve(settings),
    },
    content: {
      ...settings.content,
      floatingPool: settings.content.floatingPool ?? upperHalf(parseCidr(networks.external.cidr)!),
    },
    secretVersions: sortedKeys(settings.secretVersions),
  };
}

type PlainSettings = Omit<Settings, (typeof secretOptions)[number] | "tls">;

function withoutSecrets(settings: Settings): PlainSettings {
  return Object.fromEntries(
    Object.entries(settings).filter(([name]) => !isSecretOption(name)),
  ) as PlainSettings;
}

function tlsOptions(
  { acme, certificate, authority, name }: NonNullable<Settings["tls"]>,
  address: string,
  texts: Readonly<Record<string, string>>,
): TlsOptions {
  return {
    certificate: texts[certificate]!,
    ...(authority === undefined ? {} : { authority: texts[authority]! }),
    name: name ?? address,
    ...(acme && { acme }),
  };
}

/** Emulated hosts have nothing to pass on to their guests. */
function defaultVirtType({ backend, libvirt }: Settings): "kvm" | "qemu" {
  const emulated = backend === "libvirt" && libvirt.hypervisors.some(({ kvm }) => !kvm);
  return emulated ? "qemu" : "kvm";
}

/** A small virtual machine would have nothing left for servers. */
function defaultReserve({ backend, libvirt }: Settings): number {
  const quarter = Math.floor(libvirt.sizes.compute.memoryMiB / 4);
  return backend === "libvirt" ? Math.min(4096, quarter) : 4096;
}

type NetworkSettings = Settings["networks"]["management"];

function network(own: NetworkSettings | undefined, serving: NetworkSettings): Network {
  const { cidr, mtu, vlan, gateway, routes } = { ...serving, ...own };
  return {
    cidr,
    prefix: parseCidr(cidr)!.prefix,
    mtu,
    ...(vlan === undefined ? {} : { vlan }),
    ...(gateway === undefined ? {} : { gateway }),
    ...(routes && { routes: routes.map(({ to, via = gateway! }) => ({ to, via })) }),
  };
}

function hostConfig(
  host: HostSettings,
  bases: Readonly<Record<NetworkName, number>>,
  settings: Settings,
  shape: Shape,
): HostConfig {
  const addresses = byNetwork(
    (name) => host.addresses[shape.layout[name]] ?? formatAddress(bases[name] + host.id),
  );
  const bmc = bmcOf(host, addresses.management, settings);
  const { ssh } = settings.inventory;
  const name = shortName(host.name);
  // A host's own interface goes before the common one.
  const ports = { ...settings.inventory.nics, ...host.nics } as HostConfig["ports"];
  const interfaces = mergedInterfaces(settings.inventory.interfaces, host.interfaces);
  const otherNetworks = ownNetworks(shape).filter(
    (each) => host.nics?.[each] && !portsNeeded(shape, builtRoles(host)).includes(each),
  );
  const providerPorts = physicalNetworksOn(shape, host.roles).map((each): [string, string] => {
    const named =
      each.name === EXTERNAL
        ? ports.provider?.name
        : (host.providerPorts?.[each.name] ?? each.interface);
    return [each.name, settings.backend === "inventory" ? named! : createdPort(shape, each.name)];
  });
  return {
    name,
    ...(name === host.name ? {} : { fullName: host.name }),
    id: host.id,
    roles: roles.filter((role) => host.roles.includes(role)),
    ...(host.retired && { retired: roles.filter((role) => host.retired!.includes(role)) }),
    failureDomain: host.failureDomain ?? name,
    ...((host.availabilityZone ?? DEFAULT_ZONE) === DEFAULT_ZONE
      ? {}
      : { availabilityZone: host.availabilityZone! }),
    ...(host.groups ? { groups: host.groups } : {}),
    state: host.state,
    rebuild: host.rebuild,
    ...(host.restores && { restores: host.restores }),
    ...(host.keys && { keys: host.keys }),
    replacedDisks: host.replacedDisks,
    addresses,
    ssh: {
      address: host.ssh?.address ?? addresses.management,
      port: host.ssh?.port ?? ssh.port,
      user: host.ssh?.user ?? ssh.user,
      ...(host.ssh?.hostKey === undefined ? {} : { hostKey: host.ssh.hostKey }),
    },
    ...(bmc ? { bmc } : {}),
    ports,
    ...(otherNetworks.length > 0 && { otherNetworks }),
    ...(Object.keys(interfaces).length > 0 && { interfaces }),
    ...(host.install && { install: host.install }),
    providerPorts: Object.fromEntries(providerPorts),
    disks: [...(host.disks ?? []), ...(host.osds ?? []).map(({ disk }) => disk)],
    ...(host.osds ? { osds: host.osds } : {}),
  };
}

function bmcOf(
  { bmc }: HostSettings,
  management: string,
  { backend, inventory, lab }: Settings,
): Bmc | undefined {
  if (backend === "lab")
    return {
      protocol: "ipmi",
      address: formatAddress(parseAddress(management)! + lab.bmcOffset),
      port: BMC_PORTS.ipmi,
      user: "admin",
      // The only one of ipmi_sim with a password.
      cipher: 3,
      ownPassword: false,
    };
  // Virtual machines have none: their hypervisor switches them.
  if (!bmc) return undefined;
  const protocol = bmc.protocol ?? inventory.bmc.protocol;
  return {
    protocol,
    address: bmc.address,
    port: bmc.port ?? inventory.bmc.port ?? BMC_PORTS[protocol],
    user: bmc.user ?? inventory.bmc.user,
    cipher: bmc.cipher ?? inventory.bmc.cipher,
    ownPassword: bmc.ownPassword,
    ...(bmc.fingerprint
      ? { fingerprint: bmc.fingerprint }
      : protocol === "redfish" &&
        inventory.bmc.authority && { authority: inventory.bmc.authority }),
  };
}

/** Pulumi sorts the keys of a stack file. Their order decides that of the sections in a host's file. */
function sortedKeys<T>(value: T): T {
  if (!isMap(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, sortedKeys(value[key])])) as T;
}

export function deepFreeze<T>(value: T): T {
  if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    Object.values(value).forEach(deepFreeze);
  }
  return value;
}
