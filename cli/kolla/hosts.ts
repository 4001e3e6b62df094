import { isIP } from "node:net";
import { formatAddress, parseCidr } from "../../components/config/network";
import { DNS_NAME } from "../../components/config/primitives";
import { contains } from "../../components/config/spans";
import { some } from "../../components/util/text";
import { hostIds } from "../operations/discover/propose";
import type { Found } from "./settings";
import { type Site, withRole } from "./site";
import { hasOwnVips, vipOf } from "./vips";

/** The hosts, their roles, and how to reach them. */

/** Ansible has a former name for each. */
function loginSetting(
  { settings }: Site,
  host: string,
  what: "host" | "port" | "user",
): string | undefined {
  return [`ansible_${what}`, `ansible_ssh_${what}`].find((name) => settings.isSet(name, [host]));
}

function login(site: Site, host: string, what: "host" | "port" | "user"): string | undefined {
  const name = loginSetting(site, host, what);
  return name && site.settings.of(host, name);
}

/** Where Ansible logs in, if the inventory tells more than a name. */
export function sshAddress(site: Site, host: string): string | undefined {
  const address = login(site, host, "host") ?? (isIP(host) ? host : undefined);
  return /^(?:localhost$|127\.)/.test(address ?? "") ? undefined : address;
}

/** For `--discover`. */
export function sshTargets(site: Site): string[] {
  return site.hosts.map(({ name }) => {
    const unknown = (["host", "port", "user"] as const).find(
      (what) => loginSetting(site, name, what) && !login(site, name, what),
    );
    if (unknown)
      throw new Error(
        `--discover: can't work out ansible_${unknown} of ${name}. Fix: write it without a template, or leave out --discover`,
      );
    const [port, user] = [login(site, name, "port"), login(site, name, "user")];
    return `${user ? `${user}@` : ""}${login(site, name, "host") ?? name}${port ? `:${port}` : ""}`;
  });
}

/** A host's address on a network, if the site's files have it. */
export function addressOn(site: Site, host: string, network: string, cidr = ""): Found {
  const named = site.settings.found(`${network}_interface_address`, [host]);
  if (isIP(named.value ?? "") === 4) return named;
  const address = sshAddress(site, host) ?? "";
  if (contains(cidr, address)) return { value: address, from: loginInputs(site, host, "host") };
  // Without a load balancer, the APIs of a single host are at its own address.
  const isAlone = network === "api" && site.hosts.length === 1 && !hasOwnVips(site);
  return { value: isAlone ? vipOf(site, "internal")?.address : undefined, from: [] };
}

function loginInputs(site: Site, host: string, what: "host" | "port" | "user"): string[] {
  return [loginSetting(site, host, what) ?? []].flat();
}

export function describeRoles({ hosts, ledger }: Site): void {
  for (const [i, { from, roles }] of hosts.entries())
    ledger.from(...from).set(`hosts.${i}.roles`, roles);
}

