import { createHash } from "node:crypto";
import { hasCompute, servicesIn, servicesOf } from "../../core/catalogue";
import { openPorts } from "../../core/ports";
import { leastMemoryMiB } from "../../hosts/memory";
import { uuidFor } from "../../util/render";
import { hasOneVip, portsNeeded, ownNetworks } from "../../config/layout";
import { bmcSecret } from "../../config/secret-names";
import type { Cloud, HostConfig, NicConfig, PortName } from "../../config";
import {
  type Disk,
  type Facts,
  type HostFacts,
  isReached,
  type Link,
  type Ping,
  type Unreached,
} from "./facts";
import { RSA_FIX, RSA_FOUND, rsaKeys } from "../host-keys";
import { judgeHardware } from "./hardware";
import { judgeWatchdog } from "./watchdog";
import { judgeProcessors } from "./processors";
import { judgeSize } from "./size";
import { judgeOperators, judgeProviders } from "./providers";
import { reserved } from "../../openstack/nova-compute/reserve";
import { packagesNeeded } from "./packages";
import { cephDevices } from "../../config/hosts";
import { DEBIANS_RELEASE } from "../../config/release";
import { release } from "../../operations/release/release";

/** What is wrong with the hosts, all of it at once. Pure: facts in, findings out. */

export interface Finding {
  /** Undefined where it is about the cloud as a whole. */
  readonly host?: string;
  readonly check: string;
  /** With an error the cloud would not come up, or not be what was asked for. A warning is worth a look. */
  readonly level: "error" | "warning";
  /** The option that is at fault, or that describes what is. */
  readonly key: string;
  readonly found: string;
  readonly fix: string;
}

/** How a person finds an option: in the stack's file, or in the file that it names. */
export type KeyOf = (path: string) => string;

/** Debian 13 has OpenStack 2025.1. */
const DEBIAN = "13";
const ARCHITECTURES = ["amd64", "arm64"];
/** Seconds. A connection's own delay is in the figure; Ceph and tokens want far less, which a time service gives. */
const CLOCK_TOLERANCE = 5;
/** MiB for packages, logs and a small database. */
const LEAST_FREE_MIB = 4096;
/** GiB; Ceph's metadata alone takes some. */
export const LEAST_DISK_GIB = 10;
const GIB = 2 ** 30;

/** Notes a finding of a check. An option that begins with a dot is one of the host that the check looks at. */
type At = (check: string, option: string) => Note;
/** For one host, or for the cloud as a whole. */
type AtHost = (host?: string) => At;
type Note = (found: string, fix: string, level?: Finding["level"]) => void;

/** A host of the configuration that could be asked. */
export interface Known {
  readonly host: HostConfig;
  readonly facts: HostFacts;
  /** It is part of this cloud already: what is ours on it is no mistake. */
  readonly deployed: boolean;
  readonly at: At;
}

/**
 * @param keyOf From a path as in the schema (`hosts[NAME].bmc`, `networks.tunnel.mtu`) to what a person reads.
 * @param deployed Hosts that are part of the cloud already: one that is down does not stop a change of the others.
 */
export function judge(
  cloud: Cloud,
  facts: Facts,
  keyOf: KeyOf,
  deployed: readonly string[] = [],
): Finding[] {
  const findings: Finding[] = [];
  const silent = deployed.filter((name) => {
    const answer = facts.hosts[name];
    return answer && !isReached(answer) && ["down", "bastion"].includes(answer.problem);
  });
  const on: AtHost =
    (host = "") =>
    (check, option) => {
      const key = keyOf(option.replace(/^\./, `hosts[${host}].`));
      const usual = silent.includes(host) ? "warning" : "error";
      return (found, fix, level = usual) => {
        findings.push({ ...(host ? { host } : {}), check, level, key, found, fix });
      };
    };

  const known: Known[] = [];
  for (const host of cloud.hosts) {
    const at = on(host.name);
    const answer = facts.hosts[host.name];
    if (isReached(answer)) {
      const deployed = answer.clouds.includes(cloud.stack);
      known.push({ host, facts: answer, deployed, at });
    } else if (answer) {
      judgeUnreached(cloud, host, answer, at);
    }
  }
  judgeWay(cloud, facts, on());
  for (const { host, option } of rsaKeys(cloud))
    on(host)("ssh", option)(RSA_FOUND, RSA_FIX, "error");
  for (const each of known) {
    judgeSystem(cloud, each);
    judgeStorage(cloud, each);
    judgePorts(cloud, each, keyOf);
    judgeProviders(cloud, each);
    judgeOperators(cloud, each);
    judgeListeners(cloud, each);
    judgeLeftovers(cloud, each);
    judgeSource(cloud, each);
    judgeHardware(cloud, each.host, each.facts, each.at);
    judgeWatchdog(each.facts, each.at("watchdog", "fencing.method"));
  }
  judgeIdentity(known);
  judgeClocks(known);
  findings.push(...judgeProcessors(cloud, facts, keyOf), ...judgeSize(cloud, known, keyOf));
  judgeAddresses(cloud, known);
  judgePaths(cloud, known, on);
  judgeBmcs(cloud, facts, known, on);
  return findings;
}

