import test from "ava";
import type { Copy, Pinned, Status } from "../../cli/failover/copies";
import { Disks } from "./support/disks";
import { until } from "./support/member";
import { startDaemon } from "./support/planned";

// Two sites' daemons with a real Ceph. The second has the pool `images` for its volumes. test/second-site has real APIs and servers.

type Side = "first" | "second";

const PROGRAM = "/usr/local/lib/openstack-ha/second-site/second_site.py";
const MIB = 2 ** 20;
let disks: Disks;
let [data, secret, key, web] = ["", "", "", ""];
/** The second site's APIs. */
let there: Disks["cloud"];

const call = (side: Side, command: string, wish: object = {}) =>
  disks.image.run(`${PROGRAM} /tmp/${side}.conf ${command}`, JSON.stringify({ id: web, ...wish }));
function must(side: Side, command: string, wish: object = {}): string {
  const { output, status } = call(side, command, wish);
  if (status !== 0) throw new Error(output);
  return output;
}
const stateAt = (side: Side): Copy | undefined =>
  (JSON.parse(must(side, "status")) as Status).servers[0];
const start = (side: Side): void => {
  startDaemon(disks.image, side, `${PROGRAM} /tmp/${side}.conf serve`);
};
const kill = (side: Side): string =>
  disks.image.must(`pkill -KILL -f '^[^ ]*python.*/tmp/${side}.conf serve'`);
const configure = (side: Side, filter: string): string =>
  disks.image.must(`text=$(jq '${filter}' /tmp/${side}.conf); echo "$text" >/tmp/${side}.conf`);
const saveThere = (): string =>
  disks.image.must("cat >/tmp/new.json; mv /tmp/new.json /tmp/there.json", JSON.stringify(there));
const original = () =>
  (
    JSON.parse(disks.image.must(`curl -sf 127.0.0.1:5000/compute/servers/${web}`)) as {
      server: { locked: boolean; metadata: object; status: string };
    }
  ).server;
const digests = (): string[] => [
  disks.digest("vms", `${web}_disk`),
  disks.digest("volumes", `volume-${data}`),
];
/** Bytes that have passed between the sites. */
const sent = (): number =>
  Number(/bytes (\d+)/.exec(disks.image.must("nft list chain ip count sent"))![1]);

async function nextCopy(to: Side): Promise<void> {
  const began = Date.now() / 1000;
  await until(`a copy at the ${to} site`, () => (stateAt(to)?.time ?? 0) > began);
}

/** As `./cloud failover` does. @returns the new volumes: for the server's own disk, for data, and for secret. */
function clones(isTest: boolean): string[] {
  return [`${web}_disk`, data, secret].map((disk) => {
    const id = crypto.randomUUID();
    const { encrypted = false, size = 1 } = disks.cloud.volumes[disk] ?? {};
    there.secrets[id] = id.replaceAll("-", "");
    there.volumes[id] = {
      ...disks.cloud.volumes[data],
      encrypted,
      encryption_key_id: id,
      id,
      size,
    };
    saveThere();
    disks.python(`rbd.RBD().create(images, "volume-${id}", ${Number(size)} * GIB)`);
    must("second", "clone", { disk, isTest, volume: id });
    return id;
  });
}
const digestsOf = (volumes: readonly string[]): string[] =>
  volumes.slice(0, 2).map((id) => disks.digest("images", `volume-${id}`));
const insideClone = (id: string, command: string): string =>
  disks.inside(id, there.secrets[id]!, command, "images");

test.before(async () => {
  disks = await Disks.start({
    secondSite: { address: "127.0.0.3", servers: [{ project: "Shop", name: "web" }] },
    secrets: { "second-site": "q3Vx9LmT0aZr7KcW1yBn5HdE8uJf2GsP" },
  });
  there = { ...disks.cloud, secrets: {}, servers: {}, volumes: {} };
  [data, secret] = [disks.volume("data", 2), disks.volume("secret")];
  key = disks.encrypt(secret);
  web = disks.server("web", [data, secret]);
  disks.server("other");
  disks.python(`write(volumes, "volume-${data}", (0, 20 * MIB), (GIB - 4096, 8192))`);
  disks.inside(secret, key, "write -P 7 500M 1M");
  saveThere();
  disks.image.must(`set -e
jq '.authority = null | .time_factor = 0.1 | .every = 6' /etc/openstack-ha/second-site.json | tee /tmp/first.conf >/tmp/second.conf
nft 'add table ip count; add chain ip count sent { type filter hook input priority 0; }; add rule ip count sent tcp dport 8411 counter'`);
  configure("first", '.login.auth_url = "http://127.0.0.1:5000/v3" | .listen = "127.0.0.2"');
  configure(
    "second",
    `.login.auth_url = "http://127.0.0.1:5001/v3" | .listen = "127.0.0.3" | .address = "127.0.0.2" | .servers = []
    | .backends.ceph = "images" | .ceph.volumes = "images" | .ceph.logins.images = .ceph.logins.volumes`,
  );
  startDaemon(disks.image, "there", "python3 /tmp/apis.py 5001 /tmp/there.json");
  start("first");
  start("second");
});
test.afterEach.always((t) => {
  if (!t.passed) t.log(disks.image.must("tail -n 20 /tmp/first.log /tmp/second.log"));
});
test.after.always(() => {
  disks.image.close();
});

