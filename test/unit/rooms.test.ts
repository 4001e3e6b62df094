import test from "ava";
import { PARTS } from "../../cli/operations/drill/parts";
import { servicesOf } from "../../components/core/catalogue";
import { hostLife } from "../../components/guards/host-life";
import { needMajority } from "../../components/procedures/reboot";
import { monitors } from "../../components/shared/ceph-client/ceph-client";
import { domainsOf, lossOf } from "../../plan/domains";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { waitsFor } from "./support/order";
import { planOf, stepsOf } from "./support/plan";
import { filesOf } from "./support/rendered";

// Two rooms and a witness.

const ALL = ["controller", "compute", "network", "storage"];
const SMALLEST: Record<string, [room: string | undefined, roles: string[], more?: Options]> = {
  e1: ["east", ALL],
  e2: ["east", ["storage"]],
  e3: ["east", ["compute", "storage"]],
  w1: ["west", ALL],
  w2: ["west", ["storage"]],
  far: ["office", ["witness"]],
};

function options(changes: Partial<typeof SMALLEST> = {}, more: Options = {}): Options {
  const hosts = Object.entries({ ...SMALLEST, ...changes }).flatMap(([name, host], i) =>
    host ? { name, id: 11 + i, roles: host[1], failureDomain: host[0], ...host[2] } : [],
  );
  const all = { ...readStackFile("Pulumi.dev.yaml"), hosts, ...more };
  return JSON.parse(JSON.stringify(all)) as Options;
}

const cloud = parsedCloud(options(), "dev");
const names = (all: readonly { name: string }[]) => all.map(({ name }) => name).join(" ");

test("Ceph, its monitors and the zones follow the rooms", (t) => {
  t.like(cloud.ceph, { failureDomain: "rack", minReplicas: 2, replicas: 4 });
  t.is(names(monitors(cloud.hosts)), "e1 e2 w1 w2 far");
  t.deepEqual(
    cloud.hosts.flatMap(({ availabilityZone }) => availabilityZone ?? []),
    ["east", "east", "west"],
  );
  const kept = parsedCloud(options({ w1: ["West", ALL, { availabilityZone: "nova" }] }), "dev");
  t.is(kept.hosts[3]!.availabilityZone, undefined);
});

test("the cloud survives either room and the witness", (t) => {
  const losses = domainsOf(cloud).map((domain) => lossOf(cloud, domain));
  t.deepEqual(
    losses.map(({ domain, isFatal, loses }) => [domain, isFatal, loses]),
    ["east", "office", "west"].map((domain) => [domain, false, []]),
  );
  t.regex(losses[0]!.stops.join(), /2 of 3 compute hosts. They start in the other room/);
});

for (const [what, given, expected] of [
  ["two witnesses", options({ more: ["attic", ["witness"]] }), /far is the witness already/],
  ["a witness with more roles", options({ far: ["office", ["witness", "compute"]] }), /no other/],
  ["a witness in a room", options({ far: ["East", ["witness"]] }), /fail with that room/],
  ["a host in no room", options({ e3: [undefined, ["compute"]] }), /name the host's room/],
  ["a third room", options({ e3: ["north", ["compute"]] }), /got east, north, west/],
  [
    "unequal controllers",
    options({ e2: ["east", ALL], e3: ["east", ALL] }),
    /got 3 in east and 1 in west/,
  ],
  ["one storage host in a room", options({ w2: undefined }), /storage hosts in west.*got 1/],
  [
    "the drain of one of two",
    options({ w2: ["west", ["storage"], { state: "drained" }] }),
    /got 1/,
  ],
  ["three copies", options({}, { ceph: { replicas: 3 } }), /ceph.replicas.*expected 4/],
  ["copies by host", options({}, { ceph: { failureDomain: "host" } }), /expected rack/],
  ["three copies for a write", options({}, { ceph: { minReplicas: 3 } }), /writes would stop/],
] as const)
  test(`it refuses ${what}`, (t) => {
    t.throws(() => parsedCloud(given, "dev"), { message: expected });
  });

test("a whole room can be absent, but no controller reboots while the witness is", (t) => {
  const absent = { state: "absent" };
  t.notThrows(() =>
    parsedCloud(options({ w1: ["west", ALL, absent], w2: ["west", ["storage"], absent] }), "dev"),
  );
  needMajority(cloud, cloud.hosts[0]!);
  const alone = parsedCloud(options({ far: ["office", ["witness"], absent] }), "dev");
  t.throws(
    () => {
      needMajority(alone, alone.hosts[0]!);
    },
    { message: /got 1 of 3/ },
  );
});

test("a controller can be exchanged, and the witness moves no host to another zone", (t) => {
  t.notThrows(() => parsedCloud(options({ e2: ["east", ALL] }), "dev"));
  const known = cloud.hosts.slice(0, -1).map(({ availabilityZone: _, ...host }) => host);
  t.regex(hostLife(known, cloud).refusals[0]!, /e1 would move .* availabilityZone to nova/);
});

test("no two services of a host have the same port", (t) => {
  const all = parsedCloud(options({}, { serverBackups: { repository: "/mnt/servers" } }), "dev");
  for (const host of all.hosts) {
    const ports = servicesOf(all, host)
      .flatMap((each) => each.ports)
      .map(({ port, protocol }) => `${port}/${protocol}`);
    t.deepEqual(ports, [...new Set(ports)]);
  }
});

test("the drill cuts the link and each room, and asks first", (t) => {
  t.deepEqual(
    [...PARTS.link!(cloud), ...PARTS.room!(cloud)].map(({ cutsPower, title }) => [
      title,
      cutsPower,
    ]),
    ["Cut the link between the rooms", "Switch off east", "Switch off west"].map((title) => [
      title,
      true,
    ]),
  );
});

test("the witness votes in each cluster, after the controllers, and takes no request", async (t) => {
  const witness = cloud.hosts.at(-1)!;
  t.deepEqual(
    servicesOf(cloud, witness).filter(({ frontends, upgrade }) => frontends ?? upgrade),
    [],
  );
  const plan = await planOf(options());
  const file = (host: string, path: string) =>
    filesOf(plan).find((each) => each.host === host && each.path === path)!.content;
  const address = witness.addresses.management;
  t.true(file("e1", "/etc/corosync/corosync.conf").includes(`host: ${address}`));
  t.true(file("e1", "/etc/rabbitmq/rabbitmq.conf").includes("rabbit@far"));
  t.regex(file("far", "/etc/systemd/system/openstack-ha-arbitrator.service"), /gcomm:.*11,.*14 /);
  for (const path of ["/etc/haproxy/haproxy.cfg", "/etc/haproxy/tls-proxy.cfg"])
    t.false(file("e1", path).includes(address), path);
  t.notRegex(file("e1", "/etc/nova/nova.conf"), new RegExp(`${address}:567`));
  for (const step of ["rabbitmq-start", "ovn-bootstrap", "ovn-start", "ceph-bootstrap"])
    t.true(waitsFor(plan, `${step}-far`).has(`${step}-w1`), step);
  const own = stepsOf(plan).filter(({ document }) => document.step.host === "far");
  t.false(own.some(({ resource }) => resource.name === "ceph-start-far"));
  for (const port of ["4567", "25672", "6643", "3300"])
    t.regex(
      file("e1", "/etc/openstack-ha/firewall.nft"),
      new RegExp(`saddr \\{[^}]*${address}[^}]*\\} tcp dport \\{[^}]*\\b${port}\\b`),
    );
});