/** If no host answers, the network to them is the likely cause. */
function judgeWay(cloud: Cloud, { hosts }: Facts, at: At): void {
  const silent = cloud.hosts.filter(({ name }) => {
    const answer = hosts[name];
    return answer !== undefined && !isReached(answer) && answer.problem === "down";
  });
  if (silent.length < 2 || silent.length < cloud.hosts.length) return;
  const { bastion } = cloud.inventory;
  const subnet = cloud.networks.management.cidr;
  at("ssh", "inventory.ssh.bastion")(
    `none of the ${silent.length} hosts answers ${bastion ? `behind ${bastion.address}` : "this machine"}`,
    `check that ${bastion ? "it" : "this machine"} has a route to ${subnet}${bastion ? "" : ", or set a bastion"}`,
  );
}

// ---- One host by itself -----------------------------------------------------------------------------------------

function judgeUnreached(
  cloud: Cloud,
  host: HostConfig,
  { problem, detail, offered }: Unreached,
  at: At,
): void {
  const { address, port, user } = host.ssh;
  const where = port === 22 ? address : `${address}:${port}`;
  const other = cloud.hosts.find(
    (each) => each !== host && each.ssh.hostKey && fingerprint(each.ssh.hostKey) === offered,
  );
  const problems: Record<Unreached["problem"], [option: string, found: string, fix: string]> = {
    down: [
      ".ssh.address",
      `nothing answers at ${where}: ${detail}`,
      "switch the host on, or correct its address",
    ],
    "host-key": [
      ".ssh.hostKey",
      other
        ? `${where} answers with the host key of ${other.name}`
        : `${where} has another host key${offered ? `, ${offered}` : ""}`,
      other
        ? `swap the addresses of ${host.name} and ${other.name}`
        : "if the host was reinstalled, set the new key, as its console shows it. If not, find out which host answers there",
    ],
    login: [
      ".ssh.user",
      `${user} can't log in at ${where}: ${detail}`,
      `add the key of \`./cloud precheck --public-key\` to ${user === "root" ? "/root" : `/home/${user}`}/.ssh/authorized_keys, or set sshPrivateKey`,
    ],
    sudo: [
      ".ssh.user",
      `${user} can't become root with sudo: ${detail}`,
      `allow it: ${detail.endsWith("not found") ? "apt-get install sudo && " : ""}${sudoFix(user)}`,
    ],
    bastion: [
      ".ssh.address",
      `the bastion can't reach ${where}: ${detail}`,
      "check inventory.ssh.bastion and the host's address",
    ],
    other: [".ssh", `no answer from ${where}: ${detail}`, `try it: ssh ${user}@${address}`],
  };
  const [option, found, fix] = problems[problem];
  at("ssh", option)(found, fix);
}

const sudoFix = (user: string): string =>
  `echo '${user} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/${user}`;

/** As OpenSSH shows a host key. */
export function fingerprint(hostKey: string): string {
  const blob = Buffer.from(hostKey.split(" ")[1] ?? "", "base64");
  return `SHA256:${createHash("sha256").update(blob).digest("base64").replace(/=+$/, "")}`;
}

