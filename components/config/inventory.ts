import type { PortName } from "./cloud";
import { readAddress, type Candidate, type PlacedHost, type Report } from "./rules";
import { networkNames, portNames } from "./schema";
import { DNS_NAME } from "./primitives";
import { hasOneController } from "./availability";
import { EXTERNAL, ownNetworks, physicalNetworksOn, portsNeeded, type Shape } from "./layout";

/** The rules for existing servers. */

/** Host options that say what is there already. */
const OF_MACHINES = [
  "ssh",
  "bmc",
  "nics",
  "interfaces",
  "install",
  "providerPorts",
  "disks",
  "osds",
] as const;

export function checkInventory(candidate: Candidate, report: Report, warn: Report): void {
  const { settings, hosts } = candidate;
  if (settings.backend === undefined) {
    return;
  }
  if (settings.backend !== "inventory") {
    refuseMachines(candidate, settings.backend, report);
    return;
  }

  const told = new Set<string>();
  for (const port of portNames) reportLacking(port, candidate, report);
  const needsBmc = !hasOneController(candidate) && settings.fencing?.method === "power";
  for (const host of hosts) {
    checkReach(host, needsBmc, report);
    if (host.bmc?.fingerprint && (host.bmc.protocol ?? settings.inventory?.bmc.protocol) === "ipmi")
      report(
        `hosts[${host.index}].bmc.fingerprint`,
        "IPMI has no certificate",
        "remove it, or set bmc.protocol to redfish",
      );
    checkPorts(host, candidate, told, report);
    checkDisks(host, report);
  }
  checkDomains(candidate, report);
  checkDoubles(candidate, report);
  warnOfNames(candidate, warn);
}

function warnOfNames({ hosts }: Candidate, warn: Report): void {
  const [named, ...more] = hosts.filter(({ bmc }) => bmc && isName(bmc.address));
  if (named) {
    warn(
      `hosts[${named.index}].bmc.address`,
      `${named.bmc!.address} is a name${more.length > 0 ? ` (like ${more.length} more)` : ""}, so fencing needs DNS on the controllers`,
      "use a name server outside of this cloud, or write the BMC's address",
    );
  }
  for (const { index, roles, ssh } of hosts) {
    if (!roles.includes("controller") || !isName(ssh?.address ?? "")) continue;
    warn(
      `hosts[${index}].ssh.address`,
      "a name can lead to any interface, so the firewall leaves SSH open on the external network",
      "remove it if the name stands for the management address",
    );
  }
}

/** What begins like an address, such as 10.20.9.l1, is a mistyped one. */
function isName(text: string): boolean {
  return DNS_NAME.test(text) && !/^\d+(?:\.\d|$)|\.\d+$/.test(text);
}

/** Who names no failure domain is one of its own, which is not so if it stands in a rack with others that name theirs. */
function checkDomains({ hosts }: Candidate, report: Report): void {
  const named = hosts.filter(({ failureDomain }) => failureDomain !== undefined);
  if (named.length === 0) return;
  for (const { index, name, failureDomain } of hosts) {
    if (failureDomain === undefined)
      report(
        `hosts[${index}].failureDomain`,
        `${name} has none, and ${named.length} of ${hosts.length} hosts have one`,
        "set its rack, too, or remove the option from all hosts",
      );
  }
}

function refuseMachines({ settings, hosts }: Candidate, backend: string, report: Report): void {
  if (settings.sshPrivateKey !== undefined) {
    report("sshPrivateKey", `backend ${backend} creates its own key`, "remove it");
  }
  for (const host of hosts) {
    for (const option of OF_MACHINES) {
      if (host[option] !== undefined) {
        report(
          `hosts[${host.index}].${option}`,
          `it is for existing servers, and backend ${backend} creates its hosts`,
          "remove it, or use backend inventory",
        );
      }
    }
  }
}

function checkReach(
  { index, install, ssh, bmc, roles }: PlacedHost,
  needsBmc: boolean,
  report: Report,
): void {
  if (ssh?.hostKey === undefined && !install) {
    report(
      `hosts[${index}].ssh.hostKey`,
      "is missing, so the host can't be identified",
      "add what `ssh-keyscan -t ed25519 HOST` shows, and compare it with the host's console",
    );
  }
  if (ssh?.address !== undefined && !isName(ssh.address)) {
    readAddress(`hosts[${index}].ssh.address`, ssh.address, report);
  }
  if (needsBmc && bmc === undefined && roles.includes("controller")) {
    report(
      `hosts[${index}].bmc`,
      "is missing, so the other controllers can't fence this one",
      "add its BMC, such as { address: 10.77.9.11 }, or set fencing.method to sbd",
    );
  }
  if (bmc !== undefined && !isName(bmc.address)) {
    readAddress(`hosts[${index}].bmc.address`, bmc.address, report);
  }
}

/** A port that several hosts need and none has is one mistake, in the place that is for all. */
function reportLacking(
  port: PortName,
  { settings: { inventory }, hosts, shape }: Candidate,
  report: Report,
): void {
  if (!inventory || !shape || inventory.nics[port] !== undefined) return;
  const lacking = hosts.filter(
    ({ roles, nics }) => nics?.[port] === undefined && portsNeeded(shape, roles).includes(port),
  );
  const [first, ...others] = lacking;
  if (!first) return;
  const use =
    port === "provider"
      ? "a port on the external network for servers (VMs)"
      : `the ${port} network`;
  if (others.length === 0) {
    const { index, roles } = first;
    report(
      `hosts[${index}].nics.${port}`,
      `is missing, and ${roles.join(" and ")} ${roles.length === 1 ? "needs" : "need"} ${use}`,
      "set the interface here, or in inventory.nics for all hosts",
    );
  } else {
    report(
      `inventory.nics.${port}`,
      `is missing, and ${lacking.map(({ name }) => name).join(", ")} need ${use}`,
      "set the interface here, or in nics of each host",
    );
  }
}

