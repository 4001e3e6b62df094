import type { Service, Target } from "../../core/service";
import { isWitness, VOTING } from "../../config/rooms";
import { identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { GATE_PORT, LOOPBACK, MEMCACHED_PORT, tunnelPort } from "../../core/ports";
import { offersTls, usesTls } from "../../core/tls-stages";
import { proxyServer, section } from "../haproxy/section";
import { offered, proxyService } from "./proxy";

const IDENTITY = identityPath("controller");

/** TLS between the controllers, for the APIs and memcached. */
export const tlsProxy: Service = {
  ...proxyService("tls-proxy", [IDENTITY, TRUST_CONTROLLERS], (all) => {
    if (isWitness(all.host)) return gate(all);
    const target = { ...all, peers: all.peers.filter((each) => !isWitness(each)) };
    return [
      ...target.services.flatMap((service) => incoming(target, service)),
      ...toCaches(target),
      ...gate(target),
    ];
  }),
  layer: "ha",
  roles: VOTING,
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

/** A connection goes on to the port that its client wanted. Its source is what lets it pass the redirection. */
function gate({ cloud, host, services }: Target): string[] {
  if (!usesTls(cloud) || !services.some(({ ports }) => ports.some((each) => each.gate))) return [];
  const tls = `ssl crt ${IDENTITY} ca-file ${TRUST_CONTROLLERS} verify required`;
  return [
    section("listen gate", [
      `bind ${LOOPBACK}:${GATE_PORT} transparent ${tls} no-alpn`,
      "retries 0",
      // ovsdb-server ends a connection that resumes a session.
      `server daemon ${host.addresses.management} source ${LOOPBACK} ${tls} no-ssl-reuse`,
    ]),
  ];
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
