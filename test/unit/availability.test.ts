import test from "ava";
import { hostsWith } from "../../components/config";
import { requiresTls } from "../../components/core/tls-stages";
import { parsedCloud } from "../fixtures/config/fixtures";
import { alone, clouds } from "./support/clouds";
import { planOf, stepsOf } from "./support/plan";
import { filesOf } from "./support/rendered";

// What keeps a cloud alive when a host dies, in the files and parameters of every example cloud.

for (const { name, options, stack } of clouds) {
  test.serial(`${name}: a cluster knows all its members, and its smaller part stops`, async (t) => {
    const cloud = parsedCloud(options, stack);
    const [controllers, tls] = [hostsWith(cloud, "controller"), requiresTls(cloud)];
    const addresses = controllers.map((host) => host.addresses.management);
    const servers = (port: number): string =>
      addresses.map((each) => (tls ? `ssl:${each}:1${port}` : `tcp:${each}:${port}`)).join(",");
    const files = filesOf(await planOf(options, { stack }));
    for (const host of controllers) {
      const own = host.addresses.management;
      const expected: Readonly<Record<string, readonly string[]>> = {
        "/etc/corosync/corosync.conf": controllers.map((each) => `        name: ${each.name}\n`),
        "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf": [
          `\nbind_address = ${own}\n`,
          // All members can lose power at once.
          "\ninnodb_flush_log_at_trx_commit = 1\n",
          `\nwsrep_cluster_address = gcomm://${addresses.join(",")}\n`,
        ],
        "/etc/rabbitmq/rabbitmq.conf": [
          ...controllers.map((each, i) => `config.nodes.${i + 1} = rabbit@${each.name}\n`),
          "\ncluster_partition_handling = autoheal\n",
          "\ndefault_queue_type = quorum\n",
          tls ? `\nlisteners.ssl.1 = ${own}:5671\n` : `\nlisteners.tcp.1 = ${own}:5672\n`,
        ],
        "/etc/memcached.conf": [`\n-l ${tls ? "127.0.0.1" : own}\n`],
        "/etc/default/ovn-central": [
          `--ovn-northd-nb-db=${servers(6641)} `,
          `--ovn-northd-sb-db=${servers(6642)}`,
        ],
        "/etc/haproxy/haproxy.cfg": [
          " on-marked-down shutdown-sessions",
          "    option srvtcpka\n",
          ` unix@/run/haproxy/mariadb-${host.name}.sock check`,
          ...["check", "client", "connect", "queue", "server"].map(
            (each) => `    timeout ${each} `,
          ),
        ],
        "/etc/sysctl.d/90-openstack-ha.conf": ["\nnet.ipv4.ip_nonlocal_bind = 1\n"],
      };
      const written = files.filter((each) => each.host === host.name);
      t.deepEqual(
        Object.keys(expected).filter((path) => !written.some((file) => file.path === path)),
        name === alone.name ? ["/etc/default/ovn-central"] : [],
        `files that ${host.name} lacks`,
      );
      for (const file of written) {
        for (const text of expected[file.path] ?? [])
          t.true(file.content.includes(text), `${host.name}:${file.path}: ${text}`);
        // A member that joins itself founds a cluster of its own.
        const joined = [...file.content.matchAll(/cluster-remote-addr=([\d.]+)/g)];
        t.is(joined.length, file.path === "/etc/default/ovn-central" ? 2 : 0, file.path);
        for (const [, member] of joined)
          t.true(member !== own && addresses.includes(member!), `${host.name} joins ${member!}`);
      }
    }
    for (const { content, path } of files.filter((each) =>
      /\/system\/[^/]+\.service$/.test(each.path),
    ))
      t.regex(content, /^(Restart=always|Type=oneshot)$/m, path);
  });

  test.serial(
    `${name}: Pacemaker fences every controller and keeps addresses with HAProxy`,
    async (t) => {
      const steps = stepsOf(await planOf(options, { stack }));
      const told = steps
        .filter(({ resource }) => resource.name.startsWith("pacemaker-bootstrap-"))
        .map(({ document }) => document.params as Record<"resources" | "constraints", string>);
      t.is(new Set(told.map((each) => JSON.stringify(each))).size, 1, "controllers agree");
      const { constraints, resources } = told[0]!;
      const settings = (told[0] as unknown as { options: string[] }).options;
      t.true(
        settings.includes("stonith-enabled=true") && settings.includes("no-quorum-policy=freeze"),
      );
      for (const { name: host } of hostsWith(parsedCloud(options, stack), "controller")) {
        t.regex(resources, new RegExp(`name="pcmk_host_list" value="${host}"`));
        t.regex(constraints, new RegExp(`rsc="fence-${host}" node="${host}" score="-INFINITY"`));
      }
      for (const vip of ["vip-internal", "vip-public"])
        t.regex(constraints, new RegExp(`rsc="${vip}" with-rsc="haproxy-clone" score="INFINITY"`));
      const primitives = resources.match(/<primitive [^]*?<\/primitive>/g)!;
      // The health check queries the fencing devices.
      for (const each of primitives.filter((text) => !text.includes('class="stonith"')))
        t.regex(each, /name="monitor" interval="\d+m?s" timeout="\d+s"/);
    },
  );
}
