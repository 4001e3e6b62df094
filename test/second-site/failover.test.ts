import * as fs from "node:fs";
import { connect, createServer, type Server } from "node:net";
import test from "ava";
import { serversOf } from "../../cli/import/api";
import { joinProject } from "../../cli/import/target/projects";
import { type Guest, Guests } from "../../components/access/guests";
import { eventually, type Thing } from "../../components/access/openstack";
import { privateFolder } from "../../components/util/files";
import { printed, seconds, sleep } from "../support/lab";
import { OneHost } from "../support/one-host";

// The first of two clouds loses power during a copy. Its server starts in the second, and returns. The log has the figures.

const [PROJECT, PORT] = ["shop", 8411];
const [first, second] = [
  new OneHost("firstsite", "10.84.", 8),
  new OneHost("secondsite", "10.87.", 8),
];
const keys = privateFolder(PROJECT);
const relays: Server[] = [];
let relayed = 0;
let web: Guest;

test.after.always(async () => {
  for (const relay of relays) relay.close();
  await Promise.all([first.dispose(), second.dispose()]);
});

/** The labs don't reach each other, so this machine passes the connections on. */
function relay(from: OneHost, to: OneHost): void {
  const [here, there] = [from.lab.cloud.lab.machineAddresses.management, to.lab.cloud.vips.public];
  const server = createServer((near) => {
    const far = connect(PORT, there);
    near.pipe(far).pipe(near);
    near.on("data", ({ length }: Buffer) => (relayed += length));
    for (const end of [near, far])
      end.on("error", () => {
        near.destroy();
        far.destroy();
      });
  });
  relays.push(server.listen(PORT, here));
}

async function serverAt(site: OneHost) {
  const api = await site.admin();
  const [project] = await api.get<Thing[]>("identity", `/projects?name=${PROJECT}`, "projects");
  const [found] = await serversOf(api, project!.id);
  const all = Object.values(found!.addresses).flat();
  const floating = all.find((each) => each["OS-EXT-IPS:type"] === "floating")!.addr!;
  const ssh = (command: string) => new Guests(api, PROJECT, keys).ssh(floating, command);
  return { ...found!, fixed: all.filter(({ addr }) => addr !== floating), ssh };
}

/** Each second, the server writes the time to its own disk, and then to its volume. */
const DISKS = ["/dev/vda seek=1000000", "/dev/vdb"];
const CLOCK = `while sleep 1; do now=$(date +%s); ${DISKS.map((disk) => `echo $now | sudo dd of=${disk} conv=sync,fsync`).join("; ")}; done`;
const TIMES = DISKS.map(
  (disk) => `sudo dd if=${disk.replace("seek", "skip")} count=1 | head -c 10; echo`,
).join("; ");
const CHECKSUM = "sudo dd if=/dev/vdb bs=1M count=200 iflag=direct | sha256sum";

test.serial("a server is copied to the second cloud, and a test boots it there", async (t) => {
  for (const [site, address] of [
    [first, "10.84.0.1"],
    [second, "10.87.0.1"],
  ] as const) {
    const servers = site === first ? [{ project: PROJECT }] : [];
    site.change({ secondSite: { address, everyMinutes: 1, servers } });
    await site.setSecret("second-site", "q3Vx9LmT0aZr7KcW1yBn5HdE8uJf2GsP");
    t.is(await site.up(), 0);
  }
  relay(first, second);
  relay(second, first);
  const api = await first.admin();
  const project = await api.post<Thing>("identity", "/projects", "project", {
    project: { name: PROJECT },
  });
  const guests = new Guests(await joinProject(api, project), PROJECT, keys);
  await guests.prepare();
  const began = Date.now();
  web = await guests.boot("web");
  await guests.reached(web);
  t.log(`a plain boot took ${seconds(Date.now() - began)} s`);
  await guests.attach(web, await guests.volume("data"));
  await guests.ssh(web.floating, `(${CLOCK}) </dev/null >/dev/null 2>&1 &`);
  const since = Date.now() / 1000;
  await eventually("a copy with the volume", 600, async () => {
    const { servers } = JSON.parse(await second.on("one", "openstack-ha-second-site status")) as {
      servers: { time: number }[];
    };
    return (servers[0]?.time ?? 0) > since + 5 || undefined;
  });

  const bootId = () => guests.ssh(web.floating, "cat /proc/sys/kernel/random/boot_id");
  const before = await bootId();
  t.is(await second.cloud("failover", "--test", "--output", "failover.md"), 0);
  t.log(fs.readFileSync("failover.md", "utf8"));
  fs.rmSync("failover.md");
  t.is(await bootId(), before);
  t.deepEqual(await (await second.admin()).get("compute", "/servers?all_tenants=1", "servers"), []);
});

test.serial("the first loses power during a copy, and the second takes over", async (t) => {
  const original = await serverAt(first);
  await original.ssh("sudo dd if=/dev/urandom of=/dev/vdb bs=1M seek=1 count=60 conv=fsync");
  const bytes = relayed;
  await eventually(
    "a copy under way",
    300,
    () => Promise.resolve(relayed - bytes > 2 ** 22 || undefined),
    20,
  );
  const cut = Date.now();
  await printed(`lab power off one -s ${first.stack}`);
  const began = Date.now();
  t.is(await second.cloud("failover", "--yes"), 0);
  const copy = await serverAt(second);
  const [own, volume] = (await eventually("its answer", 300, () => copy.ssh(TIMES)))
    .split("\n")
    .map(Number);
  t.log(
    `it answered after ${seconds(Date.now() - began)} s, and lost ${Math.round(cut / 1000 - volume!)} s of writes`,
  );
  t.true(own! >= volume! && own! - volume! < 30, `${own} and ${volume}`);
  t.deepEqual(copy.fixed, original.fixed);
});

test.serial("the first returns without starting the server, and gets it back whole", async (t) => {
  const copy = await serverAt(second);
  await copy.ssh("sudo dd if=/dev/urandom of=/dev/vdb bs=1M seek=100 count=4 conv=fsync");
  const [checksum, bytes] = [await copy.ssh(CHECKSUM), relayed];
  const starts = () => first.on("one", "cat /var/log/libvirt/qemu/*.log | grep -c 'starting up'");
  await printed(`lab power on one -s ${first.stack}`);
  await eventually("the first site's answer", 1500, async () => {
    const { servers } = JSON.parse(await first.on("one", "openstack-ha-second-site status")) as {
      servers: { active: boolean }[];
    };
    return !servers[0]!.active || undefined;
  });
  await sleep(60_000);
  t.is(await starts(), "1");

  t.is(await first.cloud("failover", "--yes"), 0);
  const original = await serverAt(first);
  t.is(original.id, web.id);
  t.is(await eventually("its answer", 300, () => original.ssh(CHECKSUM)), checksum);
  t.is((await serverAt(second)).status, "SHUTOFF");
  t.log(`the way back sent ${Math.round((relayed - bytes) / 2 ** 20)} MiB`);
});
