import type { Cloud } from "../../config";
import { type Check, withParams } from "../../core/document";
import { lines } from "../../util/render";
import { inClear, type Service, tcp, udp } from "../../core/service";
import { CATALOG, hasDesignate, MDNS_PORT, nameServers } from "../designate/pool";

const CONF = "/etc/bind/named.conf";
const UNIT = "named.service";

const check: Check = () => ({ params: { units: [UNIT] }, verify: "bind/verify.sh" });

/** The name servers of Designate's zones. */
export const bind: Service = {
  name: "bind",
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  rare: true,
  when: hasDesignate,
  mode: "active/active",
  manager: "systemd",
  why: "each has all of Designate's zones, and listens on the public VIP when that arrives",
  whenItDies: "systemd restarts it, or the next controller with the VIP answers",
  health: "rndc status",
  memoryMiB: 50,
  packages: ["bind9"],
  units: [UNIT],
  ports: [tcp, udp].map((port) => ({
    ...port(53, "DNS", inClear("the records are public")),
    from: "all",
    public: true,
  })),
  watched: { [UNIT]: { command: ["rndc", "status"], seconds: 15 } },
  impacts: [
    {
      files: [CONF],
      how: "restarts",
      what: "BIND",
      turns: true,
      notice: "resolvers repeat a query",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: {
          [CONF]: {
            content: conf(cloud, host.addresses.management),
            validate: ["named-checkconf", "{}"],
          },
        },
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: [CONF] }),
        script: "lib/start-units.sh",
      }),
    },
  },
};

function conf(cloud: Cloud, address: string): string {
  const list = (items: readonly string[]): string => `{ ${items.join("; ")}; }`;
  const controllers = nameServers(cloud);
  // Its own host first, which is never the one that is down.
  const primaries = list(
    [...new Set([address, ...controllers])].map((each) => `${each} port ${MDNS_PORT}`),
  );
  return lines(
    "options {",
    '    directory "/var/cache/bind";',
    `    listen-on ${list([address, cloud.vips.public])};`,
    "    listen-on-v6 { none; };",
    "    allow-transfer { none; };",
    "    dnssec-validation no;",
    "    minimal-responses yes;",
    // Users choose the NS records, and so would choose where it sends.
    "    notify no;",
    "    recursion no;",
    "    request-ixfr no;",
    "    version none;",
    // After a NOTIFY that it missed.
    "    min-refresh-time 60;",
    "    max-refresh-time 300;",
    "    min-retry-time 10;",
    "    max-retry-time 60;",
    `    rate-limit { responses-per-second 100; exempt-clients ${list(controllers)}; };`,
    `    catalog-zones { zone "${CATALOG}" default-primaries ${primaries} min-update-interval 1; };`,
    "};",
    `zone "${CATALOG}" { type secondary; file "catalog"; primaries ${primaries}; allow-query ${list(controllers)}; };`,
  );
}
