import type { NetworkName } from "./cloud";
import { hasCompute, hasOneVip, portsNeeded, layoutOf } from "./layout";
import { HYPERVISOR_ID, HYPERVISOR_IS_ON } from "./libvirt";
import {
  formatAddress,
  formatCidr,
  isHostAddress,
  overlap,
  parseAddress,
  parseCidr,
  reservedFor,
  upperHalf,
  type Cidr,
} from "./network";
import { readAddress, type Candidate, type PlacedHost, type Report } from "./rules";
import { networkNames } from "./schema";

/** The rules for networks and addresses. */

/** Networks without a mistake. */
type Cidrs = ReadonlyMap<NetworkName, Cidr>;

/** Each network by itself and against the others. */
export function checkNetworks({ settings: { networks } }: Candidate, report: Report): Cidrs {
  const cidrs = new Map<NetworkName, Cidr>();
  const vlans = new Map<number, NetworkName>();
  for (const name of networks ? networkNames : []) {
    const network = networks![name];
    if (!network) continue;
    const { cidr: text, vlan } = network;
    const first = layoutOf(networks!)[name];
    if (first !== name) {
      const same = networks![first]!;
      const option = (["mtu", "vlan"] as const).find(
        (each) => (network[each] ?? same[each]) !== same[each],
      );
      if (option)
        report(
          `networks.${name}.${option}`,
          `it has the cidr of the ${first} network, but another ${option}`,
          `set the same ${option} for both, or give every network its own range`,
        );
      continue;
    }
    const cidr = checkCidr(`networks.${name}.cidr`, text, cidrs, report);
    if (cidr) {
      cidrs.set(name, cidr);
    }
    const taken = vlan === undefined ? undefined : vlans.get(vlan);
    if (taken) {
      report(
        `networks.${name}.vlan`,
        `${vlan!} is already used by the ${taken} network`,
        "give every network its own VLAN id",
      );
    } else if (vlan !== undefined) {
      vlans.set(vlan, name);
    }
  }
  return cidrs;
}

function checkCidr(path: string, text: string, earlier: Cidrs, report: Report): Cidr | undefined {
  const cidr = parseCidr(text);
  if (!cidr) {
    const isIpv6 = text.includes(":");
    report(
      path,
      isIpv6
        ? `${text} is an IPv6 network, which is not supported yet`
        : `${JSON.stringify(text)} is not an IPv4 network`,
      isIpv6 ? "use an IPv4 network" : "write it as address/prefix, such as 10.77.0.0/24",
    );
    return undefined;
  }
  const clash = [...earlier].find(([, other]) => overlap(cidr, other));
  if (formatCidr(cidr) !== text) {
    report(
      path,
      `${text} is an address inside a network`,
      `write the network itself, ${formatCidr(cidr)}`,
    );
  } else if (cidr.prefix < 8 || cidr.prefix > 28) {
    report(
      path,
      cidr.prefix < 8
        ? `a /${cidr.prefix} is larger than any private range`
        : `a /${cidr.prefix} is too small for hosts, VIP and BMCs`,
      "use a prefix from /8 to /28",
    );
  } else if (reservedFor(cidr)) {
    report(
      path,
      `${text} is in the ${reservedFor(cidr)!} range`,
      "use a private network, such as 10.77.0.0/24",
    );
  } else if (clash) {
    report(
      path,
      `${text} overlaps with the ${clash[0]} network ${formatCidr(clash[1])}`,
      "give every network its own range",
    );
  } else {
    return cidr;
  }
  return undefined;
}

/**
 * Every address of every network has one owner.
 *
 * If two claim an address, the later one is reported. So what is hardest to change comes first.
 */
export function checkAddresses(
  candidate: Candidate,
  cidrs: Cidrs,
  duplicates: ReadonlySet<number>,
  report: Report,
): void {
  const book = new AddressBook(cidrs, report);
  claimMachine(candidate, book);
  claimHypervisors(candidate, book);
  for (const host of candidate.hosts) {
    claimHost(host, hasPort(candidate, host), duplicates.has(host.index), book);
  }
  claimGateways(candidate, book);
  claimVips(candidate, book);
  claimNamedBmcs(candidate, book);
  if (candidate.allHosts && duplicates.size === 0) {
    claimBmcs(candidate, book);
    checkFloatingPool(candidate, book);
    checkProviderPools(candidate, book);
  }
}

/** Who has which address. */
class AddressBook {
  private readonly owners = new Map<string, string>();

  constructor(
    readonly cidrs: Cidrs,
    readonly report: Report,
  ) {}

  /** The first address of a range that has an owner. */
  ownersBetween(
    network: NetworkName,
    start: number,
    end: number,
  ): { address: number; owner: string } | undefined {
    for (const [key, owner] of this.owners) {
      const [name, text] = key.split(" ");
      const address = Number(text);
      if (name === network && address >= start && address <= end) return { address, owner };
    }
    return undefined;
  }

