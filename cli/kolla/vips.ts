import { isIPv4 } from "node:net";
import { type Site, withRole } from "./site";

/** The addresses of the APIs. */

export type Side = "external" | "internal";

const settingOf = (side: Side): string => `kolla_${side}_vip_address`;

/** The old cloud's, with its prefix if the site names one. */
export function vipOf(
  { hosts, settings }: Site,
  side: Side,
): { address: string; prefix: string | undefined } | undefined {
  const text = settings.of(hosts[0]!.name, settingOf(side)) ?? "";
  const [, address = "", prefix] = /^([\d.]+)(?:\/([12]?\d))?$/.exec(text) ?? [];
  return isIPv4(address) ? { address, prefix } : undefined;
}

/** Only keepalived moves a VIP. Without it, the address is a host's own, or that of another load balancer. */
export const hasOwnVips = (site: Site): boolean =>
  site.settings.isOn("enable_keepalived", withRole(site, "controller")) ||
  site.settings.unknown.has("enable_haproxy");

/** The host of the inventory that has this address. */
function holderOf({ reading, settings }: Site, address: string): string | undefined {
  return [...reading.hosts].find(
    ([host, own]) =>
      host === address ||
      Object.keys(own).some(
        (name) =>
          /^ansible_(?:ssh_)?host$|_interface_address$/.test(name) &&
          settings.peek(name, [host])[0] === address,
      ),
  )?.[0];
}

export function describeVips(site: Site): void {
  const sides = { internal: "internal", public: "external" } as const;
  const vips = Object.entries(sides).map(([option, side]) => {
    const address = vipOf(site, side)?.address;
    const holder = address && holderOf(site, address);
    const question = !address
      ? `${settingOf(side)} gives no IPv4 address`
      : holder
        ? `a free address. The old one, ${address}, is that of ${holder}`
        : `a free address. Without HAProxy and keepalived, ${address} is that of a host or of another load balancer`;
    return { option, side, question, address: holder || !hasOwnVips(site) ? undefined : address };
  });
  if (vips.some(({ address }) => address))
    site.ledger
      .from()
      .ask("vips", {}, "these are the old cloud's. Choose others if both clouds will run at once");
  for (const { address, option, question, side } of vips)
    site.ledger.from(settingOf(side)).take(`vips.${option}`, address, question);
}
