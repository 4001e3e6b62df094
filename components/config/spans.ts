import { isIP, isIPv6, SocketAddress } from "node:net";
import { Address6 } from "ip-address";
import { remember } from "../util/once";
import { withPrefix } from "./network";

/** Ranges of IPv4 or IPv6 addresses, for the networks of servers (VMs). Hosts have only IPv4: see network.ts. */

/** IPv4 has the numbers of ::ffff:0:0/96, so the two never overlap. */
export interface Span {
  readonly first: bigint;
  readonly last: bigint;
}

export const isVersion6 = (text: string): boolean => text.includes(":");

/** As Neutron writes it. Any other text stays. */
export function cleanIp(address: string): string {
  return isIPv6(address) ? new SocketAddress({ address, family: "ipv6" }).address : address;
}

export function cleanRange(text: string): string {
  const whole = isIP(text) ? `${text}/${isVersion6(text) ? 128 : 32}` : withPrefix(text);
  return whole.replace(/^[^/]+/, cleanIp);
}

/** Undefined for text that Linux or Neutron would read in another way, or not at all. */
function rangeOf(address: string, prefix?: string): Address6 | undefined {
  const version = /:.*[.%]/.test(address) ? 0 : isIP(address);
  const most = version === 4 ? 32 : 128;
  if (version === 0 || Number(prefix) > most) return undefined;
  const text = `${address}/${prefix ?? most}`;
  return version === 4 ? Address6.fromAddress4(text) : new Address6(text);
}

/** Of an address, of `FIRST-LAST`, or of a network with its prefix. Undefined for any other text. */
export function spanOf(text: string): Span | undefined {
  return remember(spans, text, () => {
    const [, start = "", end, prefix] = /^([^/-]+)(?:-(.+)|\/(0|[1-9]\d{0,2}))?$/.exec(text) ?? [];
    const range = rangeOf(start, prefix);
    const last = (end === undefined ? range?.endAddress() : rangeOf(end))?.bigInt();
    const first = range?.startAddress().bigInt();
    if (first === undefined || last === undefined) return undefined;
    return first === range!.bigInt() && first <= last ? { first, last } : undefined;
  });
}

/** Each host's firewall compares the same ranges. */
const spans = new Map<string, Span | undefined>();

export function contains(outer: string, inner: string): boolean {
  const [a, b] = [spanOf(outer), spanOf(inner)];
  return a !== undefined && b !== undefined && a.first <= b.first && b.last <= a.last;
}

export function intersect(one: string, other: string): boolean {
  const [a, b] = [spanOf(one), spanOf(other)];
  return a !== undefined && b !== undefined && a.first <= b.last && b.first <= a.last;
}