  /** Gives the address to the owner, unless another has it: then returns that one. */
  claim(network: NetworkName, address: number, owner: string): string | undefined {
    const key = `${network} ${address}`;
    const earlier = this.owners.get(key);
    if (earlier === undefined) this.owners.set(key, owner);
    return earlier;
  }

  /** An address as a person wrote it; undefined where it is none, which is reported, or where its network is not known. */
  read(path: string, text: string, network: NetworkName): number | undefined {
    const cidr = this.cidrs.get(network);
    const address = readAddress(path, text, this.report);
    if (address === undefined) return undefined;
    if (cidr && !isHostAddress(cidr, address)) {
      this.report(
        path,
        `${text} is not a host address of the ${network} network ${formatCidr(cidr)}`,
        `choose one from ${range(cidr)}`,
      );
    } else if (cidr) {
      return address;
    }
    return undefined;
  }
}

function range(cidr: Cidr): string {
  return `${formatAddress(cidr.base + 1)} to ${formatAddress(cidr.last - 1)}`;
}

const MACHINE = "the machine that runs the lab";

function claimMachine({ settings: { lab, backend } }: Candidate, book: AddressBook): void {
  if (!lab || backend !== "lab") {
    return;
  }
  for (const [network, cidr] of book.cidrs) {
    const address = cidr.base + lab.machineId;
    if (!isHostAddress(cidr, address)) {
      book.report(
        "lab.machineId",
        `${lab.machineId} does not fit into the ${network} network ${formatCidr(cidr)}`,
        `use 1 to ${cidr.last - cidr.base - 1}`,
      );
      return;
    }
    book.claim(network, address, MACHINE);
  }
}

const HYPERVISOR = "the hypervisor";

/** It has an address of its own on networks that are made there. */
function claimHypervisors({ settings: { libvirt, backend } }: Candidate, book: AddressBook): void {
  if (!libvirt || backend !== "libvirt") {
    return;
  }
  for (const network of HYPERVISOR_IS_ON) {
    const cidr = book.cidrs.get(network);
    if (cidr && libvirt.hypervisors.some(({ bridges }) => bridges[network] === undefined)) {
      book.claim(network, cidr.base + HYPERVISOR_ID, HYPERVISOR);
    }
  }
}

/** Where a host has a port, and so an address: a machine where its roles need one, or it names one of its own. */
function hasPort(
  { settings: { backend }, shape }: Candidate,
  { roles, nics }: PlacedHost,
): (network: NetworkName) => boolean {
  if (backend !== "inventory") return () => true;
  const needed = shape ? portsNeeded(shape, roles) : [];
  return (network) => nics?.[network] !== undefined || needed.includes(network);
}

/** A wrong id is reported once, not for each network. */
function claimHost(
  host: PlacedHost,
  hasPort: (network: NetworkName) => boolean,
  idIsReported: boolean,
  book: AddressBook,
): void {
  const { index, name, id } = host;
  let reported = idIsReported;
  const reportId = (what: string, fix: string): void => {
    if (!reported) {
      reported = true;
      book.report(`hosts[${index}].id`, what, fix);
    }
  };

  for (const [network, cidr] of book.cidrs) {
    const path = `hosts[${index}].addresses.${network}`;
    const text = host.addresses[network];
    if (text === undefined && !hasPort(network)) continue;
    const address = text === undefined ? cidr.base + id : book.read(path, text, network);
    if (address === undefined) continue;
    if (!isHostAddress(cidr, address)) {
      reportId(
        `${id} does not fit into the ${network} network ${formatCidr(cidr)}`,
        `use 2 to ${cidr.last - cidr.base - 1}`,
      );
      continue;
    }
    const owner = book.claim(network, address, `host ${name}`);
    if (owner === undefined) continue;
    const what = `${formatAddress(address)} on the ${network} network is already the address of ${owner}`;
    if (text === undefined) {
      reportId(what, "choose another id");
    } else {
      book.report(path, what, "choose another address");
    }
  }
}

const GATEWAY = "the gateway";

/** The machine that runs the lab may be the router, and so may a hypervisor. */
function claimGateways({ settings: { networks } }: Candidate, book: AddressBook): void {
  for (const name of networks ? networkNames : []) {
    const text = networks![name]?.gateway;
    const path = `networks.${name}.gateway`;
    const network = layoutOf(networks!)[name];
    const address = text === undefined ? undefined : book.read(path, text, network);
    const owner = address && book.claim(network, address, GATEWAY);
    if (owner && ![GATEWAY, MACHINE, HYPERVISOR].includes(owner)) {
      book.report(
        path,
        `${text!} is already the address of ${owner}`,
        "set the router's address, or another id for the host",
      );
    }
  }
}

