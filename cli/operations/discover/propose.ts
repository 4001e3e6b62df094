import { type NetworkName, type Role, shortName } from "../../../components/config";
import {
  formatAddress,
  parseAddress,
  parseCidr,
  upperHalf,
} from "../../../components/config/network";
import { isLarge, leastShare } from "../../../components/config/controller-size";
import { contains } from "../../../components/config/spans";
import { LEAST_DISK_GIB } from "../../../components/guards/precheck/judge";
import type { Draft } from "./draft";
import type { Machine } from "./machine";
import {
  attachment,
  commonNetworks,
  type Hints,
  nicOption,
  providerPort,
  purposes,
} from "./networks";

/** A stack for the servers that were found. Pure. */

type Networks = ReadonlyMap<NetworkName, string>;

export function askProviderNetworks(draft: Draft, physical: string): void {
  draft.askLike(
    "providerNetworks",
    `- {name: external, physicalNetwork: ${physical}, vlan: 140, external: true, subnets: [{cidr: 203.0.113.0/24, gateway: 203.0.113.1}]}`,
    "add the networks for floating IPs and servers (docs/networks.md)",
  );
}

/** What a site has decided already. The caller then also describes its VIPs and physical networks. */
interface Decided {
  readonly roles: readonly (readonly Role[])[];
  readonly hints: Hints;
}

export function propose(draft: Draft, machines: readonly Machine[], decided?: Decided): void {
  refuseTwins(machines);
  const roles = decided?.roles ?? proposedRoles(machines);
  const networks = purposes(machines, decided?.hints ?? {});
  const ports = machines.map((each) => (decided ? undefined : providerPort(each)));
  const external = networks.get("external");
  if (external && !ports.every((port) => port?.isSpare)) {
    networks.delete("external");
    networks.set("api", external);
  }
  const controllers = roles.filter((each) => each.includes("controller")).length;
  draft.set("backend", "inventory");
  if (controllers < 3)
    draft.set("highAvailability", false, "High availability needs three controllers.");
  proposeNetworks(draft, machines, networks);
  if (!decided) proposeAddresses(draft, machines, networks);
  const trunk = networks.has("external") || ports.includes(undefined) ? undefined : ports[0]!.link;
  if (trunk) {
    draft.ask(
      "physicalNetworks",
      [{ name: "trunk", interface: trunk.name }],
      `does ${trunk.name} carry the VLANs for servers?`,
    );
    askProviderNetworks(draft, "trunk");
  } else if (!networks.has("external") && !decided) {
    draft.ask(
      "physicalNetworks",
      null,
      'found no port for the servers\' traffic. Bring one up, or see "Share a bond" in docs/networks.md',
    );
  }
  const { client, user } = machines[0]!.ssh;
  if (!external)
    draft.ask(
      "firewall.operators",
      [client],
      "only this address will reach SSH. Add the others that you administer from",
    );
  draft.set("inventory.ssh", { user });
  if (controllers > 1)
    draft.ask("inventory.bmc", { user: "admin" }, "is this the account at the BMCs?");
  proposeLimits(
    draft,
    machines.filter((_, i) => roles[i]!.includes("compute")),
  );
  proposeSize(draft, machines, roles);

  draft.set(
    "hosts",
    [],
    "A host's address on each network is the network address plus its id, unless `addresses` sets another.",
  );
  const ids = hostIds(
    machines.map((each) => attachment(each, networks.get("management")!)!.address),
    networks.get("management")!,
  );
  for (const [i, machine] of machines.entries()) {
    const at = `hosts.${i}`;
    const { bmc, hostKey, hostname, ssh } = machine;
    draft.set(at, {
      name: hostname,
      id: ids[i],
      roles: roles[i],
      ssh: {
        hostKey,
        ...(ssh.user !== user && { user: ssh.user }),
        ...(ssh.port !== 22 && { port: ssh.port }),
      },
    });
    if (bmc) draft.set(`${at}.bmc`, { address: bmc });
    else if (controllers > 1)
      draft.ask(
        `${at}.bmc`,
        null,
        `ipmitool on ${hostname} is missing or shows no BMC. Write {address: …}, or ${roles[i]!.includes("controller") ? "set fencing.method to sbd" : "its servers won't start elsewhere if it dies"}`,
      );
    for (const [purpose, cidr] of networks) {
      const { address, link } = attachment(machine, cidr)!;
      draft.set(`${at}.nics.${purpose}`, nicOption(machine, link));
      if (parseAddress(address) !== parseCidr(cidr)!.base + ids[i]!)
        draft.set(`${at}.addresses.${purpose}`, address);
    }
    if (networks.has("external"))
      draft.set(`${at}.nics.provider`, nicOption(machine, ports[i]!.link));
    else if (
      trunk &&
      ports[i]!.link.name !== trunk.name &&
      roles[i]!.some((role) => role === "compute" || role === "network")
    )
      draft.set(`${at}.providerPorts`, { trunk: ports[i]!.link.name });
    if (roles[i]!.includes("storage")) proposeDisks(draft, `${at}.disks`, machine);
  }
}

