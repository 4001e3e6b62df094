import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { serversOf, volumesOf } from "../../cli/import/api";
import { readPlan, writePlan } from "../../cli/import/plan";
import { joinProject } from "../../cli/import/target/projects";
import { type Guest, Guests } from "../../components/access/guests";
import { eventually, type Thing } from "../../components/access/openstack";
import { sshConfig } from "../../components/access/ssh";
import { cloudFolder } from "../../components/util/paths";
import { quoted } from "../../components/util/text";
import { killImport, removeProject } from "../support/import";
import { printed } from "../support/lab";
import { OneHost } from "../support/one-host";

// A project moves from one lab to another while its server writes, and then again by a full copy. The log has both outages.

const [DATA_GIB, CHANGED_MIB] = [8, 82];
const PROJECT = "moving";
const FLOATING = "10.87.3.150";
const POWER_OFF = "sudo sh -c 'setsid sh -c \"sleep 1; poweroff\" </dev/null >/dev/null 2>&1 &'";

// The old cloud's Glance also holds a copy of the volume. The commands act on the one that is created last.
const old = new OneHost("movingold", "10.84.", 3 * DATA_GIB);
const next = new OneHost("movingnew", "10.87.", 2 * DATA_GIB);
const at = (file: string): string => path.join(cloudFolder(old.stack), "moving", file);

test.after.always(() => Promise.all([old.dispose(), next.dispose()]));

let guests: Guests;
let server: Guest;
let device: string;

async function contents(site: OneHost) {
  const api = await site.admin();
  const [project] = await api.get<Thing[]>("identity", `/projects?name=${PROJECT}`, "projects");
  const [[web], volumes] = [await serversOf(api, project!.id), await volumesOf(api, project!.id)];
  const image = `volumes/volume-${volumes.find(({ name }) => name === "data")!.id}`;
  return { api, image, web: web!, project: project!.id };
}

const checksum = async (site: OneHost): Promise<string> =>
  site.on("one", `rbd export --no-progress ${(await contents(site)).image} - | openssl sha256`);

const snapshots = async (): Promise<string> =>
  old.on("one", `rbd snap ls ${(await contents(old)).image}; rbd snap ls vms/${server.id}_disk`);

/** As a person would: the floating IP has to be in the new cloud's range. */
async function plan(name: string, options = ""): Promise<string> {
  const said = await printed(
    `import plan openstack:${old.stack} --project ${PROJECT} --output ${at(name)} ${options}`.trim(),
  );
  const written = readPlan(at(name));
  written.projects[0]!.servers[0]!.ports[0]!.floatingIps[0]!.address = FLOATING;
  writePlan(at(name), written);
  return said;
}

