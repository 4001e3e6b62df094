import test from "ava";
import { readStackFile } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";
import { filesOn } from "./support/rendered";

const SYSCTL = "/etc/sysctl.d/90-openstack-ha.conf";
const WATCHDOG = "/etc/openstack-ha/watchdog.json";

const HOSTS = [
  ...[1, 2, 3].map((n) => ({
    name: `ctl${n}`,
    id: 10 + n,
    roles: ["controller", "network", "storage"],
  })),
  { name: "cmp1", id: 21, roles: ["compute"] },
];

// prettier-ignore
const LIMITS = [
  // Host, file, the number's place, its value on servers and in the lab.
  ["ctl1", SYSCTL, /tcp_retries2 = (\d+)/, 6, 4],
  ["cmp1", SYSCTL, /tcp_retries2 = (\d+)/, 8, 4],
  ["ctl1", "/etc/haproxy/haproxy.cfg", /inter (\d+)ms fall/, 2000, 500],
  ["ctl1", "/etc/haproxy/haproxy.cfg", /timeout connect (\d+)s/, 5, 1],
  ["ctl1", "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf", /suspect_timeout=PT([\d.]+)S/, 5, 1.5],
  ["ctl1", "/etc/rabbitmq/rabbitmq.conf", /poll_interval = (\d+)/, 5000, 1000],
  ["ctl1", "/etc/keystone/keystone.conf", /memcache_socket_timeout = (\S+)/, 1, 0.2],
  ["ctl1", WATCHDOG, /"haproxy.service": {\s*"seconds": ([\d.]+)/, 10, 1.5],
  ["ctl1", WATCHDOG, /"nova-api.service": {\s*"busy_seconds": (\d+)/, 660, 660],
] as const;

for (const [stack, column] of [
  ["libvirt", 3],
  ["dev", 4],
] as const) {
  test.serial(`the stack ${stack} has the time limits of its backend`, async (t) => {
    const plan = await planOf(
      { ...readStackFile(`Pulumi.${stack}.yaml`), hosts: HOSTS, timeFactor: 1 },
      { stack },
    );
    for (const row of LIMITS) {
      const [host, file, place] = row;
      const found = place.exec(filesOn(plan, host).get(file)!.content)?.[1];
      t.is(Number(found), row[column], `${host} ${file} ${place.source}`);
    }
  });
}

for (const [timeFactor, command, node] of [
  [1, "40", undefined],
  [2, "80", "14"],
  [20, "120", "120"],
] as const) {
  test.serial(`timeFactor ${timeFactor} applies to both sides of Erlang's handshake`, async (t) => {
    const plan = await planOf(
      {
        ...readStackFile("Pulumi.libvirt.yaml"),
        hosts: HOSTS,
        security: { tls: "required" },
        timeFactor,
      },
      { stack: "libvirt" },
    );
    const { content } = filesOn(plan, "ctl1").get("/etc/rabbitmq/rabbitmq-env.conf")!;
    t.is(/_CTL_.* net_setuptime (\d+)/.exec(content)?.[1], command);
    t.is(/_SERVER_.* net_setuptime (\d+)/.exec(content)?.[1], node);
  });
}
