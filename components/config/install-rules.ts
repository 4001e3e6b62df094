import { mergedInterfaces } from "./install";
import { EXTERNAL, physicalNetworksOn, portsNeeded } from "./layout";
import { LinkError, linksOf } from "./links";
import { formatCidr, parseCidr } from "./network";
import { type Candidate, type PlacedHost, readAddress, type Report } from "./rules";
import { networkNames } from "./schema";
import { contains } from "./spans";

/** The rules for the options of install.ts. */
export function checkInstall(candidate: Candidate, report: Report): void {
  const { hosts, settings } = candidate;
  checkRoutes(candidate, report);
  if (settings.backend !== "inventory") return;
  for (const [i, each] of (settings.inventory?.nameservers ?? []).entries())
    readAddress(`inventory.nameservers[${i}]`, each, report);
  const reported = new Set<string>();
  for (const host of hosts) {
    checkSystemDisks(host, report);
    checkLinks(candidate, host, (path, ...rest) => {
      if (!reported.has(path)) report(path, ...rest);
      reported.add(path);
    });
    const serial = host.install?.serial.toLowerCase();
    const first = hosts.find(({ install }) => install?.serial.toLowerCase() === serial)!;
    if (serial && first !== host)
      report(
        `hosts[${host.index}].install.serial`,
        `it is also that of ${first.name}`,
        "set that of this server, or its UUID",
      );
  }
}

function checkRoutes({ settings: { backend, networks } }: Candidate, report: Report): void {
  for (const name of networkNames) {
    const { cidr = "", gateway, routes = [] } = networks?.[name] ?? {};
    const at = `networks.${name}.routes`;
    if (routes.length > 0 && backend && backend !== "inventory") {
      report(at, `backend ${backend} writes its hosts' routes itself`, "remove it");
      continue;
    }
    for (const [i, { to, via = gateway }] of routes.entries()) {
      const target = parseCidr(to);
      if (!target || formatCidr(target) !== to)
        report(
          `${at}[${i}].to`,
          `${JSON.stringify(to)} is not an IPv4 network`,
          `write one such as ${target ? formatCidr(target) : "10.30.0.0/16"}`,
        );
      if (via === undefined || !contains(cidr, via))
        report(
          `${at}[${i}].via`,
          `expected a router in ${cidr}, got ${via ?? "none"}`,
          "set the router's address on this network",
        );
    }
  }
}

function checkSystemDisks(
  { disks = [], index, install, osds = [] }: PlacedHost,
  report: Report,
): void {
  const ofCeph = [...disks, ...osds.flatMap(({ database = [], disk }) => [disk, database].flat())];
  for (const [i, disk] of (install?.disks ?? []).entries()) {
    const at = `hosts[${index}].install.disks[${i}]`;
    if (install!.disks.indexOf(disk) < i)
      report(at, `${disk} is listed twice`, "list each disk once");
    else if (ofCeph.some((each) => each.replace(/-part\d+$/, "") === disk))
      report(at, `${disk} is also a disk of Ceph`, "give Debian a disk of its own");
  }
}

/** Of a host that its operator has installed, the stack file need not say all. `host network` then reports what is missing. */
function checkLinks(
  { settings: { inventory }, shape }: Candidate,
  host: PlacedHost,
  report: Report,
): void {
  if (!inventory || !shape || !(host.install ?? host.interfaces)) return;
  const roles = [...host.roles, ...(host.retired ?? [])];
  const nics = { ...inventory.nics, ...host.nics };
  const used = [
    ...portsNeeded(shape, roles).flatMap((port) => nics[port] ?? []),
    ...physicalNetworksOn(shape, roles)
      .filter(({ name }) => name !== EXTERNAL)
      .flatMap((each) => host.providerPorts?.[each.name] ?? each.interface ?? [])
      .map((name) => ({ name })),
  ];
  try {
    linksOf(used, mergedInterfaces(inventory.interfaces, host.interfaces));
  } catch (error) {
    if (!(error instanceof LinkError)) throw error;
    const { fix, link, what } = error;
    const where = host.interfaces?.[link] ? `hosts[${host.index}]` : "inventory";
    report(`${where}.interfaces.${link}`, what, fix);
  }
}
