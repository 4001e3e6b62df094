import type { Cloud, HostConfig } from "../../config";
import type { ServiceFiles } from "../../core/service";
import { identityFile, identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { offersTls, requiresTls } from "../../core/tls-stages";
import { AMQP } from "./accounts";

/** TLS for RabbitMQ's clients, and between its nodes. Streams follow the nodes. */

const IDENTITY = identityPath("controller", "rabbitmq");

export const RABBIT_CERTIFICATES = [IDENTITY, TRUST_CONTROLLERS];
/** The scripts know it too. */
export const BETWEEN_NODES = "/etc/rabbitmq/between-nodes.config";

/** How long Erlang waits for a new connection. */
const SETUP_SECONDS = { default: 7, most: 120 } as const;

/**
 * Erlang's arguments. A command loads its TLS code after it has connected, so on a slow host both sides have to wait longer.
 * A node waits as long for a dead one, so only timeFactor raises its limit.
 */
export function erlangTls({ timeFactor }: Cloud, side: "command" | "node"): string {
  const usual = side === "command" ? 40 : SETUP_SECONDS.default;
  const seconds = Math.min(usual * timeFactor, SETUP_SECONDS.most);
  const limit = seconds === SETUP_SECONDS.default ? "" : ` -kernel net_setuptime ${seconds}`;
  return `-proto_dist inet_tls -ssl_dist_optfile ${BETWEEN_NODES}${limit}`;
}

export function rabbitTlsFiles(cloud: Cloud, host: Pick<HostConfig, "name">): ServiceFiles {
  if (!offersTls(cloud)) return {};
  const both = `{cacertfile, "${TRUST_CONTROLLERS}"}, {certfile, "${IDENTITY}"}, {keyfile, "${IDENTITY}"}, {verify, verify_peer}`;
  return {
    ...identityFile(cloud, host, "controller", "rabbitmq"),
    [BETWEEN_NODES]: {
      content: `[{server, [${both}, {fail_if_no_peer_cert, true}]},\n {client, [${both}]}].\n`,
    },
  };
}

export function rabbitListeners(
  cloud: Cloud,
  { addresses: { management } }: Pick<HostConfig, "addresses">,
): Record<string, string> {
  return {
    ...(requiresTls(cloud)
      ? { "listeners.tcp": "none" }
      : { "listeners.tcp.1": `${management}:${AMQP.clear}` }),
    ...(offersTls(cloud) && {
      "listeners.ssl.1": `${management}:${AMQP.tls}`,
      ssl_handshake_timeout: String(30_000 * cloud.timeFactor),
      "ssl_options.certfile": IDENTITY,
      "ssl_options.keyfile": IDENTITY,
      // Clients have passwords.
      "ssl_options.verify": "verify_none",
    }),
  };
}
