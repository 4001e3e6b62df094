import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { createInterface } from "node:readline";
import test, { type ExecutionContext } from "ava";
import { Downloads } from "../../cli/import/download";
import type { Plan } from "../../cli/import/plan";
import { vSphereRemote } from "../../cli/import/sources/vsphere";
import { MIB, rawDisk, World } from "./support/world";

// vSphere, against govmomi's simulator with a real disk in its datastore.

const USER = "importer@vsphere.local";

/** @param descriptions OVF files, for more VMs. */
async function simulate(
  t: ExecutionContext,
  world: World,
  ...descriptions: readonly string[]
): Promise<Record<"datastore" | "host" | "source" | "thumbprint", string>> {
  process.env.VSPHERE_PASSWORD = "right";
  execFileSync("go", ["build", "-buildvcs=false", "-o", world.at("vcsim"), "."], {
    cwd: path.join(__dirname, "support/vcsim"),
  });
  const simulator = spawn(world.at("vcsim"), descriptions, {
    env: { ...process.env, TMPDIR: world.at("") },
    stdio: ["pipe", "pipe", "inherit"],
  });
  t.teardown(() => simulator.kill());
  const [line] = (await once(createInterface(simulator.stdout), "line")) as [string];
  const found = JSON.parse(line) as Record<"datastore" | "host" | "thumbprint", string>;
  return { ...found, source: `vsphere://${USER}@${found.host}` };
}

test.serial("a VM has the same plan from vSphere as from its export", async (t) => {
  const world = await World.start(t);
  const original = fs.readFileSync(path.join(__dirname, "../fixtures/import/router.ovf"), "utf8");
  const variants = {
    asleep: original,
    "twin-bsd": original,
    "twin-cluster": original
      .replace(
        "6</rasd:ResourceType>",
        '$&<vmw:Config vmw:key="sharedBus" vmw:value="physicalSharing"/>',
      )
      .replace("<rasd:InstanceID>3<", "<rasd:ElementName>SCSI controller 0</rasd:ElementName>$&"),
    "twin-windows": original
      .replace("freebsd13_64Guest", "windows2019srv_64Guest")
      .replace('value="bios"', 'value="efi"'),
  };
  const files = Object.entries(variants).map(([name, text]) => {
    rawDisk(world.at(`${name}-system.img`), 8);
    rawDisk(world.at(`${name}-data.img`), 16);
    fs.writeFileSync(world.at(`${name}.ovf`), text.replaceAll("router", name));
    return world.at(`${name}.ovf`);
  });
  const { source, thumbprint } = await simulate(t, world, ...files);
  /** Without what says where the data is. An export is off, and can't tell whether it ran. */
  const essence = ({ flavors, notes, projects }: Plan): unknown =>
    JSON.parse(
      JSON.stringify({ flavors, notes, projects }, (key, value: unknown) =>
        ["from", "id", "outage", "running"].includes(key) ? undefined : value,
      ),
    );
  const direct = await world.plan([`${source}/twin-*`], { thumbprint });
  t.deepEqual(essence(direct), essence(await world.plan(files.slice(1))));
  t.like(direct.projects[0]!.servers, [
    {
      system: "other",
      convert: false,
      disks: [{ bus: "scsi", properties: { hw_scsi_model: "vmpvscsi", hw_vif_model: "vmxnet3" } }],
    },
    {
      blockers: [
        "it shares disks with other VMs (SCSI controller 0 sharedBus). Fix: detach them, and turn sharing off",
      ],
    },
    { system: "windows", convert: true, firmware: "uefi", secureBoot: true },
  ]);
  const asleep = await world.plan([`${source}/asleep`], { thumbprint });
  t.regex(asleep.projects[0]!.servers[0]!.blockers.join(), /^it is suspended/);
});

test.serial("a VM of vSphere is shut down and imported", async (t) => {
  const world = await World.start(t);
  const { datastore, host, source, thumbprint } = await simulate(t, world);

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
  const direct = await vSphereRemote({ kind: "vsphere", host, user: USER, thumbprint });
  await t.throwsAsync(direct.version(disk, web), {
    message: /expected web to be off, got poweredOn/,
  });
  await t.throwsAsync(direct.check([{ ...web!, disks: [] }], []), {
    message: /the plan lacks its disk \[LocalDS_0\]/,
  });
  await world.run(plan, { servers: ["web"] });
  t.true(world.said.includes(`web: shutting down at ${host}`));
  t.true(world.cloud.holds("web-0", flat));
  t.false((await world.plan([`${source}/web`], { thumbprint })).projects[0]!.servers[0]!.running);

  // A download that ends early goes on from there.
  const offered = await direct.offer!(disk, "1");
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

  await direct.version(disk, web);
  fs.utimesSync(flat, 0, 0);
  await t.throwsAsync(direct.version(disk, web), { message: /has changed since the copy began/ });
});