function judgeSystem(cloud: Cloud, { host, facts, at }: Known): void {
  const { os } = facts;
  if (!facts.root) {
    at("ssh", ".ssh.user")(
      `sudo doesn't make ${host.ssh.user} root`,
      `allow it: ${sudoFix(host.ssh.user)}`,
    );
  }
  if (os.id !== "debian" || os.version !== DEBIAN) {
    at("os", ".ssh.address")(
      `it runs ${os.name || "something unknown"}`,
      `install Debian ${DEBIAN} on it`,
    );
  }
  if (!ARCHITECTURES.includes(facts.architecture)) {
    at("os", ".ssh.address")(
      `its packages are for ${facts.architecture}`,
      `use a host with ${ARCHITECTURES.join(" or ")}`,
    );
  } else if (facts.architecture !== "amd64" && servicesOf(cloud, host).includes(release)) {
    at("os", ".ssh.address")(
      `its packages are for ${facts.architecture}, and OpenStack ${cloud.release} is built for amd64`,
      `use a host with amd64, or set release to ${DEBIANS_RELEASE}`,
    );
  }
  const least = leastMemoryMiB(cloud, host);
  if (facts.memoryMiB < least) {
    at("memory", ".roles")(
      `it has ${facts.memoryMiB} MiB, but needs ${least} for ${host.roles.join(", ")}`,
      "add memory, or give the host fewer roles",
    );
  } else if (host.roles.includes("compute")) {
    const { cpus, memoryMiB } = reserved(cloud, host, servicesIn(cloud));
    if (facts.memoryMiB <= memoryMiB)
      at("memory", ".roles")(
        `it has ${facts.memoryMiB} MiB, and keeps ${memoryMiB} for itself: none are left for servers`,
        "add memory, give the host fewer roles, or lower nova.reservedHostMemoryMiB",
      );
    if (facts.processors && facts.processors <= cpus)
      at("cpu", "nova.reservedHostCpus")(
        `it has ${facts.processors} processors, and keeps ${cpus} for itself: none are left for servers`,
        `set it to ${facts.processors - 1} or less`,
      );
  }
  if (host.roles.includes("compute") && cloud.nova.virtType === "kvm") {
    if (!facts.virtualisation) {
      at("cpu", "nova.virtType")(
        "its processor has neither vmx nor svm, which KVM needs",
        "switch virtualisation on in the firmware, or set nova.virtType to qemu",
      );
    } else if (!facts.kvm) {
      at("cpu", "nova.virtType")(
        "/dev/kvm is missing, although the processor supports it",
        "switch virtualisation on in the firmware and load kvm_intel or kvm_amd, or set nova.virtType to qemu",
      );
    }
  }
  const switches = host.roles.some((role) => role === "compute" || role === "network");
  if (switches && hasCompute(cloud) && cloud.neutron.datapath === "kernel" && !facts.openvswitch) {
    at("kernel", "neutron.datapath")(
      "its kernel has no module openvswitch",
      "use Debian's own kernel, or set neutron.datapath to userspace",
    );
  }
}

function judgeStorage(cloud: Cloud, { host, facts, deployed, at }: Known): void {
  const file = host.roles.includes("storage") && hasCompute(cloud) && host.disks.length === 0;
  if (!deployed && facts.freeMiB < LEAST_FREE_MIB) {
    at("disk", ".roles")(`${facts.freeMiB} MiB are free on /`, `free ${LEAST_FREE_MIB} MiB`);
  } else if (!deployed && file && facts.freeMiB < cloud.ceph.osdFileGiB * 1024) {
    at("disk", ".disks")(
      `${facts.freeMiB} MiB are free on /, and the OSD's file may grow to ${cloud.ceph.osdFileGiB} GiB`,
      "set disks, or a smaller ceph.osdFileGiB",
      "warning",
    );
  }
  const seen = new Map<string, string>();
  const { disks, osds = [] } = host;
  cephDevices(host).forEach((path, i) => {
    const osd = osds.findIndex(({ database, disk }) => path === disk || path === database);
    const add = at("disk", osd < 0 ? `.disks[${i}]` : `.osds[${osd}]`);
    const disk = facts.disks.find((each) => each.path === path);
    if (disk?.device === undefined) {
      add(`there is no disk ${path}`, "choose one from `ls -l /dev/disk/by-id`");
      return;
    }
    const twin = seen.get(disk.device);
    seen.set(disk.device, path);
    if (twin !== undefined) {
      add(`${path} and ${twin} are one disk, ${disk.device}`, "list each disk once");
    }
    // The step refuses one that its key does not open.
    if (cloud.ceph.encrypt && disk.content.includes("crypto_LUKS")) return;
    if (i < disks.length) judgeDisk(disk, uuidFor(cloud, "ceph"), deployed, add);
    else if (disk.content.some((each) => each !== "ceph_bluestore"))
      add(`${path} is not empty: ${disk.content.join(", ")}`, "choose another");
  });
}

