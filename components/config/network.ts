import { isIPv4 } from "node:net";
import { Address4 } from "ip-address";

/** The hosts' networks, which have only IPv4. An address is a number, so that a host's id can be added to it. */

/** A network as written, with the arithmetic done. */
export interface Cidr {
  /** First address: the network's own. */
  readonly base: number;
  readonly prefix: number;
  /** Last address: the broadcast. */
  readonly last: number;
}

/** The address as a number, or undefined where the text is no dotted quad (leading zeros are refused: some tools read them as octal). */
export function parseAddress(text: string): number | undefined {
  return isIPv4(text) ? Number(new Address4(text).bigInt()) : undefined;
}

export function formatAddress(address: number): string {
  // A mistaken id can lead past the last address, and is refused later.
  return Address4.fromInteger(address >>> 0).correctForm();
}

/** The network, or undefined where the text is no `a.b.c.d/n`. Host bits may be set: compare with `formatCidr`. */
export function parseCidr(text: string): Cidr | undefined {
  if (!isIPv4(/^(.*)\/(?:\d|[12]\d|3[0-2])$/.exec(text)?.[1] ?? "")) return undefined;
  const network = new Address4(text);
  return {
    base: Number(network.startAddress().bigInt()),
    prefix: network.subnetMask,
    last: Number(network.endAddress().bigInt()),
  };
}

/** `10.0.0.0/24` for `10.0.0.0/255.255.255.0`. Any other text stays. */
export function withPrefix(text: string): string {
  const [, address = "", rest = ""] = /^([\d.]+)[\s/]+([\d.]+)$/.exec(text) ?? [];
  const mask = parseAddress(rest);
  const prefix = mask === undefined ? parseInt(rest) : 32 - Math.log2(2 ** 32 - mask);
  return Number.isInteger(prefix) && (mask !== undefined || rest === String(prefix))
    ? `${address}/${prefix}`
    : text;
}

export function formatCidr(cidr: Cidr): string {
  return `${formatAddress(cidr.base)}/${cidr.prefix}`;
}

/** True where a host can have the address: inside, and neither the network's own nor the broadcast. */
export function isHostAddress(cidr: Cidr, address: number): boolean {
  return address > cidr.base && address < cidr.last;
}

export function overlap(a: Cidr, b: Cidr): boolean {
  return a.base <= b.last && b.base <= a.last;
}

/** The upper half of a network, without its last address: routers are often there. */
export function upperHalf({ base, last }: Cidr): { start: string; end: string } {
  return { start: formatAddress(base + (last - base + 1) / 2), end: formatAddress(last - 2) };
}

/** Ranges that no host of a cloud can live in, with the name to call them by. */
export function reservedFor(cidr: Cidr): string | undefined {
  return RESERVED.find(([, range]) => overlap(cidr, range))?.[0];
}

const RESERVED: readonly (readonly [string, Cidr])[] = (
  [
    ["this-network", "0.0.0.0/8"],
    ["loopback", "127.0.0.0/8"],
    // Neutron's metadata service answers on 169.254.169.254.
    ["link-local", "169.254.0.0/16"],
    ["multicast or reserved", "224.0.0.0/3"],
  ] as const
).map(([name, text]) => [name, parseCidr(text)!]);
