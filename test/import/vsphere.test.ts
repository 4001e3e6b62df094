import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { Downloads } from "../../cli/operations/import/download";
import { vSphereRemote } from "../../cli/operations/import/sources/vsphere";
import { MIB, rawDisk, World } from "./support/world";

// vSphere, against govmomi's simulator with a real disk in its datastore.

test.serial("a VM of vSphere is shut down and imported", async (t) => {
  const world = await World.start(t);
  process.env.VSPHERE_PASSWORD = "right";
  execFileSync("go", ["build", "-buildvcs=false", "-o", world.at("vcsim"), "."], {
    cwd: path.join(__dirname, "support/vcsim"),
  });
  const simulator = spawn(world.at("vcsim"), {
    env: { ...process.env, TMPDIR: world.at("") },
    stdio: ["pipe", "pipe", "inherit"],
  });
  t.teardown(() => simulator.kill());
  const { datastore, host, thumbprint } = JSON.parse(
    String(await once(simulator.stdout, "data")),
  ) as Record<"datastore" | "host" | "thumbprint", string>;
  const source = `vsphere://importer@vsphere.local@${host}`;

  await t.throwsAsync(world.plan([source]), {
    message: new RegExp(`doesn't trust its certificate.* add --thumbprint ${thumbprint}$`),
  });
  await t.throwsAsync(world.plan([source], { thumbprint: "00" }), {
    message: /expected the thumbprint 00, got /,
  });
  process.env.VSPHERE_PASSWORD = "wrong";
  await t.throwsAsync(world.plan([source], { thumbprint }), {
    message: /it refuses the login\. Fix/,
  });
  process.env.VSPHERE_PASSWORD = "right";
  await t.throwsAsync(world.plan([`${source}/db*`], { thumbprint }), {
    message: /has no VM that matches db\*/,
  });

  const plan = await world.plan([source], { thumbprint, network: "lan" });
  const [blocked, web] = plan.projects[0]!.servers;
  t.is(blocked!.blockers[0], "it has snapshots. Fix: delete them in vSphere");
  t.like(web, {
    name: "web",
    flavor: "imported-2c-2g",
    firmware: "uefi",
    convert: true,
    ports: [{ addresses: ["192.0.2.10"] }],
  });
  t.notRegex(fs.readFileSync(world.at("import.yaml"), "utf8"), /right/);
  await t.throwsAsync(world.run(plan), { message: /is blocked: it has snapshots/ });
  Object.assign(blocked!, { adjust: false, convert: false, blockers: [], ports: [] });
  Object.assign(web!, { adjust: false, convert: false });
  await t.throwsAsync(
    world.run(plan),
    { message: /^DC0_H0_VM1: it has snapshots/ },
    "run looks again",
  );
  t.deepEqual(world.cloud.changes, []);

  const disk = web!.disks[0]!;
  const flat = rawDisk(
    path.join(
      datastore,
      (disk.from as { path: string }).path.replace(/^.*\] (.*)\.vmdk/, "$1-flat.vmdk"),
    ),
    64,
    [0, 30, 63],
  );
  await world.run(plan, { servers: ["web"] });
  t.true(world.said.includes(`web: shutting down at ${host}`));
  t.true(world.cloud.holds("web-0", flat));
  t.false((await world.plan([`${source}/web`], { thumbprint })).projects[0]!.servers[0]!.running);

  // A download that ends early goes on from there.
  const offered = await (
    await vSphereRemote({ kind: "vsphere", host, user: "importer@vsphere.local", thumbprint })
  ).offer(disk, "1");
  const [downloads, whole, offsets] = [
    new Downloads(world.at("again"), world.say),
    fs.readFileSync(flat),
    [] as number[],
  ];
  const remote = {
    ...offered,
    read: (offset: number) => (offsets.push(offset), offered.read(offset)),
  };
  fs.truncateSync(flat, 31 * MIB);
  await t.throwsAsync(downloads.save(disk, "1", remote), {
    message: /expected 67108864 bytes, got 32505856/,
  });
  fs.writeFileSync(flat, whole);
  const { file } = await downloads.save(disk, "1", remote);
  t.deepEqual(offsets, [0, 31 * MIB]);
  t.true(fs.readFileSync(file).equals(whole));
  t.true(fs.statSync(file).blocks * 512 < 4 * MIB);
});