function judgeDisk(disk: Disk, fsid: string, deployed: boolean, add: Note): void {
  const { path, device, type, bytes = 0, content, cluster } = disk;
  if (type !== undefined && type !== "disk") {
    add(`${path} is ${device ?? ""}, a ${type}, not a whole disk`, "choose a whole disk");
  }
  if (bytes < LEAST_DISK_GIB * GIB) {
    add(`${path} has ${(bytes / GIB).toFixed(1)} GiB`, `use one of ${LEAST_DISK_GIB} GiB or more`);
  }
  if (content.includes("ceph_bluestore")) {
    // An interrupted update leaves a label without a cluster.
    if (cluster === undefined ? !deployed : cluster !== fsid)
      add(
        `${path} has an OSD of ${cluster ? `the Ceph cluster ${cluster}` : "an unknown Ceph cluster"}, and this cloud's is ${fsid}`,
        "choose another disk, or the stack that this one belongs to",
      );
  } else if (content.length > 0) {
    add(
      `${path} is not empty: ${content.join(", ")}`,
      `choose another. If nobody needs its data: wipefs --all ${path}`,
    );
  }
}

// ---- Network interfaces -----------------------------------------------------------------------------------------

function judgePorts(cloud: Cloud, known: Known, keyOf: KeyOf): void {
  const { host, facts, at } = known;
  for (const port of portsNeeded(cloud, host.roles)) {
    const nic = host.ports[port];
    if (nic === undefined) continue;
    const link = facts.links.find(({ name }) => name === nic.name);
    const option = `.nics.${port}`;
    const add = at("nic", option);
    if (link === undefined) {
      add(
        `there is no interface ${nic.name}${nic.mac ? whereIs(facts, nic.mac) : ""}`,
        "set the name that `ip link` shows there",
      );
      continue;
    }
    judgeLink(known, port, nic, link);
    const network = port === "provider" ? "external" : port;
    const { mtu, vlan } = cloud.networks[network];
    if (link.mtu < mtu) {
      at("mtu", option)(
        `${nic.name} has MTU ${link.mtu}, and ${keyOf(`networks.${network}.mtu`)} is ${mtu}`,
        `ip link set ${nic.name} mtu ${mtu}, and make it permanent. Or set a smaller mtu`,
      );
    }
    if (vlan !== undefined && link.vlan !== undefined && link.vlan !== vlan) {
      add(
        `${nic.name} is VLAN ${link.vlan}, and the network is VLAN ${vlan}`,
        "choose the interface of that VLAN",
      );
    }
  }
}

function whereIs(facts: HostFacts, mac: string): string {
  const link = facts.links.find((each) => each.mac === mac || each.permanentMac === mac);
  return link ? `; ${mac} is ${link.name}` : "";
}

function judgeLink(
  { host, facts, deployed, at }: Known,
  port: PortName,
  nic: NicConfig,
  link: Link,
): void {
  const add = at("nic", `.nics.${port}`);
  if (!link.up || !link.carrier) {
    add(
      `${nic.name} is ${link.up ? "without a carrier" : "down"}`,
      link.up
        ? "check its cable and the switch's port"
        : `ip link set ${nic.name} up, and make it permanent`,
    );
  }
  const macs = [link.mac, link.permanentMac];
  if (nic.mac !== undefined && !macs.includes(nic.mac)) {
    at("nic", `.nics.${port}.mac`)(
      `${nic.name} has the MAC address ${link.mac}, not ${nic.mac}${whereIs(facts, nic.mac)}`,
      "correct the MAC address, or check which host this is",
    );
  }
  judgeBond(facts, nic, link, at("nic", `.nics.${port}.bond`));
  const own = facts.addresses.filter(({ nic: name }) => name === nic.name);
  if (port === "provider") return;
  const wanted = host.addresses[port];
  const holder = facts.addresses.find(({ address }) => address === wanted);
  // Where packets are switched in userspace the tunnels' address is on a bridge that holds the port.
  if (holder === undefined) {
    add(
      `${nic.name} has ${own.length ? own.map(({ address }) => address).join(", ") : "no address"}, expected ${wanted}`,
      `set ${wanted} on the host, or its own address as hosts[].addresses.${port}`,
    );
  } else if (holder.nic !== nic.name && !deployed) {
    add(
      `${wanted} is on ${holder.nic}, not on ${nic.name}`,
      `choose ${holder.nic}, or move the address`,
    );
  }
}

