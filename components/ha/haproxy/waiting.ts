import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { hasOneController } from "../../config/availability";
import { REQUEST_SECONDS } from "../../config/timeouts";
import { CONTROLLERS_ONLY, type Frontend, tcp } from "../../core/service";
import { usesTls } from "../../core/tls-stages";
import { identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { section } from "./section";

/** Each HAProxy knows which clients wait for an answer at a VIP. The one that takes the VIP resets them (after-fencing/waiting_clients.py). */

export const PEERS_PORT = tcp(8407, "clients that wait for an answer", CONTROLLERS_ONLY);
export const WAITING = "controllers/waiting";

export function localPeer(cloud: Cloud, { name }: HostConfig): string[] {
  return hasOneController(cloud) ? [] : [`localpeer ${name}`];
}

export function peers(cloud: Cloud, here: HostConfig): string[] {
  if (hasOneController(cloud)) return [];
  const tls = usesTls(cloud)
    ? ` ssl crt ${identityPath("controller")} ca-file ${TRUST_CONTROLLERS} verify required`
    : "";
  const at = ({ addresses }: HostConfig): string => `${addresses.management}:${PEERS_PORT.port}`;
  return [
    section("peers controllers", [
      `bind ${at(here)}${tls}`,
      ...(tls ? [`default-server${tls}`] : []),
      ...hostsWith(cloud, "controller").map((each) =>
        each.name === here.name ? `server ${each.name}` : `server ${each.name} ${at(each)}`,
      ),
      // When it is full, the oldest go. It takes up to 10 MiB.
      `table waiting type string len 48 size 50k expire ${REQUEST_SECONDS * cloud.timeFactor}s store gpt0`,
    ]),
  ];
}

/** Lines for a frontend of HTTP. The answer of a patient one goes on after its headers. */
export function noteWaiting(cloud: Cloud, { behind, patient }: Frontend): string[] {
  if (hasOneController(cloud) || behind) return [];
  return [
    "http-request set-var-fmt(txn.connection) %[src]:%[src_port]:%[dst]:%[dst_port]",
    `http-request track-sc1 var(txn.connection) table ${WAITING}`,
    "http-request sc-set-gpt0(1) 1",
    ...(patient ? [] : ["http-after-response sc-set-gpt0(1) 0"]),
  ];
}
