import test from "ava";
import { type Cloud, hostsWith } from "../../components/config";
import { requiresTls } from "../../components/core/tls-stages";
import { clouds, development, five } from "./support/clouds";
import { cloudOf, option, planExamples, plans, texts } from "./support/examples";
import { stepsOf } from "./support/plan";
import { filesOn } from "./support/rendered";

// What must hold in the files of OpenStack's services, also after the snapshots were rewritten.

test.before(planExamples);

/** The public VIP as clients call it. */
function publicOf({ tls, vips }: Cloud): string {
  return tls ? `https://${tls.name}` : `http://${vips.public}`;
}

const OPENSTACK = /^\/etc\/(?:cinder|glance|keystone|neutron|nova|placement)\/.*\.(?:conf|ini)$/;

test("each client of RabbitMQ asks for quorum queues and streams, and knows every broker", (t) => {
  const users = texts(OPENSTACK).filter((file) => file.content.includes("transport_url"));
  t.deepEqual([...new Set(users.map(({ step }) => step))].sort(), [
    "cinder-configure",
    "neutron-configure",
    "nova-compute-configure",
    "nova-configure",
  ]);
  for (const file of users) {
    const label = `${file.host}:${file.path}`;
    for (const name of [
      "rabbit_quorum_queue",
      "rabbit_transient_quorum_queue",
      "rabbit_stream_fanout",
      // Reply queues that outlive a restart, under names of their own on each host and for each process.
      "use_queue_manager",
    ]) {
      t.is(option(file, "oslo_messaging_rabbit", name), "true", `${label} ${name}`);
    }
    // Streams are read with a limit or not at all.
    t.true(Number(option(file, "oslo_messaging_rabbit", "rabbit_qos_prefetch_count")) > 0, label);
    // Classic mirrored queues, which RabbitMQ 4 does not have.
    t.false(file.content.includes("rabbit_ha_queues"), label);
    const service = file.step.split("-")[0]!;
    const [login, port, vhost] = requiresTls(file.cloud)
      ? [
          `${service}${file.cloud.security.generation > 1 ? "-2" : ""}:\${secret:${service}-bus}`,
          5671,
          service.replace("nova", ""),
        ]
      : ["openstack:${secret:rabbitmq-openstack}", 5672, ""];
    t.is(
      option(file, "DEFAULT", "transport_url"),
      `rabbit://${hostsWith(file.cloud, "controller")
        .map(({ addresses }) => `${login}@${addresses.management}:${port}`)
        .join(",")}/${vhost}`,
      label,
    );
  }
});

test("a database is reached through the internal VIP, by the account of its service, and not waited for for ever", (t) => {
  const connections = texts(OPENSTACK).flatMap((file) =>
    [...file.content.matchAll(/^connection = (.*)$/gm)].map(([, url]) => ({ ...file, url: url! })),
  );
  t.deepEqual(
    [
      ...new Set(connections.map(({ step, url }) => `${step} ${/\/(\w+)\?/.exec(url)![1]!}`)),
    ].sort(),
    [
      "cinder-configure cinder",
      "glance-configure glance",
      "keystone-configure keystone",
      "neutron-configure neutron",
      "nova-configure nova",
      "nova-configure nova_api",
      "placement-configure placement",
    ],
  );
  for (const { cloud, host, path: file, step, url, content } of connections) {
    const account = step.replace("-configure", "");
    const { poolSize, poolOverflow } = cloud.database;
    const label = `${host}:${file}`;
    t.true(
      url.startsWith(`mysql+pymysql://${account}:\${secret:${account}-db}@${cloud.vips.internal}/`),
      label,
    );
    const query = new URLSearchParams(url.split("?")[1]);
    t.is(query.get("charset"), "utf8mb4", label);
    t.is(query.get("read_timeout"), String(60 * cloud.timeFactor), label);
    t.is(query.get("write_timeout"), String(60 * cloud.timeFactor), label);
    for (const [name, value] of [
      ["connection_recycle_time", 600],
      ["max_pool_size", poolSize],
      ["max_overflow", poolOverflow],
      ["max_retries", -1],
    ] as const) {
      const found = [...content.matchAll(new RegExp(`^${name} = (.*)$`, "gm"))];
      t.true(found.length >= 1, `${label} ${name}`);
      for (const [, each] of found) t.is(each, String(value), `${label} ${name}`);
    }
  }
});