function judgeBond(facts: HostFacts, { name, bond }: NicConfig, link: Link, add: Note): void {
  const lower = (each: Link | undefined): string | undefined => {
    if (each?.parent)
      return lower(facts.links.find((other) => other.name === each.parent)) ?? each.parent;
    return each?.kind === "bridge"
      ? lower(
          facts.links.find((other) => other.master === each.name && !other.name.startsWith("osb-")),
        )
      : each?.name;
  };
  const master = lower(link) ?? name;
  for (const member of bond ?? []) {
    const port = facts.links.find((each) => each.name === member);
    if (port === undefined) {
      add(`there is no interface ${member}`, "set the names that `ip link` shows there");
    } else if (port.master !== master) {
      add(
        `${member} is in ${port.master ?? "no bond"}, expected ${master}`,
        "add it to the bond, or remove it here",
      );
    } else if (!port.carrier) {
      add(
        `${member} has no carrier, so ${master} is not redundant`,
        "check its cable and the switch's port",
      );
    }
  }
}

// ---- What is there already --------------------------------------------------------------------------------------

function judgeListeners(cloud: Cloud, { host, facts, deployed, at }: Known): void {
  // Of a host that is part of this cloud, they are its own.
  if (deployed) return;
  for (const entry of servicesOf(cloud, host).filter(({ name }) => name !== "base")) {
    for (const { port, protocol, purpose } of openPorts(cloud, entry.ports)) {
      const taken = facts.listeners.find(
        (each) => each.port === port && each.protocol === protocol && !isLoopback(each.address),
      );
      if (taken) {
        at("port", ".roles")(
          `${taken.process} listens on ${protocol} port ${port}, which ${entry.name} needs (${purpose})`,
          `stop and disable ${taken.process} there`,
        );
      }
    }
  }
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "[::1]";
}

function judgeLeftovers(cloud: Cloud, { facts, deployed, at }: Known): void {
  const add = at("leftovers", ".name");
  const wipe = "reinstall the host, or remove what is there";
  const others = facts.clouds.filter((name) => name !== cloud.stack);
  if (others.length > 0) {
    add(`it is part of the cloud ${others.join(", ")}`, `remove it from that cloud, and ${wipe}`);
  }
  if (
    facts.corosync !== undefined &&
    facts.corosync !== cloud.stack &&
    facts.corosync !== "debian"
  ) {
    add(`Corosync on it is part of the cluster ${facts.corosync}`, wipe);
  }
  if (deployed) return;
  // An existing cluster may run on the cloud's hosts.
  const isGuest = cloud.ceph.external !== undefined;
  if (facts.ceph !== undefined && !isGuest) {
    add(`it is part of the Ceph cluster ${facts.ceph}`, wipe);
  }
  for (const { what, path } of facts.leftovers) {
    if (what === "ceph" && isGuest) continue;
    add(`data of ${what} is in ${path}`, wipe);
  }
}

function judgeSource(cloud: Cloud, { host, facts, at }: Known): void {
  if (facts.unresolved.length > 0) {
    at("names", ".name")(
      `it can't resolve ${facts.unresolved.join(", ")}`,
      "set a name server that knows it",
    );
  } else if (facts.sourceErrors.length > 0) {
    at("packages", ".name")(
      `apt can't reach its package source: ${facts.sourceErrors[0]!}`,
      "correct /etc/apt/sources.list.d, or apt's proxy",
    );
  }
  const names = packagesNeeded(cloud, host).filter((name) => !facts.packages.includes(name));
  if (names.length > 0) {
    const shown = names.slice(0, 3).join(", ");
    at("packages", ".name")(
      `its package sources lack ${shown}${names.length > 3 ? ` and ${names.length - 3} more` : ""}`,
      `apt-get update; Debian ${DEBIAN}'s main has them all`,
    );
  }
}

