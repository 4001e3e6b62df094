import { HOSTS_FOR_PAIRS } from "../../../config/amphora";
import {
  type Cloud,
  hostsWith,
  type IniSections,
  secret,
  secretsOfOtherSeed,
  type ServiceFiles,
} from "../../toolkit";
import { TAG } from "./image";

/** What amphorae add to Octavia's configuration. prepare.py adds the ids of what it creates. */

export const AGENT_PORT = 9443;
export const HEARTBEAT_PORT = 5555;
/** The beginning of their paths. */
export const CERTIFICATES = "/etc/octavia/amphora";
/** For the worker to end its jobs before it restarts. Less than the restart lock lasts. */
export const STOP_SECONDS = 300;
const YEAR = 365 * 86400;

/** An emulated amphora takes several times as long for everything. */
export const patienceOf = ({ nova, timeFactor }: Cloud): number =>
  timeFactor * (nova.virtType === "qemu" ? 4 : 1);

export const flavorOf = ({ octavia: { memoryMiB, vcpus } }: Cloud): string =>
  `amphora-${vcpus}-${memoryMiB}`;

export const topologyOf = (cloud: Cloud): string =>
  hostsWith(cloud, "compute").length > 1 ? "ACTIVE_STANDBY" : "SINGLE";

const pem = (name: string): string => `${CERTIFICATES}-${name}.pem`;

export function certificateFiles(cloud: Cloud): ServiceFiles {
  const withOther = (name: string): string[] => [name, ...secretsOfOtherSeed(cloud, name)];
  return Object.fromEntries(
    Object.entries({
      client: ["amphora-client"],
      "client-ca": withOther("amphora-ca-client"),
      "server-ca": withOther("amphora-ca-server"),
      signer: ["amphora-ca-server", "amphora-ca-server-key"],
    }).map(([name, secrets]) => [
      pem(name),
      { content: secrets.map(secret).join(""), group: "octavia", mode: "0640" },
    ]),
  );
}

export function amphoraSections(cloud: Cloud): IniSections {
  const patience = patienceOf(cloud);
  const hosts = hostsWith(cloud, "compute").length;
  const inside = { endpoint_type: "internalURL", region_name: cloud.region };
  return {
    DEFAULT: { graceful_shutdown_timeout: STOP_SECONDS },
    amphora_agent: { agent_request_read_timeout: 180 * patience },
    certificates: {
      ...inside,
      ca_certificate: pem("signer"),
      ca_private_key: pem("signer"),
      // Its default is publicly known.
      server_certs_key_passphrase: secret("amphora-passphrase"),
    },
    controller_worker: {
      amp_active_retries: 150 * patience,
      amp_active_wait_sec: 2,
      amp_flavor_id: flavorOf(cloud),
      amp_image_tag: TAG,
      client_ca: pem("client-ca"),
      event_notifications: false,
      loadbalancer_topology: topologyOf(cloud),
      workers: cloud.workers.rpc,
    },
    glance: inside,
    haproxy_amphora: {
      active_connection_max_retries: 15 * patience,
      client_cert: pem("client"),
      // Nobody could read them, and they would fill the amphora's disk.
      connection_logging: false,
      connection_max_retries: 60 * patience,
      rest_request_conn_timeout: 10 * patience,
      rest_request_read_timeout: 60 * patience,
      server_ca: pem("server-ca"),
    },
    health_manager: {
      // The firewall opens it on one interface, which Open vSwitch may create again at any time.
      bind_ip: "0.0.0.0",
      bind_port: HEARTBEAT_PORT,
      health_update_threads: cloud.workers.rpc,
      heartbeat_key: secret("amphora-heartbeat"),
      // It can't tell a dead amphora from a pause of the network. repair.py decides instead (docs/decisions/0070).
      heartbeat_timeout: YEAR,
      stats_update_threads: cloud.workers.rpc,
    },
    // Also the check's time limit. It starts Python, which takes an emulated amphora many seconds.
    keepalived_vrrp: {
      vrrp_check_interval: (cloud.nova.virtType === "qemu" ? 60 : 5) * cloud.timeFactor,
    },
    nova: {
      ...inside,
      anti_affinity_policy: hosts < HOSTS_FOR_PAIRS ? "soft-anti-affinity" : "anti-affinity",
      enable_anti_affinity: true,
    },
  };
}
