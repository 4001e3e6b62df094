import type { Service, Target } from "../../core/service";
import { identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { LOOPBACK, MEMCACHED_PORT, tunnelPort } from "../../core/ports";
import { offersTls } from "../../core/tls-stages";
import { proxyServer, section } from "../haproxy/section";
import { offered, proxyService } from "./proxy";

const IDENTITY = identityPath("controller");

/** TLS between the controllers, for the APIs and memcached. */
export const tlsProxy: Service = {
  ...proxyService("tls-proxy", [IDENTITY, TRUST_CONTROLLERS], (target) => [
    ...target.services.flatMap((service) => incoming(target, service)),
    ...toCaches(target),
  ]),
  layer: "ha",
  roles: ["controller"],
  rare: true,
  when: offersTls,
  mode: "active/active",
  why: "APIs and memcached listen on loopback, and it offers them to the other controllers with TLS",
  whenItDies: "HAProxy uses the other controllers. systemd restarts it",
};

function incoming(target: Target, { frontends = [], name, operations, ports }: Service): string[] {
  const others = target.peers.filter((each) => each.name !== target.host.name);
  return ports.flatMap(({ port, protection }) => {
    if (protection.by !== "proxy" || port === operations?.metricsPort) return [];
    // The request that finds the API dead is here already. Any controller can answer it.
    const spares = frontends.some((each) => each.port === port) ? others : [];
    return section(`listen ${name}-${port}`, [
      ...offered(target, port, IDENTITY, protection.login ? undefined : TRUST_CONTROLLERS),
      "option allbackups",
      ...spares.map((each) => `server ${each.name} ${proxyServer(each, port)} backup`),
    ]);
  });
}

/** OpenStack's pooled client of memcached has no TLS. */
function toCaches({ host, peers }: Target): string[] {
  return peers.flatMap((each, i) =>
    each.name === host.name
      ? []
      : section(`listen cache-${each.name}`, [
          `bind ${LOOPBACK}:${tunnelPort(i)}`,
          "retries 0",
          `server ${each.name} ${proxyServer(each, MEMCACHED_PORT)}`,
        ]),
  );
}