// ---- All hosts together -----------------------------------------------------------------------------------------

/** Two entries that lead to one machine, and machines that are each other. */
function judgeIdentity(known: readonly Known[]): void {
  known.forEach(({ host, facts, deployed, at }, i) => {
    const twin = known.slice(0, i).find((each) => each.facts.machineId === facts.machineId);
    if (twin && facts.machineId !== "") {
      at("identity", ".ssh.address")(
        `it has the machine-id of ${twin.host.name}: they are one host, or one is a copy`,
        "correct its address. If it is a copy: rm /etc/machine-id && systemd-machine-id-setup",
      );
    }
    const named = known.find((each) => each.host.name === facts.hostname && each.host !== host);
    if (named) {
      at("identity", ".ssh.address")(
        `its host name is ${facts.hostname}, which is another host`,
        `swap the addresses of ${host.name} and ${named.host.name}, or rename it: hostnamectl hostname ${host.name}`,
      );
    } else if (deployed && facts.hostname !== host.name) {
      at("identity", ".name")(
        `it was part of this cloud as ${facts.hostname}`,
        "use that name, or reinstall the host",
      );
    }
    for (const [port, { mac }] of Object.entries(host.ports)) {
      const owner = known.find(
        (each) =>
          each.host !== host &&
          mac !== undefined &&
          each.facts.links.some((link) => link.mac === mac),
      );
      if (owner) {
        at("identity", `.nics.${port}.mac`)(
          `${mac!} is an interface of ${owner.host.name}`,
          `swap ${host.name} and ${owner.host.name}, or correct the MAC address`,
        );
      }
    }
  });
}

