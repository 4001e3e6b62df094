import type { Cloud } from "./cloud";

/** Time limits for noticing a failure that have no option of their own. */

/** The kernel's `net.ipv4.tcp_*`. With its defaults, a client waits for a dead host for 15 minutes, or two hours if it sends nothing. */
const TCP = {
  // About 6 s, or 10 s for an idle connection.
  short: {
    keepalive_intvl: 1,
    keepalive_probes: 5,
    keepalive_time: 5,
    retries2: 4,
    syn_retries: 2,
  },
  // About 25 s. Kolla-Ansible's HAProxy guide advises this tcp_retries2.
  controller: {
    keepalive_intvl: 2,
    keepalive_probes: 10,
    keepalive_time: 5,
    retries2: 6,
    syn_retries: 4,
  },
  // About 100 s, the least that the kernel's manual advises.
  other: {
    keepalive_intvl: 5,
    keepalive_probes: 19,
    keepalive_time: 5,
    retries2: 8,
    syn_retries: 4,
  },
};

const NORMAL = {
  // Debian's haproxy.cfg.
  proxyConnectSeconds: 5,
  // Kolla-Ansible's.
  databaseCheckSeconds: 10,
  // Galera's own.
  galeraSeconds: { inactiveCheck: 0.5, joinRetransmit: 1, keepalive: 1, suspect: 5 },
  // RabbitMQ's own.
  rabbitPollMs: 5000,
  // The first two are oslo.cache's and keystonemiddleware's own. With their 300 s, one pause of the network costs five minutes of cache.
  cacheSeconds: { socket: 1, tokenSocket: 3, deadRetry: 30 },
  // OVN's own.
  bfdMs: 1000,
  controllerTcp: TCP.controller,
  otherTcp: TCP.other,
  // Chosen. They stretch the seconds in the services' definitions.
  watchdog: { factor: 3, leastSeconds: 10 },
};

type Timeouts = Readonly<typeof NORMAL>;

/** What docs/faults.md is measured with. */
const SHORT: Timeouts = {
  proxyConnectSeconds: 1,
  databaseCheckSeconds: 3,
  // Writes stop for 2.5 s when a member dies, instead of 6.2 s.
  galeraSeconds: { inactiveCheck: 0.25, joinRetransmit: 0.25, keepalive: 0.5, suspect: 1.5 },
  rabbitPollMs: 1000,
  cacheSeconds: { socket: 0.2, tokenSocket: 1, deadRetry: 3 },
  bfdMs: 500,
  controllerTcp: TCP.short,
  otherTcp: TCP.short,
  watchdog: { factor: 1, leastSeconds: 0 },
};

export function timeoutsOf({ timeouts }: Pick<Cloud, "timeouts">): Timeouts {
  return timeouts.short ? SHORT : NORMAL;
}

/** For one request to an API. Attaching a volume can take minutes. */
export const REQUEST_SECONDS = 600;
