import type { Cloud } from "../../config";
import { isWitness, voters, VOTING } from "../../config/rooms";
import { timeoutsOf } from "../../config/timeouts";
import { type Check, scriptFile, withParams } from "../../core/document";
import type { Host } from "../../core/host";
import { dropInPath, lines, MANAGED, secret, slowerPolling } from "../../util/render";
import {
  CONTROLLERS_ONLY,
  encrypted,
  inClear,
  ofVoters,
  type Port,
  type Service,
  type ServiceFiles,
  tcp,
} from "../../core/service";
import { tlsSecrets } from "../../security/identities";
import { listenAddress } from "../../core/ports";
import { offersTls } from "../../core/tls-stages";
import { AMQP, busAccounts } from "./accounts";
import { METRICS_PORT, operations } from "./operations";
import {
  BETWEEN_NODES,
  erlangTls,
  RABBIT_CERTIFICATES,
  rabbitListeners,
  rabbitTlsFiles,
} from "./tls";

const REJOIN = "/usr/local/lib/openstack-ha/rabbitmq-rejoin.sh";
const DROP_IN = dropInPath("rabbitmq-server");
const COOKIE = "/var/lib/rabbitmq/.erlang.cookie";
const PLUGINS = "/etc/rabbitmq/enabled_plugins";
const SETTINGS = [
  "/etc/rabbitmq/rabbitmq.conf",
  "/etc/rabbitmq/rabbitmq-env.conf",
  PLUGINS,
  DROP_IN,
  COOKIE,
];

/** All nodes have to agree on these. */
const AGREED = [BETWEEN_NODES, COOKIE];

/** The node is in one cluster with a majority of all, without partition or alarm. */
const check: Check = (cloud) => ({
  params: { members: voters(cloud).map((host) => host.name) },
  verify: "rabbitmq/verify.sh",
});

/** RabbitMQ on every controller and the witness: quorum queues, one cluster that forms by itself, no mirroring and no VIP. */
export const rabbitmq: Service = {
  name: "rabbitmq",
  layer: "shared",
  roles: VOTING,
  mode: "active/active",
  manager: "systemd",
  why: "quorum queues elect their own leaders. Clients know every node, so no VIP is needed",
  whenItDies: "queues elect new leaders, and clients use another node. systemd restarts it",
  health: "the node runs with a majority of the members, and no partition or alarm is known",
  memoryMiB: 200,
  operations,
  reserve: ({ rabbitmq }) => ({ memoryMiB: rabbitmq.memoryHighWatermarkMiB, cpus: 0.5 }),
  packages: ["rabbitmq-server"],
  units: ["rabbitmq-server.service"],
  ports: Array.of<Port>(
    tcp(4369, "Erlang port mapper", inClear("it only names the port of the node, and has no TLS")),
    {
      ...tcp(AMQP.tls, "AMQP", encrypted("TLS, a password")),
      clearPort: AMQP.clear,
      from: ["controller", "compute", "volume"],
    },
    { ...tcp(6000, "copies of streams, up to 6500", CONTROLLERS_ONLY), last: 6500 },
    tcp(25672, "Erlang distribution", CONTROLLERS_ONLY),
  ).map(ofVoters),
  impacts: [
    {
      files: AGREED,
      how: "restarts",
      what: "RabbitMQ's cluster",
      turns: false,
      notice:
        "nodes can't talk across this change. Work on servers (VMs) and volumes waits about a minute",
      apiCallsMayFail: true,
    },
    {
      files: RABBIT_CERTIFICATES,
      how: "reloads",
      what: "RabbitMQ's certificate",
      turns: false,
      notice: "nobody: open connections stay",
      apiCallsMayFail: false,
    },
    {
      files: SETTINGS,
      how: "restarts",
      what: "RabbitMQ",
      turns: true,
      notice: "services reconnect to another node",
      apiCallsMayFail: true,
    },
  ],
  watched: { "rabbitmq-server.service": { seconds: 10, kill_if: [REJOIN, "disk-is-full"] } },
  check,
  departure: {
    takeOver: { scripts: ["rabbitmq/take-over.sh"], params: { rejoin: REJOIN } },
    there: "rabbitmq/depart.sh",
    forget: "rabbitmq/forget.sh",
  },
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: { ...rabbitmqFiles(cloud, host), ...rabbitTlsFiles(cloud, host) },
        ...(!offersTls(cloud) && { absent: [BETWEEN_NODES] }),
      }),
    },
    bootstrap: {
      on: (_, host) => isWitness(host),
      reads: ["rabbitmq.configure"],
      content: () => ({
        params: { agreed: AGREED },
        script: ["rabbitmq/agreed.sh", "rabbitmq/step-aside.sh"],
      }),
    },
    start: {
      afterAll: ["rabbitmq.bootstrap"],
      content: (target) => {
        const { cloud, host } = target;
        const accounts = busAccounts(target);
        return {
          ...withParams(check(cloud, host), {
            accounts: accounts.map(({ password, user, vhost }) => `${user} ${vhost} ${password}`),
            agreed: AGREED,
            certificates: offersTls(cloud) ? RABBIT_CERTIFICATES : [],
            files: SETTINGS,
            rejoin: REJOIN,
          }),
          secrets: [...accounts.map(({ password }) => password), ...tlsSecrets(cloud, host)],
          script: ["rabbitmq/accounts.sh", "rabbitmq/agreed.sh", "rabbitmq/start.sh"],
        };
      },
    },
  },
};