function judgeClocks(known: readonly Known[]): void {
  const sorted = known.map(({ facts }) => facts.clockAhead).sort((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
  for (const { facts, at } of known) {
    const off = facts.clockAhead - median;
    if (Math.abs(off) > CLOCK_TOLERANCE) {
      at("clock", ".name")(
        `its clock is ${Math.round(Math.abs(off))} s ${off > 0 ? "ahead" : "behind"}`,
        "apt-get install chrony",
      );
    } else if (facts.synchronised === false) {
      at("clock", ".name")("no time service sets its clock", "apt-get install chrony", "warning");
    }
  }
}

function judgeAddresses(cloud: Cloud, known: readonly Known[]): void {
  const holders = new Map<string, Known>();
  for (const each of known) {
    for (const { address } of each.facts.addresses) {
      if (isLoopback(address) || Object.values(cloud.vips).includes(address)) continue;
      const first = holders.get(address);
      if (first && first !== each && first.facts.machineId !== each.facts.machineId) {
        each.at("address", ".addresses")(
          `it has the address ${address}, and so has ${first.host.name}`,
          "remove it from one of them",
        );
      }
      holders.set(address, first ?? each);
    }
  }
  // An address that a machine outside the cloud also has.
  for (const network of ownNetworks(cloud)) {
    for (const each of known) {
      const wanted = each.host.addresses[network];
      if (!each.facts.addresses.some(({ address }) => address === wanted)) continue;
      // A host may answer for an address by any of its interfaces.
      const macs = each.facts.links.map(({ mac }) => mac);
      const stranger = known
        .filter((other) => other !== each)
        .flatMap((other) => other.facts.pings)
        .find((ping) => ping.to === wanted && ping.small && ping.mac && !macs.includes(ping.mac));
      if (stranger && !holdersDiffer(known, stranger, each)) {
        each.at("address", `.addresses.${network}`)(
          `${wanted} also belongs to ${stranger.mac!}, which is no interface of this host`,
          "find that device, and change one of the addresses",
        );
      }
    }
  }
  judgeVips(cloud, known);
}

/** Whether the other machine is a host of this cloud, which is reported already. */
function holdersDiffer(known: readonly Known[], { to, mac }: Ping, self: Known): boolean {
  return known.some(
    (each) =>
      each !== self &&
      each.facts.addresses.some(({ address }) => address === to) &&
      each.facts.links.some((link) => link.mac === mac),
  );
}

function judgeVips(cloud: Cloud, known: readonly Known[]): void {
  if (known.some(({ deployed }) => deployed)) return;
  for (const vip of ["internal", "public"] as const) {
    if (vip === "public" && hasOneVip(cloud)) return;
    const address = cloud.vips[vip];
    const asker = known.find(({ facts }) =>
      facts.pings.some((ping) => ping.network === "vip" && ping.to === address && ping.small),
    );
    asker?.at("address", `vips.${vip}`)(`${address} is in use already`, "choose a free address");
  }
}

/** Every pair of hosts on every network: packets of the network's own size, in both directions. */
function judgePaths(cloud: Cloud, known: readonly Known[], on: AtHost): void {
  for (const network of ownNetworks(cloud)) {
    const present = known.filter(
      ({ host, facts }) =>
        portsNeeded(cloud, host.roles).includes(network) &&
        facts.addresses.some(({ address }) => address === host.addresses[network]),
    );
    const result = (from: Known, to: Known): Ping | undefined =>
      from.facts.pings.find(
        (ping) => ping.network === network && ping.to === to.host.addresses[network],
      );
    const pairs = present.flatMap((a, i) =>
      present.slice(i + 1).map((b): readonly [Known, Known] => [a, b]),
    );
    const failed = (test: (ping: Ping) => boolean): (readonly [Known, Known])[] =>
      pairs.filter(([a, b]) => [result(a, b), result(b, a)].some((ping) => ping && test(ping)));
    const { cidr, mtu } = cloud.networks[network];
    grouped(failed((ping) => !ping.small)).forEach(({ host, peers }) => {
      on(host)("network", `networks.${network}.cidr`)(
        `${host} and ${peers.join(", ")} can't reach each other on the ${network} network ${cidr}`,
        "check the VLAN on the switch's ports, and firewalls",
      );
    });
    grouped(failed((ping) => ping.small && !ping.full)).forEach(({ host, peers }) => {
      on(host)("mtu", `networks.${network}.mtu`)(
        `packets of ${mtu} bytes are lost between ${host} and ${peers.join(", ")} on the ${network} network, small ones are not`,
        `raise the MTU of the switches between them, or set a smaller mtu`,
      );
    });
  }
}

/** The host that most pairs have in common is named once, with its peers. */
function grouped(pairs: readonly (readonly [Known, Known])[]): { host: string; peers: string[] }[] {
  const groups: { host: string; peers: string[] }[] = [];
  let left = pairs.map(([a, b]) => [a.host.name, b.host.name]);
  while (left.length > 0) {
    const count = (name: string): number => left.filter((pair) => pair.includes(name)).length;
    const [host] = [...new Set(left.flat())].sort((a, b) => count(b) - count(a));
    groups.push({
      host: host!,
      peers: left.filter((pair) => pair.includes(host!)).map(([a, b]) => (a === host ? b! : a!)),
    });
    left = left.filter((pair) => !pair.includes(host!));
  }
  return groups;
}

// ---- BMCs -------------------------------------------------------------------------------------

function judgeBmcs(cloud: Cloud, facts: Facts, known: readonly Known[], on: AtHost): void {
  // Containers, and some virtual machines, all show their machine's: that names nobody.
  const identities = new Map(known.map(({ host, facts: { dmi } }) => [host.name, marks(dmi)]));
  const own = (name: string): string[] =>
    (identities.get(name) ?? []).filter(
      (mark) => [...identities.values()].filter((each) => each.includes(mark)).length === 1,
    );
  const guids = new Map<string, string>();
  const unproven: string[] = [];
  if (
    known.length > 0 &&
    cloud.hosts.some(({ bmc }) => bmc) &&
    Object.keys(facts.bmcs).length === 0
  ) {
    on()("bmc", "hosts")(
      "the BMCs were not checked, because ipmitool (for Redfish: python3) is missing here and on the hosts",
      "install it here; behind a bastion, on a controller",
      "warning",
    );
  }
  // One broken BMC must not stop a change. If several fail, the account or password is probably wrong.
  const failed = Object.values(facts.bmcs).filter(({ problem }) => problem !== undefined);
  const isDeployed = (name: string): boolean =>
    known.some(({ host, deployed }) => deployed && host.name === name);
  for (const { name, bmc } of cloud.hosts) {
    const answer = facts.bmcs[name];
    if (!bmc || !answer) continue;
    const at = on(name);
    const add = at("bmc", ".bmc.address");
    if (answer.untrusted) {
      at("bmc", ".bmc.fingerprint")(
        `${bmc.address} shows the certificate ${answer.untrusted}, which is not pinned, so it got no password`,
        `if it is that of the BMC, run ./cloud host trust ${name}`,
        !bmc.fingerprint && isDeployed(name) ? "warning" : undefined,
      );
      continue;
    }
    // `invalid authentication algorithm`, `no matching cipher suite`: ipmitool's words for what a controller answers.
    if (/invalid \w+ algorithm|cipher suite/.test(answer.problem ?? "")) {
      at("bmc", ".bmc.cipher")(
        `${bmc.address} refuses IPMI cipher suite ${bmc.cipher}`,
        `set bmc.cipher: ${bmc.cipher === 17 ? 3 : 17} for this host, or in inventory.bmc for all`,
      );
      continue;
    }
    if (answer.problem !== undefined) {
      add(
        `no session with ${bmc.user} at ${bmc.address}:${bmc.port}: ${answer.problem}`,
        `check address, account and password (secrets.${bmcSecret(name, bmc)}), and that the BMC allows ${bmc.protocol === "ipmi" ? "IPMI over LAN" : "Redfish"}`,
        failed.length === 1 && isDeployed(name) ? "warning" : undefined,
      );
      continue;
    }
    const told = [...(answer.guid ? guidForms(answer.guid) : []), ...answer.serials.map(plain)];
    const machine = cloud.hosts.find(
      (each) => each.name !== name && own(each.name).some((mark) => told.includes(mark)),
    );
    const twin = answer.guid === undefined ? undefined : guids.get(answer.guid);
    if (answer.guid !== undefined) guids.set(answer.guid, twin ?? name);
    const isUp = known.some(({ host }) => host.name === name);
    if (machine) {
      add(
        `${bmc.address} is the BMC of ${machine.name}`,
        `set the address of its own BMC, or fencing ${name} would kill ${machine.name}`,
      );
    } else if (twin !== undefined) {
      add(`${bmc.address} is the BMC of ${twin}, too`, "set the address of its own BMC");
    } else if (isUp && answer.powerOn === false) {
      add(
        `${bmc.address} reports power off, but ${name} runs: it is the BMC of another host`,
        "set the address of its own BMC",
      );
    } else if (isUp && !own(name).some((mark) => told.includes(mark))) {
      unproven.push(name);
    }
  }
  if (unproven.length > 0) {
    on()("bmc", "hosts")(
      `the BMCs of ${unproven.join(", ")} may belong to other hosts: they report other serial numbers, or none`,
      "fence each host once before anything runs on it (docs/production.md)",
      "warning",
    );
  }
}

/** What a machine says of itself in SMBIOS, in a form to compare. */
function marks(dmi: Readonly<Record<string, string>>): string[] {
  const { product_uuid: uuid, ...serials } = dmi;
  return [
    ...(uuid ? [uuid.toLowerCase().replaceAll("-", "")] : []),
    ...Object.values(serials).map(plain),
  ].filter((mark) => !isPlaceholder(mark));
}

function plain(serial: string): string {
  return serial.trim().toLowerCase();
}

/** What makers leave where nothing was written. */
export function isPlaceholder(mark: string): boolean {
  return (
    mark.length < 4 ||
    /^(.)\1*$/.test(mark) ||
    /filled|default|none|not spec|to be|n\/a|123456789/.test(mark)
  );
}

/** SMBIOS has the first three fields in the other order of bytes than RFC 4122; controllers write either, or all turned around. */
export function guidForms(guid: string): string[] {
  const hex = guid.replaceAll("-", "").toLowerCase();
  const bytes = hex.match(/../g) ?? [];
  const turned = (from: number, to: number): string => bytes.slice(from, to).reverse().join("");
  return [hex, turned(0, 4) + turned(4, 6) + turned(6, 8) + bytes.slice(8).join(""), turned(0, 16)];
}