function checkPorts(
  host: PlacedHost,
  { settings: { inventory }, shape }: Candidate,
  told: Set<string>,
  report: Report,
): void {
  if (!inventory || !shape) {
    return;
  }
  const { index, nics } = host;
  const networks = ownNetworks(shape);
  const nameOf = (port: PortName): string | undefined =>
    (nics?.[port] ?? inventory.nics[port])?.name;
  networks.forEach((port, i) => {
    const first = networks.slice(0, i).find((other) => nameOf(other) === nameOf(port));
    if (nameOf(port) !== undefined && first) {
      const own = nics?.[port] !== undefined || nics?.[first] !== undefined;
      const at = own ? `hosts[${index}].nics.${port}` : `inventory.nics.${port}`;
      // What all hosts have from one place is a mistake there, and one.
      if (told.has(at)) return;
      told.add(at);
      report(
        at,
        `${nameOf(port)!} is already the interface of the ${first} network`,
        "give every network its own interface. VLANs of one port work",
      );
    }
  });
  for (const purpose of networkNames.filter((each) => !networks.includes(each))) {
    const at = `${nics?.[purpose] ? `hosts[${index}]` : "inventory"}.nics.${purpose}`;
    if (told.has(at) || [undefined, nameOf(shape.layout[purpose])].includes(nameOf(purpose)))
      continue;
    told.add(at);
    report(at, `there is no separate ${purpose} network`, `remove it, or set networks.${purpose}`);
  }
  checkProviderPorts(host, shape, nameOf("provider"), told, report);
}

/** A port may have the host's address, if it is a Linux bridge. Only the precheck sees that. */
function checkProviderPorts(
  { index, providerPorts = {}, retired = [], roles }: PlacedHost,
  shape: Shape,
  external: string | undefined,
  told: Set<string>,
  report: Report,
): void {
  const own = physicalNetworksOn(shape, [...roles, ...retired]);
  for (const name of Object.keys(providerPorts)) {
    if (name === EXTERNAL || !own.some((each) => each.name === name))
      report(
        `hosts[${index}].providerPorts.${name}`,
        `this host needs no port for a physical network ${name} here`,
        name === EXTERNAL ? "set nics.provider" : "remove it, or add it to physicalNetworks",
      );
  }
  const ports = own.map((each) =>
    each.name === EXTERNAL ? external : (providerPorts[each.name] ?? each.interface),
  );
  for (const [i, port] of ports.entries()) {
    if (port === "lo" && !told.has(port)) {
      told.add(port);
      report(
        "physicalNetworks",
        `${own[i]!.name} has the loopback device lo as its port, which leads nowhere`,
        "name a port, a bond or a Linux bridge",
      );
    }
    if (port === undefined || ports.indexOf(port) === i || told.has(port)) continue;
    told.add(port);
    report(
      "physicalNetworks",
      `${own[ports.indexOf(port)]!.name} and ${own[i]!.name} both have the interface ${port}`,
      "use one physical network: it can carry many provider networks",
    );
  }
}

function checkDisks({ index, name, roles, disks, osds = [] }: PlacedHost, report: Report): void {
  const path = `hosts[${index}].disks`;
  if (roles.includes("storage") && disks === undefined && osds.length === 0) {
    report(
      path,
      "is missing, and the host has the role storage",
      "list whole, empty disks, or set [] for a file of ceph.osdFileGiB",
    );
  } else if (!roles.includes("storage") && (disks?.length || osds.length)) {
    report(path, `${name} does not have the role storage`, "remove it, or add the role");
  }
  const all = [
    ...(disks ?? []).map((disk, i) => [`${path}[${i}]`, disk] as const),
    ...osds.flatMap((osd, i) =>
      (["disk", "database"] as const).map(
        (key) => [`hosts[${index}].osds[${i}].${key}`, osd[key]] as const,
      ),
    ),
  ];
  all.forEach(([at, disk], i) => {
    if (disk !== undefined && all.findIndex(([, each]) => each === disk) < i)
      report(at, `${disk} is listed twice`, "list each disk once");
  });
}

/** What no two hosts can have in common. */
function checkDoubles({ hosts, settings }: Candidate, report: Report): void {
  const owners = new Map<string, PlacedHost>();
  for (const host of hosts) {
    const { index, ssh, bmc, nics } = host;
    /** The host itself may have it twice: VLANs of one port share its MAC address. */
    const claim = (option: string, value: string | undefined, what: string): void => {
      if (value === undefined) return;
      const owner = owners.get(value) ?? host;
      owners.set(value, owner);
      if (owner !== host) {
        report(`hosts[${index}].${option}`, `${what} of ${owner.name}`, "set that of this host");
      }
    };
    if (ssh?.address !== undefined) {
      const server = `${ssh.address}:${ssh.port ?? settings.inventory?.ssh.port ?? 22}`;
      claim("ssh.address", server, `${server} is already the address`);
    }
    claim("ssh.hostKey", ssh?.hostKey, "it is also the host key");
    if (bmc !== undefined) {
      claim(
        "bmc.address",
        `bmc ${bmc.address}:${bmc.port ?? ""}`,
        `${bmc.address} is also the BMC`,
      );
    }
    for (const port of portNames) {
      const mac = nics?.[port]?.mac;
      claim(`nics.${port}.mac`, mac, `${mac ?? ""} is also an interface`);
    }
  }
}