test.serial(
  "a test boots from clones that stay as they are, while changes go on arriving",
  async (t) => {
    await nextCopy("second");
    t.is((JSON.parse(must("second", "status")) as Status).servers.length, 1);
    const before = digests();
    const { pinned } = JSON.parse(must("second", "pin")) as { pinned: Pinned };
    t.notRegex(JSON.stringify(pinned), new RegExp(key));
    const bytes = sent();
    disks.python(
      `write(volumes, "volume-${data}", (GIB, MIB)); write(vms, "${web}_disk", (0, 4096))`,
    );
    await nextCopy("second");
    t.true(sent() - bytes < 8 * MIB);
    const volumes = clones(true);
    t.deepEqual(digestsOf(volumes), before);
    t.notRegex(insideClone(volumes[2]!, "read -P 7 500M 1M"), /failed/);
    must("second", "unpin");
  },
);

test.serial("a stranger without the secret gets no answer", (t) => {
  disks.image.must(
    `echo wrong >/tmp/wrong; jq '.secret_file = "/tmp/wrong"' /tmp/first.conf >/tmp/stranger.conf`,
  );
  t.regex(disks.image.must(`${PROGRAM} /tmp/stranger.conf status`), /refuses TLS/);
});

test.serial("after a boot, a server stays off until the other site has answered", async (t) => {
  kill("second");
  disks.cloud.servers[web]!.metadata = { second_site: "held" };
  disks.save();
  await until("a notice", () => must("first", "notices").includes("web of shop stays off"));
  t.is(original().status, "SHUTOFF");
  start("second");
  await until("its start", () => original().status === "ACTIVE");
  t.deepEqual(original().metadata, { second_site: "copied" });
});

let taken: string[];

test.serial("a site that dies during a copy leaves all disks from the one before", async (t) => {
  await nextCopy("second");
  kill("first");
  const before = digests();
  disks.python(
    `write(vms, "${web}_disk", (20 * MIB, MIB)); write(volumes, "volume-${data}", (100 * MIB, 200 * MIB))`,
  );
  configure("first", ".send_mib = 2");
  const bytes = sent();
  start("first");
  await until("a part of the copy", () => sent() - bytes > 12 * MIB);
  kill("first");
  await until("the alert", () => must("second", "notices").includes("has a late copy"));

  must("second", "claim");
  taken = clones(false);
  t.deepEqual(digestsOf(taken), before);
  there.servers.copy = {
    ...disks.cloud.servers[web],
    ...{ id: "copy", image: "", metadata: {}, status: "ACTIVE", "OS-EXT-STS:power_state": 1 },
    "os-extended-volumes:volumes_attached": taken.map((id) => ({ id })),
  };
  for (const id of taken)
    there.volumes[id]!.attachments = [{ device: "/dev/vda", server_id: "copy" }];
  saveThere();
  must("second", "adopt", { server: "copy" });
});

test.serial("the first site returns, stops its server, and gets only the changes", async (t) => {
  disks.python(
    `write(images, "volume-${taken[0]!}", (30 * MIB, MIB)); write(images, "volume-${taken[1]!}", (MIB, 4096))`,
  );
  insideClone(taken[2]!, "write -P 9 600M 1M");
  const bytes = sent();
  start("first");
  await nextCopy("first");
  t.like(original(), { locked: true, status: "SHUTOFF" });
  // With the header of the encrypted volume. Its disks have 30 MiB of other data.
  t.true(sent() - bytes < 28 * MIB, String(sent() - bytes));
  t.regex(disks.image.must(`rbd snap ls volumes/volume-${data}`), /openstack-ha-unsent/);
});

test.serial("the way back loses nothing, and the copies go on as before", async (t) => {
  disks.python(`write(images, "volume-${taken[1]!}", (700 * MIB, 4096))`);
  for (const command of ["ask", "claim", "resume"]) must("first", command);
  t.deepEqual(digests(), digestsOf(taken));
  t.notRegex(disks.inside(secret, key, "read -P 9 600M 1M"), /failed/);
  t.like(original(), { locked: false, status: "ACTIVE" });
  t.regex(
    disks.image.must("curl -sf 127.0.0.1:5001/compute/servers/copy"),
    /"SHUTOFF".*"locked": true/,
  );
  disks.python(`write(volumes, "volume-${data}", (800 * MIB, MIB))`);
  await nextCopy("second");
  t.deepEqual(digestsOf(taken), digests());
  t.is(must("first", "notices"), "");
});

test.serial(
  "the copy of a deleted server stays for now, and the first site forgets it",
  async (t) => {
    disks.cloud.servers = {};
    disks.save();
    await until("no record at the first site", () => !stateAt("first"));
    t.like(stateAt("second"), { dropped: true, late: false });
    t.notRegex(disks.image.must("rbd ls -l vms; rbd ls -l volumes"), /@openstack-ha-copy/);
  },
);