/** Runs a plan. Logs its lines with their times, and the outage: from the old server's last answer to ping until the new one's first. */
async function move(t: ExecutionContext, name: string): Promise<string> {
  const answers = [server.floating, FLOATING].map((address) => {
    const [ping, times] = [spawn("ping", ["-n", "-i", "0.5", address]), [] as number[]];
    t.teardown(() => ping.kill());
    ping.stdout.on("data", (data: Buffer) => data.includes("bytes from") && times.push(Date.now()));
    return times;
  });
  const [began, lines] = [Date.now(), [] as string[]];
  const run = spawn("./cloud", ["import", "run", at(name), "--yes"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let asked: Promise<string> | undefined;
  run.stdout.on("data", (data: Buffer) => {
    for (const line of data.toString().trimEnd().split("\n")) {
      if (line.includes("from inside now")) asked = guests.ssh(server.floating, POWER_OFF);
      lines.push(line);
      console.error(`${((Date.now() - began) / 1000).toFixed(1).padStart(6)} s  ${line}`);
    }
  });
  t.deepEqual(await once(run, "close"), [0, null]);
  await asked;
  const { api, web } = await contents(next);
  await new Guests(api, PROJECT, at("")).reached({ ...web, floating: FLOATING });
  t.log(`outage: ${((answers[1]![0]! - answers[0]!.at(-1)!) / 1000).toFixed(1)} s`);

  const sums = await Promise.all([old, next].map(checksum));
  t.regex(sums[0]!, /[\da-f]{64}/);
  t.is(sums[1], sums[0]);
  t.is(await guests.ssh(FLOATING, "cat /mnt/note"), "goodbye\n");
  t.is(await snapshots(), "");
  return lines.join("\n");
}

test.serial("two clouds of one host each come up", async (t) => {
  t.deepEqual(await Promise.all([old.up(), next.up()]), [0, 0]);
});

test.serial("the old one has a server that writes to a volume full of data", async (t) => {
  for (const site of [old, next]) await removeProject(await site.admin(), PROJECT);
  fs.rmSync(at(""), { recursive: true, force: true });
  fs.mkdirSync(at(""));
  process.env.OS_CLIENT_CONFIG_FILE = path.join(cloudFolder(old.stack), "clouds.yaml");
  const api = await old.admin();
  const member = await joinProject(
    api,
    await api.post<Thing>("identity", "/projects", "project", { project: { name: PROJECT } }),
  );
  guests = new Guests(member, PROJECT, at(""));
  await guests.prepare();
  server = await guests.boot("web");
  const { id } = await member.post<Thing>("volumev3", "/volumes", "volume", {
    volume: { name: "data", size: DATA_GIB },
  });
  await guests.volumeIs(id, "available");
  await old.fill(id, DATA_GIB);
  await guests.reached(server);
  device = await guests.attach(server, id);
  // 1 % changes after the power button, so that all of it is left for the outage.
  const writes = `dd if=/dev/urandom of=/tmp/data bs=1M count=1
cat >/etc/acpi/power <<'END'
#!/bin/bash
for ((i = 0; i < ${CHANGED_MIB}; i++)); do dd if=/tmp/data of=${device} bs=1M seek=$((i * 99)); done
echo goodbye >/mnt/note
sync
exec poweroff
END
setsid bash -c 'while sleep 1; do dd if=/dev/urandom of=${device} bs=4k count=1 seek=$((RANDOM * 64)) conv=fsync; done' </dev/null >/dev/null 2>&1 &`;
  await guests.ssh(server.floating, `sudo bash -ec ${quoted(writes)}`);
  t.is(
    await old.on("one", `rbd du --format json volumes/volume-${id} | jq .images[0].used_size`),
    String(DATA_GIB * 2 ** 30),
  );
});

test.serial("a killed import leaves the server running, and no snapshot", async (t) => {
  const said = await plan(
    "short.yaml",
    `--stop-by-nova --ceph-host root@one --ssh-config ${sshConfig(old.stack)}`,
  );
  t.regex(said, /outage: about 2 minutes, for the last changes to copy/);
  await killImport(at("short.yaml"), /data: copied 0\.50 GiB/);
  await eventually("no snapshot", 120, async () => (await snapshots()) === "" || undefined);
  t.is((await contents(old)).web.status, "ACTIVE");
});

test.serial("the project moves, and only the changes are copied after the shutdown", async (t) => {
  const said = await move(t, "short.yaml");
  t.regex(said, /^data: kept .* of an earlier copy$/m);
  const [, last] = /shutting down.*^data: copied (\S+) MiB of changes$/ms.exec(said)!;
  t.true(CHANGED_MIB <= Number(last) && Number(last) < 1.5 * CHANGED_MIB, last);
});

test.serial("the old server starts again, and moves by a full copy", async (t) => {
  const { api, project } = await contents(next);
  for (const [type, list] of [
    ["compute", "servers"],
    ["volumev3", "volumes"],
  ] as const)
    await api.removeAll(type, `/${list}`, list, () => true, `?all_tenants=1&project_id=${project}`);
  await (
    await old.admin()
  ).ask("POST", "compute", `/servers/${server.id}/action`, { "os-start": null });
  await guests.isActive(server.id);
  await guests.reached(server);
  t.regex(await plan("full.yaml"), /^note: .* has volumes in Ceph\. For a short outage/m);
  t.regex(
    await move(t, "full.yaml"),
    /from inside now.*^data: checked: its download has the checksum/ms,
  );
});