function claimVips({ settings: { networks, vips } }: Candidate, book: AddressBook): void {
  for (const vip of vips ? (["internal", "public"] as const) : []) {
    const network =
      vip === "public" && networks ? layoutOf(networks, vips!.public).api : "management";
    const path = `vips.${vip}`;
    if (vip === "public" && network === "management" && hasOneVip({ vips: vips! })) continue;
    const address = book.read(path, vips![vip], network);
    const owner = address && book.claim(network, address, `the ${vip} VIP`);
    if (owner) {
      book.report(
        path,
        `${vips![vip]} is already the address of ${owner}`,
        `choose a free one from ${range(book.cidrs.get(network)!)}`,
      );
    }
  }
}

const BMC_OF = "the BMC of ";

/** A BMC's address can be in a network of the cloud. checkDoubles reports a BMC that two hosts have. */
function claimNamedBmcs({ settings: { backend }, hosts }: Candidate, book: AddressBook): void {
  if (backend !== "inventory") return;
  for (const { index, name, bmc } of hosts) {
    const address = bmc && parseAddress(bmc.address);
    for (const [network, cidr] of address === undefined ? [] : book.cidrs) {
      if (!isHostAddress(cidr, address!)) continue;
      const owner = book.claim(network, address!, `${BMC_OF}${name}`);
      if (owner !== undefined && !owner.startsWith(BMC_OF)) {
        book.report(
          `hosts[${index}].bmc.address`,
          `${bmc!.address} on the ${network} network is already the address of ${owner}`,
          "set the address of the BMC",
        );
      }
    }
  }
}

/** All BMCs have one offset, so report only the first that doesn't fit. */
function claimBmcs({ settings: { lab, backend }, hosts }: Candidate, book: AddressBook): void {
  const cidr = book.cidrs.get("management");
  if (!cidr || !lab || backend !== "lab") {
    return;
  }
  for (const { name, id, addresses } of hosts) {
    const own = addresses.management ? parseAddress(addresses.management) : cidr.base + id;
    if (own === undefined || !isHostAddress(cidr, own)) {
      continue;
    }
    const address = own + lab.bmcOffset;
    const what = `${lab.bmcOffset} puts the BMC of ${name} at ${formatAddress(address)}`;
    if (!isHostAddress(cidr, address)) {
      book.report(
        "lab.bmcOffset",
        `${what}, outside of the management network ${formatCidr(cidr)}`,
        "use a smaller offset",
      );
      return;
    }
    const owner = book.claim("management", address, `${BMC_OF}${name}`);
    if (owner !== undefined) {
      book.report(
        "lab.bmcOffset",
        `${what}, already the address of ${owner}`,
        "choose another offset",
      );
      return;
    }
  }
}

/** Neutron gives these addresses away: nobody else may have one. */
function checkFloatingPool(
  { hosts, settings: { content, networks } }: Candidate,
  book: AddressBook,
): void {
  if (!networks?.external) {
    if (networks && content?.floatingPool)
      book.report(
        "content.floatingPool",
        "it is for networks.external, which is not set",
        "remove it. A provider network has the pools of its subnets",
      );
    return;
  }
  const { external } = layoutOf(networks);
  const cidr = book.cidrs.get(external);
  if (!cidr || !content?.enabled || !hasCompute(hosts)) {
    return;
  }
  const pool = content.floatingPool ?? upperHalf(cidr);
  const start = book.read("content.floatingPool.start", pool.start, external);
  const end = book.read("content.floatingPool.end", pool.end, external);
  if (start === undefined || end === undefined) {
    return;
  }
  if (start > end) {
    book.report(
      "content.floatingPool.end",
      `${pool.end} is before the first address ${pool.start}`,
      "swap start and end",
    );
    return;
  }
  const inside = book.ownersBetween(external, start, end);
  if (inside) {
    book.report(
      "content.floatingPool",
      `${pool.start} to ${pool.end} contains ${formatAddress(inside.address)}, the address of ${inside.owner}`,
      "choose a range without other addresses",
    );
  }
}

/** The same for a provider network that the hosts are on. */
function checkProviderPools(
  { settings: { providerNetworks = [] } }: Candidate,
  book: AddressBook,
): void {
  for (const [i, { subnets }] of providerNetworks.entries()) {
    for (const [j, { cidr, pool }] of subnets.entries()) {
      const whole = parseCidr(cidr);
      const [start, end] = pool
        ? [parseAddress(pool.start), parseAddress(pool.end)]
        : [whole?.base, whole?.last];
      if (start === undefined || end === undefined) continue;
      const [inside] = networkNames.flatMap(
        (network) => book.ownersBetween(network, start, end) ?? [],
      );
      if (inside)
        book.report(
          `providerNetworks[${i}].subnets[${j}].pool`,
          `Neutron would give out ${formatAddress(inside.address)}, the address of ${inside.owner}`,
          "set a range without other addresses",
        );
    }
  }
}