/** @param cidr Of the management network. */
export function describeHosts(site: Site, cidr: string | undefined): void {
  const { ledger } = site;
  const draft = ledger.from();
  const addresses = site.hosts.map(({ name }) => addressOn(site, name, "api", cidr));
  const ids = hostIds(
    addresses.map(({ value }) => value ?? ""),
    cidr ?? "",
  );
  const areSeveral = withRole(site, "controller").length > 1;
  draft.set("hosts", []);
  for (const [i, { name, roles }] of site.hosts.entries()) {
    const at = `hosts.${i}`;
    draft.set(at, { name, id: ids[i], roles });
    if (isIP(name) || name === "localhost" || !DNS_NAME.test(name))
      draft.ask(`${at}.name`, null, `a host name for ${name}, of letters, digits and hyphens`);
    const address = addresses[i]!;
    const writer = ledger.from(address);
    if (cidr && address.value === formatAddress(parseCidr(cidr)!.base + ids[i]!))
      writer.set(`${at}.id`, ids[i]);
    else
      writer.take(`${at}.addresses.management`, address.value, `the management address of ${name}`);
    describeLogin(site, `${at}.ssh`, name, address.value);
    if (areSeveral)
      draft.askLike(
        `${at}.bmc`,
        "{address: 10.20.9.11, user: admin}",
        `the BMC of ${name} (docs/fencing.md)`,
      );
    if (roles.includes("storage")) draft.ask(`${at}.disks`, null, "whole, empty disks for Ceph");
  }
  if (site.hosts.some(({ name }) => !loginSetting(site, name, "user")))
    draft.ask(
      "inventory.ssh.user",
      "root",
      "the inventory names no account. Another than root needs sudo",
    );
  const jumps = ["ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"].filter(
    (name) =>
      site.hosts.some((host) =>
        /Proxy(?:Command|Jump)|-J/i.test(site.settings.of(host.name, name) ?? ""),
      ),
  );
  if (jumps.length > 0)
    ledger
      .from(...jumps)
      .askLike(
        "inventory.ssh.bastion",
        "{address: bastion.example.org, user: deploy, hostKey: ssh-ed25519 AAAA}",
        "the jump host that Ansible uses",
      );
}

function describeLogin(site: Site, at: string, host: string, management?: string): void {
  const address = sshAddress(site, host);
  if (address !== undefined && address !== management)
    site.ledger.from(...loginInputs(site, host, "host")).set(`${at}.address`, address);
  for (const [what, option] of [
    ["host", "address"],
    ["user", "user"],
    ["port", "port"],
  ] as const) {
    const [name, value] = [loginSetting(site, host, what), login(site, host, what)];
    const draft = site.ledger.from(...loginInputs(site, host, what));
    if (name && value === undefined)
      draft.ask(`${at}.${option}`, null, `${name} of ${host} is a template, or is encrypted`);
    else if (value !== undefined && what !== "host")
      draft.set(`${at}.${option}`, what === "port" ? Number(value) : value);
  }
  site.ledger
    .from()
    .ask(
      `${at}.hostKey`,
      null,
      `from ssh-keyscan -t ed25519 ${address ?? host}, once it has Debian 13`,
    );
}

/** What the new cloud needs of its hosts, and what Ansible would have read differently. */
export function doubtHosts(site: Site): void {
  const { hosts, ledger, reading, settings } = site;
  const doubt = (question: string): void => {
    ledger.from().doubt("hosts", question);
  };
  if (withRole(site, "controller").length === 2)
    doubt(
      "a cloud needs one controller or three, and the site has two. Add a third, or take the role from one and set highAvailability to false",
    );
  if (withRole(site, "compute").length === 0)
    doubt("the group compute is empty. Give the role compute to a host");
  else if (withRole(site, "network").length === 0)
    doubt(
      "the group network is empty. Floating IPs need hosts with the role network, and controllers can have it",
    );
  const logins = hosts.map(
    ({ name }) => `${sshAddress(site, name) ?? name}:${login(site, name, "port") ?? 22}`,
  );
  const twins = hosts.filter(
    (_, i) => logins.indexOf(logins[i]!) !== logins.lastIndexOf(logins[i]!),
  );
  if (twins.length > 0)
    doubt(
      `${some(twins.map(({ name }) => name))} share their SSH addresses. List each machine once, with all its roles`,
    );
  for (const [file, why] of reading.skipped)
    doubt(`${file} ${why}, so its hosts and settings are missing`);
  const overridden = reading.overridden.filter((name) => settings.consulted.has(name));
  if (overridden.length > 0)
    doubt(
      `this file follows the inventory's ${overridden.join(", ")}, but the old cloud may not. kolla-ansible's defaults override [GROUP:vars] and group_vars/all`,
    );
  const shadowed = reading.shadowed.filter((name) => settings.consulted.has(name));
  if (shadowed.length > 0)
    doubt(
      `this file follows the globals, which override the inventory's ${shadowed.join(", ")} in the old cloud too`,
    );
}
