import { formatPath, type Mistake } from "./errors";
import { formatCidr, isHostAddress, parseAddress, parseCidr, withPrefix } from "./network";
import { isMap, type Options, type Path, valueAt, withValue } from "./tree";

/** An address in one of the cloud's networks may have that network's prefix, as `ip address` shows it. */

const keysOf = (value: unknown): string[] => (isMap(value) ? Object.keys(value) : []);

export function withoutPrefixes(options: Options, mistakes: Mistake[]): Options {
  const { hosts, networks, vips } = options;
  const cidrs = keysOf(networks).flatMap((name) => {
    const cidr = parseCidr(withPrefix(String(valueAt(networks, [name, "cidr"]))));
    return cidr ? { name, cidr } : [];
  });
  const paths: Path[] = [
    ...keysOf(vips).map((name) => ["vips", name]),
    ...keysOf(networks).map((name) => ["networks", name, "gateway"]),
    ...(Array.isArray(hosts) ? hosts : []).flatMap((host: unknown, i) =>
      keysOf(valueAt(host, ["addresses"])).map((name) => ["hosts", i, "addresses", name]),
    ),
  ];
  return paths.reduce((all, path) => {
    const given = valueAt(all, path);
    const text = typeof given === "string" ? withPrefix(given) : "";
    const prefix = parseCidr(text)?.prefix;
    if (prefix === undefined) return all;
    const address = text.slice(0, text.indexOf("/"));
    // The rules report an address that is in no network, or in the wrong one.
    const network = cidrs.find(({ cidr }) => isHostAddress(cidr, parseAddress(address)!));
    if (network && network.cidr.prefix !== prefix)
      mistakes.push({
        path: formatPath(path),
        what: `${text} has another prefix than the ${network.name} network ${formatCidr(network.cidr)}`,
        fix: `write ${address}, or correct networks.${network.name}.cidr`,
      });
    return withValue(all, path, address);
  }, options);
}