test("what checks tokens asks the internal API, and takes what a service says for a user whose token has run out", (t) => {
  const files = texts(OPENSTACK).filter(({ content }) => content.includes("[keystone_authtoken]"));
  t.deepEqual([...new Set(files.map(({ step }) => step.replace("-configure", "")))].sort(), [
    "cinder",
    "glance",
    "neutron",
    "nova",
    "placement",
  ]);
  for (const file of files) {
    const { cloud, host, step } = file;
    const service = step.replace("-configure", "");
    const of = (name: string): string | undefined => option(file, "keystone_authtoken", name);
    t.is(
      of("auth_url"),
      `http${requiresTls(cloud) ? "s" : ""}://${cloud.vips.internal}:5000/v3`,
      host,
    );
    t.is(of("www_authenticate_uri"), `${publicOf(cloud)}:5000/v3`, host);
    t.is(of("username"), service);
    t.is(of("password"), `\${secret:${service}}`);
    t.is(of("service_token_roles"), "service");
    t.is(of("service_token_roles_required"), "true");
    t.is(of("interface"), "internal");
    t.is(of("region_name"), cloud.region);
    // A dead controller's cache must not delay the others.
    t.is(of("memcached_servers"), "127.0.0.1:11211");
  }
});

test("both sides of the metadata service sign with the same secret", (t) => {
  const wanted = "${secret:neutron-metadata}";
  for (const file of texts(/neutron_ovn_metadata_agent\.ini$/)) {
    t.is(option(file, "DEFAULT", "metadata_proxy_shared_secret"), wanted);
    t.is(option(file, "DEFAULT", "nova_metadata_host"), file.cloud.vips.internal);
  }
  for (const file of texts(/nova\.conf$/).filter(({ step }) => step === "nova-configure")) {
    t.is(option(file, "neutron", "metadata_proxy_shared_secret"), wanted);
    t.is(option(file, "neutron", "service_metadata_proxy"), "true");
  }
});

test("Nova's services can run beside those of the next release, and stop before systemd kills them", (t) => {
  const files = texts(/nova\.conf$/);
  t.true(files.some(({ step }) => step === "nova-compute-configure"));
  for (const file of files) {
    t.is(option(file, "upgrade_levels", "compute"), "auto");
    t.true(Number(option(file, "DEFAULT", "graceful_shutdown_timeout")) < 15);
  }
});

test("packets are switched in the kernel, or in userspace by a bridge that has the tunnels' address", (t) => {
  for (const { name } of [development, five]) {
    const cloud = cloudOf(clouds.find((each) => each.name === name)!);
    const userspace = cloud.neutron.datapath === "userspace";
    t.is(userspace, name === development.name);
    const zones = name === five.name ? ",availability-zones=nova:North" : "";
    const starts = stepsOf(plans.get(name)!).filter(
      ({ document: { step } }) => step.service === "ovn-chassis" && step.stage === "start",
    );
    for (const { document } of starts) {
      const { host } = document.step;
      const { addresses, roles } = cloud.hosts.find((each) => each.name === host)!;
      const files = [...filesOn(plans.get(name)!, host).keys()];
      const params = document.params as Record<string, string | string[]>;
      const ids = params.external_ids as string[];
      const gateway = roles.includes("network");
      t.true(ids.includes(`ovn-encap-ip=${addresses.tunnel}`));
      t.true(ids.includes(`ovn-bridge-datapath-type=${userspace ? "netdev" : "system"}`));
      t.true(ids.includes(`ovn-cms-options=${gateway ? `enable-chassis-as-gw${zones}` : ""}`));
      t.true(ids.includes(`ovn-bridge-mappings=${gateway ? "external:br-ex" : ""}`));
      t.deepEqual(params.providers, gateway ? ["external:br-ex:prv0"] : []);
      t.is(params.bridge_address, userspace ? `${addresses.tunnel}/24` : "");
      const networks = files.filter((file) => file.startsWith("/etc/systemd/network/"));
      t.deepEqual(networks, [
        ...(userspace ? ["/etc/systemd/network/40-br-tun.network"] : []),
        ...(userspace && roles.includes("compute") ? ["/etc/systemd/network/40-taps.network"] : []),
        ...(userspace ? ["/etc/systemd/network/40-tun0.network"] : []),
        ...(gateway ? ["/etc/systemd/network/zz-prv0.network"] : []),
      ]);
    }
  }
});

test("servers run in hardware or in software, and each console and each server's memory goes over the management network", (t) => {
  const files = texts(/nova\.conf$/).filter(({ step }) => step === "nova-compute-configure");
  t.true(files.length >= 4);
  for (const file of files) {
    const { management } = file.cloud.hosts.find(({ name }) => name === file.host)!.addresses;
    const kvm = file.cloud.nova.virtType === "kvm";
    t.is(kvm, file.cloud.stack === five.stack);
    t.is(option(file, "libvirt", "virt_type"), kvm ? "kvm" : "qemu");
    // Its group has a CPU model.
    const withKvm = file.host === "foxtrot" ? "custom" : "host-model";
    t.is(option(file, "libvirt", "cpu_mode"), kvm ? withKvm : "none");
    t.is(option(file, "libvirt", "images_type"), "rbd");
    t.is(option(file, "libvirt", "live_migration_inbound_addr"), management);
    t.is(option(file, "vnc", "server_listen"), management);
    t.true(option(file, "vnc", "novncproxy_base_url")!.startsWith(`${publicOf(file.cloud)}:6080/`));
  }
});
