import { isDeepStrictEqual } from "node:util";
import { isMap, valueAt } from "../../../components/config/tree";
import { leastMemoryMiB } from "../../../components/hosts/memory";
import { type Options, parsedCloud, set } from "../../fixtures/config/fixtures";

/** What a scenario needs of the lab, and the stack files that lead there. Pure. */

const ADDED_HOSTS = {
  cmp1: { roles: ["compute"], id: 21, failureDomain: "rack1" },
  cmp2: { roles: ["compute"], id: 22, failureDomain: "rack2" },
  ctl4: { roles: ["controller"], id: 14, failureDomain: "rack4" },
  ctl5: { roles: ["controller"], id: 15, failureDomain: "rack5" },
  west2: { roles: ["controller", "storage"], id: 16, failureDomain: "west" },
  witness: { roles: ["witness"], id: 19, failureDomain: "office" },
} as const;
type AddedHost = keyof typeof ADDED_HOSTS;

export const addedHost = (name: AddedHost): Host => ({ name, ...ADDED_HOSTS[name] });

const ROOMS: Options = { ctl1: "east", ctl2: "east", ctl3: "west" };

const hasWitness = (hosts: readonly Host[]): boolean =>
  hosts.some(({ name }) => name === "witness");

/** With the witness, the first three are in two rooms. They keep their zone, because they may have servers. */
export const inRooms = (hosts: readonly Host[]): readonly Host[] =>
  hasWitness(hosts)
    ? hosts.map((host) =>
        host.name in ROOMS
          ? { ...host, availabilityZone: "nova", failureDomain: ROOMS[host.name] }
          : host,
      )
    : hosts;

/** The runner sets these as a scenario declares them, and otherwise as `init` wrote them. A scenario may leave them changed. */
const MANAGED = [
  ...["capacity.balance", "capacity.spareHosts"],
  ...["backup", "config", "consent", "content.images", "content.presets", "extensions"],
  ...["firewall.shareClients", "instanceHa.enabled", "lab.slowMachine", "logs", "monitoring"],
  ...["octavia.amphora", "serverBackups", "services", "site", "time", "tls", "volumeBackups"],
] as const;

export interface Needs {
  /** The optional services. The runner removes all others. */
  readonly services?: readonly string[];
  /** Besides the three of `init`. The runner removes all others. */
  readonly hosts?: readonly AddedHost[];
  readonly options?: Partial<Record<(typeof MANAGED)[number], unknown>>;
  /** The availability zone of ctl3. */
  readonly zone?: string;
  /** Backups by SFTP to cmp2. */
  readonly backups?: true;
  /** The server `kept` runs, and has a note on its only volume. */
  readonly server?: true;
  /** It can use the load balancer that the last scenario has left. A pair of emulated amphorae boots for many minutes. */
  readonly balancer?: true;
  /** What it takes besides those hosts: its servers, a browser, and the services or hosts that it adds itself. Estimated. */
  readonly memoryGiB: number;
}

export type Host = Options & { readonly name: string };

export const hostsIn = (options: Options): Host[] => options.hosts as Host[];

/** Numbers that only rise, such as after `host replace`. */
const COUNTERS = ["keys", "rebuild", "restores"];

const countersOf = (host: Options = {}): Options =>
  Object.fromEntries(Object.entries(host).filter(([key]) => COUNTERS.includes(key)));

function withOption(options: Options, name: string, value: unknown): Options {
  const [top, copy] = [name.replace(/\..*/, ""), structuredClone(options)];
  set(copy, name, value);
  if (isMap(copy[top]) && Object.keys(copy[top]).length === 0) set(copy, top, undefined);
  return copy;
}

/**
 * The options that give a scenario what it needs. Backups stay if it needs them: a new repository takes more than an option.
 * @param first As `init` wrote them.
 */
export function target(first: Options, now: Options, needs: Needs): Options {
  const given: Options = {
    ...needs.options,
    services: needs.services?.toSorted(),
    backup: needs.backups && now.backup,
  };
  const options = MANAGED.reduce(
    (all, name) => withOption(all, name, given[name] ?? valueAt(first, name.split("."))),
    now,
  );
  const hosts = [...hostsIn(first), ...(needs.hosts ?? []).map(addedHost)].map((host) => ({
    ...host,
    ...(host.name === "ctl3" && needs.zone && { availabilityZone: needs.zone }),
    ...countersOf(hostsIn(now).find(({ name }) => name === host.name)),
  }));
  return { ...options, hosts: inRooms(hosts) };
}

/** `host activate` spells out the default. */
const plain = (options: Options): Options => ({
  ...options,
  hosts: hostsIn(options).map(({ state = "active", ...host }) => ({ ...host, state })),
});

const isSame = (a: Options, b: Options): boolean => isDeepStrictEqual(plain(a), plain(b));

/** The options of each `up` on the way. None if the lab has them. */
export function way(now: Options, wanted: Options): Options[] {
  if (isSame(now, wanted)) return [];
  // No host changes its zone while the witness comes or goes.
  if (hasWitness(hostsIn(now)) !== hasWitness(hostsIn(wanted))) {
    const other = hasWitness(hostsIn(now)) ? wanted : now;
    const hosts = hostsIn(other).map((host) => withOption(host, "availabilityZone", undefined));
    const between = { ...other, hosts };
    if (!isSame(between, other)) return [...way(now, between), ...way(between, wanted)];
  }
  const lacks = (options: Options) => (host: Host) =>
    hostsIn(options).every(({ name }) => name !== host.name);
  const [leaving, joining] = [
    hostsIn(now).filter(lacks(wanted)),
    hostsIn(wanted).filter(lacks(now)),
  ];
  const [had, has] = [now, wanted].map(({ services = [] }) => services as string[]);
  // A host retires before it goes. And `up` wants the memory for a new one before it stops any service.
  const makesRoom =
    leaving.length > 0 || (joining.length > 0 && had!.some((name) => !has!.includes(name)));
  if (!makesRoom) return [wanted];
  const stay = had!.filter((name) => has!.includes(name));
  const hosts = [
    ...hostsIn(wanted).filter((host) => !joining.includes(host)),
    ...leaving.map((host) => ({ ...withOption(host, "state", undefined), retired: host.roles })),
  ];
  // Amphorae need their services, which come with the second one.
  const smaller = withOption({ ...wanted, hosts }, "octavia.amphora", undefined);
  return [withOption(smaller, "services", stay.length > 0 ? stay : undefined), wanted];
}

/** MiB of a lab's hosts with these services, as `up` counts them where the kernel merges equal pages. */
export function hostsMiB({
  backend,
  hosts,
  monitoring,
  networks,
  services,
  vips,
}: Options): number {
  const given = Object.entries({ backend, hosts, monitoring, networks, services, vips });
  const cloud = parsedCloud(Object.fromEntries(given.filter(([, value]) => value)), "any");
  return Math.round(0.9 * cloud.hosts.reduce((sum, host) => sum + leastMemoryMiB(cloud, host), 0));
}

export const neededMiB = (first: Options, needs: Needs): number =>
  hostsMiB(target(first, first, needs)) + 1024 * needs.memoryGiB;