function refuseTwins(machines: readonly Machine[]): void {
  for (const machine of machines) {
    const first = machines.find(
      ({ hostname }) => shortName(hostname) === shortName(machine.hostname),
    )!;
    if (first !== machine)
      throw new Error(
        `${first.ssh.address} and ${machine.ssh.address} are both named ${machine.hostname}. Fix: list each host once, and give it its own name: hostnamectl hostname NAME`,
      );
  }
}

/** From their addresses, where that gives a valid id. */
export function hostIds(addresses: readonly string[], cidr: string): number[] {
  const own = addresses.map((each) =>
    contains(cidr, each) ? parseAddress(each)! - parseCidr(cidr)!.base : 0,
  );
  let spare = 10;
  return own.map((id) => {
    if (id >= 2 && id <= 65534) return id;
    while (own.includes(++spare));
    return spare;
  });
}

const emptyDisks = ({ disks }: Machine): string[] =>
  disks
    .filter(({ bytes, use }) => use === "" && bytes >= LEAST_DISK_GIB * 2 ** 30)
    .map(({ path }) => path);

/** The first three have all roles. */
export function proposedRoles(machines: readonly Machine[]): readonly (readonly Role[])[] {
  const count = machines.length < 3 ? 1 : 3;
  const withDisks = machines.filter((each) => emptyDisks(each).length > 0);
  const storage = [...new Set([...withDisks, ...machines])].slice(
    0,
    Math.max(count, withDisks.length),
  );
  return machines.map((each, i): Role[] => [
    ...(i < count ? (["controller", "compute", "network"] as const) : (["compute"] as const)),
    ...(storage.includes(each) ? (["storage"] as const) : []),
  ]);
}

function proposeNetworks(draft: Draft, machines: readonly Machine[], networks: Networks): void {
  const unused = commonNetworks(machines).filter((cidr) => ![...networks.values()].includes(cidr));
  const { gateway = "" } = machines[0]!;
  if (networks.size + unused.length > 1)
    draft.ask(
      "networks",
      {},
      `their purposes are guessed from names, routes and MTUs${unused.length > 0 ? `. Unused: ${unused.join(", ")}` : ""}`,
    );
  for (const [purpose, cidr] of networks) {
    const links = machines.map((each) => attachment(each, cidr)!.link);
    const mtu = Math.min(9216, ...links.map((link) => link.mtu));
    draft.set(`networks.${purpose}`, {
      cidr,
      vlan: links[0]!.vlan,
      ...(mtu !== 1500 && { mtu }),
      ...(contains(cidr, gateway) && { gateway }),
    });
  }
}

function proposeAddresses(draft: Draft, machines: readonly Machine[], networks: Networks): void {
  const taken = new Set(machines.flatMap((each) => [...each.taken, each.bmc, each.gateway]));
  const free = (cidr: string): string => {
    let address = parseCidr(cidr)!.base + 5;
    while (taken.has(formatAddress(address))) address++;
    taken.add(formatAddress(address));
    return formatAddress(address);
  };
  const management = networks.get("management")!;
  const external = networks.get("external");
  draft.ask(
    "vips",
    { internal: free(management), public: free(external ?? networks.get("api") ?? management) },
    "the hosts have not seen these addresses. Are they free?",
  );
  if (external)
    draft.ask(
      "content.floatingPool",
      upperHalf(parseCidr(external)!),
      "are these addresses free, and is each host's port `provider` on their network?",
    );
}

/** What virtual machines, containers and small servers lack. */
function proposeLimits(draft: Draft, computes: readonly Machine[]): void {
  const lacks = (what: string): boolean => computes.some(({ has }) => !has.includes(what));
  if (computes.some(({ has }) => has.includes("container")))
    draft.set("inventory.confinesGuests", false, "A host is a container.");
  if (lacks("kvm"))
    draft.ask(
      "nova.virtType",
      "qemu",
      "a host has no KVM, so all servers will be slow. Switch virtualisation on in its firmware, and remove this",
    );
  if (computes.some((each) => each.processors <= 4 + emptyDisks(each).length))
    draft.set("nova.reservedHostCpus", 0, "A host has too few processors to keep some for itself.");
  if (lacks("openvswitch"))
    draft.set("neutron.datapath", "userspace", "A host's kernel has no Open vSwitch.");
}

export function proposeSize(
  draft: Draft,
  machines: readonly Pick<Machine, "memoryGiB" | "processors">[],
  roles: readonly (readonly Role[])[],
): void {
  const size = leastShare(
    machines.map(({ memoryGiB, processors }, i) => ({
      cpus: processors,
      memoryGiB,
      roles: roles[i]!,
    })),
  );
  if (isLarge(size))
    draft.set("controllerSize", size, "Workers and caches follow from it (docs/sizing.md).");
}

function proposeDisks(draft: Draft, option: string, machine: Machine): void {
  const empty = emptyDisks(machine);
  const others = machine.disks
    .filter(({ path }) => !empty.includes(path))
    .map(({ path, use }) => `\nLeft out: ${path} (${use || "too small"})`)
    .join("");
  if (empty.length > 0) draft.set(option, empty, `Empty. Ceph will take them whole.${others}`);
  else
    draft.ask(
      option,
      [],
      `${machine.hostname} has no empty disk, so Ceph would use a file. That is only for a trial${others}`,
    );
}