function rabbitmqFiles(cloud: Cloud, host: Pick<Host, "name" | "addresses">): ServiceFiles {
  const owned = { owner: "rabbitmq", group: "rabbitmq" };
  const others = voters(cloud)
    .map(({ name }) => name)
    .filter((name) => name !== host.name);
  return {
    [REJOIN]: { content: scriptFile("rabbitmq/rejoin.sh"), mode: "0755" },
    [DROP_IN]: {
      content: lines(
        "[Service]",
        ...slowerPolling(cloud),
        [`ExecStartPre=+${REJOIN} prepare`, host.name, ...others].join(" "),
      ),
    },
    [PLUGINS]: { content: cloud.monitoring.enabled ? "[rabbitmq_prometheus].\n" : "[].\n" },
    "/etc/rabbitmq/rabbitmq-env.conf": { content: rabbitmqEnv(cloud, host) },
    "/etc/rabbitmq/rabbitmq.conf": {
      content: rabbitmqConf(cloud, host),
      mode: "0640",
      ...owned,
      owner: "root",
    },
    [COOKIE]: {
      content: secret("rabbitmq-cookie"),
      mode: "0400",
      ...owned,
    },
  };
}

/** rabbitmq.conf: the cluster forms from a fixed list, and heals itself after a split. */
function rabbitmqConf(cloud: Cloud, host: Pick<Host, "addresses">): string {
  const members = voters(cloud);
  const settings: Record<string, string> = {
    "cluster_formation.peer_discovery_backend": "classic_config",
    cluster_name: cloud.stack,
    // Every queue is a Raft group, and needs a majority anyway. With pause_minority, the nodes stay apart after a short loss of the network.
    cluster_partition_handling: "autoheal",
    // Made at the very first start only; the start step keeps its password as planned.
    ...(!offersTls(cloud) && {
      default_pass: secret("rabbitmq-openstack"),
      default_user: "openstack",
    }),
    default_queue_type: "quorum",
    // With a limit, one full disk stops the messages of all controllers. Without, only that controller's RabbitMQ stops (rejoin.sh).
    "disk_free_limit.absolute": "0",
    ...rabbitListeners(cloud, host),
    ...(cloud.monitoring.enabled && {
      "prometheus.tcp.ip": listenAddress(cloud, host),
      "prometheus.tcp.port": String(METRICS_PORT),
    }),
    // Milliseconds between two looks for dead members. Until one is found, its queues have no leader.
    "raft.adaptive_failure_detector.poll_interval": String(timeoutsOf(cloud).rabbitPollMs),
    "vm_memory_high_watermark.absolute": `${cloud.rabbitmq.memoryHighWatermarkMiB}MiB`,
  };
  members.forEach((each, i) => {
    settings[`cluster_formation.classic_config.nodes.${i + 1}`] = `rabbit@${each.name}`;
  });
  return `${[
    MANAGED,
    ...Object.entries(settings)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => `${key} = ${value}`),
  ].join("\n")}\n`;
}

function rabbitmqEnv(cloud: Cloud, host: Pick<Host, "name" | "addresses">): string {
  const { netTickSeconds, schedulers } = cloud.rabbitmq;
  const members = voters(cloud).length;
  const erlang = [
    // A node that lost power is noticed after this many seconds; the default is 60.
    `-kernel net_ticktime ${netTickSeconds}`,
    // By default a new queue has three copies, and would not survive two failures. RabbitMQ 4.0 has no key for it in rabbitmq.conf.
    ...(members > 3 ? [`-rabbit quorum_cluster_size ${members}`] : []),
    `-kernel inet_dist_use_interface {${host.addresses.management.split(".").join(",")}}`,
    // Idle schedulers sleep at once instead of spinning: hosts are shared with other services.
    "+sbwt none +sbwtdcpu none +sbwtdio none",
    ...(offersTls(cloud) ? [erlangTls(cloud, "node")] : []),
    ...(schedulers ? [`+S ${schedulers}:${schedulers}`] : []),
  ];
  return `${[
    MANAGED,
    `NODENAME=rabbit@${host.name}`,
    ...(offersTls(cloud) ? [`RABBITMQ_CTL_ERL_ARGS="${erlangTls(cloud, "command")}"`] : []),
    `RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="${erlang.join(" ")}"`,
  ].join("\n")}\n`;
}
