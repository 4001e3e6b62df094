import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath, lines, URGENT } from "../../util/render";
import { PROXIED, type Service, tcp } from "../../core/service";
import { listenAddress, LOOPBACK, MEMCACHED_PORT, tunnelPort } from "../../core/ports";
import { requiresTls, usesTls } from "../../core/tls-stages";

const files = ["/etc/memcached.conf", dropInPath("memcached")];

/** For values that no other controller has to invalidate. Its clients never wait for a dead host. */
export const LOCAL_MEMCACHED = `127.0.0.1:${MEMCACHED_PORT}`;

const check: Check = (cloud, host) => ({
  params: { address: listenAddress(cloud, host) },
  verify: "memcached/verify.sh",
});

export const memcached: Service = {
  name: "memcached",
  layer: "shared",
  roles: ["controller"],
  mode: "active/active",
  manager: "systemd",
  why: "a cache. APIs keep validated tokens in the one on their host. Other values are spread over all",
  whenItDies: "clients skip it for a while, and compute its values again",
  health: "answers `version`",
  memoryMiB: 50,
  reserve: ({ memcached }) => ({ memoryMiB: memcached.memoryMiB, cpus: 0 }),
  packages: ["memcached"],
  units: ["memcached.service"],
  ports: [tcp(MEMCACHED_PORT, "memcached", PROXIED)],
  impacts: [
    {
      files,
      how: "restarts",
      what: "memcached",
      turns: true,
      notice: "some requests take longer, until the cache is full again",
      apiCallsMayFail: false,
    },
  ],
  watched: { "memcached.service": { seconds: 10 } },
  check,
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: {
          // Clients skip it if it answers late, and a busy Keystone then has even more to do.
          [dropInPath("memcached")]: { content: lines("[Service]", URGENT) },
          "/etc/memcached.conf": {
            content: lines(
              "-u memcache",
              "-l 127.0.0.1",
              ...(requiresTls(cloud) ? [] : [`-l ${host.addresses.management}`]),
              `-p ${MEMCACHED_PORT}`,
              // No UDP: it answers to forged addresses.
              "-U 0",
              `-m ${cloud.memcached.memoryMiB}`,
              `-c ${cloud.memcached.maxConnections}`,
            ),
          },
        },
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          files,
          units: ["memcached.service"],
        }),
        script: "lib/start-units.sh",
      }),
    },
  },
};

/** The list that clients are given. A value's place follows from the order alone. */
export function memcachedServers(cloud: Cloud, here: Pick<HostConfig, "name">): string {
  return hostsWith(cloud, "controller")
    .map(({ addresses, name }, i) => {
      if (!usesTls(cloud)) return `${addresses.management}:${MEMCACHED_PORT}`;
      return name === here.name ? LOCAL_MEMCACHED : `${LOOPBACK}:${tunnelPort(i)}`;
    })
    .join(",");
}
