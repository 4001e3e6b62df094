import { isIP, isIPv6, SocketAddress } from "node:net";
import { parseAddress, withPrefix } from "./network";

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

function numberOf(address: string): bigint | undefined {
  const short = parseAddress(address);
  if (short !== undefined) return (0xffffn << 32n) + BigInt(short);
  if (!isIPv6(address) || /[.%]/.test(address)) return undefined;
  const [head = "", tail = ""] = address
    .split("::")
    .map((half) => half.replace(/(\w+):?/g, (_, group: string) => group.padStart(4, "0")));
  return BigInt(`0x${head}${tail.padStart(32 - head.length, "0")}`);
}

/** Of an address, of `FIRST-LAST`, or of a network with its prefix. Undefined for any other text. */
export function spanOf(text: string): Span | undefined {
  const [, start = "", end = start, prefix] =
    /^([^/-]+)(?:-(.+)|\/(0|[1-9]\d{0,2}))?$/.exec(text) ?? [];
  const [first, last] = [numberOf(start), numberOf(end)];
  if (first === undefined || last === undefined || first > last) return undefined;
  if (prefix === undefined) return { first, last };
  const size = 1n << BigInt((isVersion6(start) ? 128 : 32) - Number(prefix));
  return size > 0n && first % size === 0n ? { first, last: first + size - 1n } : undefined;
}

export function contains(outer: string, inner: string): boolean {
  const [a, b] = [spanOf(outer), spanOf(inner)];
  return a !== undefined && b !== undefined && a.first <= b.first && b.last <= a.last;
}

export function intersect(one: string, other: string): boolean {
  const [a, b] = [spanOf(one), spanOf(other)];
  return a !== undefined && b !== undefined && a.first <= b.last && b.first <= a.last;
}
