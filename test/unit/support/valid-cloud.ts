import fc from "fast-check";
import { networkNames } from "../../../components/config";
import { formatAddress, formatCidr, parseCidr } from "../../../components/config/network";
import type { Options } from "../../fixtures/config/fixtures";

/**
 * Valid clouds: 3, 5 or 7 controllers, alone or with other hosts, in any order, in networks of any place and size. Where
 * guests run, the last of the controllers fill up what is missing of network and storage hosts.
 *
 * @param most The largest number of other hosts, up to 12.
 */
export function validCloud(most: number): fc.Arbitrary<Options> {
  return fc
    .record({
      controllers: fc.constantFrom(3, 5, 7),
      others: fc.array(
        fc.uniqueArray(fc.constantFrom("compute", "network", "storage"), { minLength: 1 }),
        { maxLength: most },
      ),
      // Room for VIPs at 120 and 250: the machine, the hosts, their BMCs 100 further on; floating
      // addresses are in the upper half.
      ids: fc.uniqueArray(fc.integer({ min: 2, max: 99 }), { minLength: 19, maxLength: 19 }),
      second: fc.integer({ min: 0, max: 255 }),
      prefix: fc.integer({ min: 16, max: 24 }),
      racks: fc.boolean(),
      shuffle: fc.array(fc.nat(), { minLength: 19, maxLength: 19 }),
    })
    .map(({ controllers, others, ids, second, prefix, racks, shuffle }) => {
      const besides = others.map((roles, i) =>
        i === 0 ? [...new Set([...roles, "compute"])] : roles,
      );
      const missing = (role: string, least: number): number =>
        others.length === 0 ? 0 : least - besides.filter((roles) => roles.includes(role)).length;
      const hosts = [
        ...Array.from({ length: controllers }, (_, i) => ({
          name: `ctl${i}`,
          roles: [
            "controller",
            ...(controllers - i <= missing("network", 2) ? ["network"] : []),
            ...(controllers - i <= missing("storage", 3) ? ["storage"] : []),
          ],
          ...(racks ? { failureDomain: `rack${i}` } : {}),
        })),
        ...besides.map((roles, i) => ({ name: `host${i}`, roles })),
      ]
        .map((host, i) => ({ host: { ...host, id: ids[i]! }, at: shuffle[i]! }))
        .sort((a, b) => a.at - b.at)
        .map(({ host }) => host);
      const cidr = (i: number): string => {
        const base = (10 * 256 + second) * 65536 + i * 2 ** (32 - prefix);
        return formatCidr(parseCidr(`${formatAddress(base)}/${prefix}`)!);
      };
      const at = (network: string, id: number): string =>
        formatAddress(parseCidr(network)!.base + id);
      return {
        networks: Object.fromEntries(
          networkNames.slice(0, 4).map((name, i) => [name, { cidr: cidr(i) }]),
        ),
        vips: { internal: at(cidr(0), 250), public: at(cidr(3), 120) },
        hosts,
      };
    });
}
