import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import test from "ava";
import { startCeph } from "./support/real-ceph";
import { Proxmox } from "./support/proxmox";
import { MIB, rawDisk, World } from "./support/world";

// Proxmox's disks in a real Ceph.

test("a linked clone is copied while it runs, and only its changes after the shutdown", async (t) => {
  const conf = await startCeph(t);
  const [world, pve] = [await World.start(t), new Proxmox(t)];
  const rbd = (...words: readonly string[]): string =>
    execFileSync("rbd", ["-c", conf, ...words], { encoding: "utf8", stdio: "pipe" });
  const [base, image] = ["vms/site/base-9000-disk-0", "vms/site/vm-100-disk-0"];
  rbd("namespace", "create", "vms/site");
  rbd("import", rawDisk(pve.at("base"), 64, [0, 9, 20, 63]), base);
  rbd("snap", "create", `${base}@__base__`);
  rbd("snap", "protect", `${base}@__base__`);
  rbd("clone", `${base}@__base__`, image);
  rbd("snap", "create", `${image}@before-upgrade`);

  const path = `rbd:${image}:conf=${conf}`;
  /** Like QEMU, it opens the image with librbd, and takes its lock. */
  const client = (work: string): string[] => [
    "/usr/bin/python3",
    "-uc",
    `import rados, rbd
cluster = rados.Rados(conffile="${conf}")
cluster.connect()
pool = cluster.open_ioctx("vms")
pool.set_namespace("site")
with rbd.Image(pool, "vm-100-disk-0") as disk:
    ${work}`,
  ];
  const [python, ...words] = client(`print(disk.write(b"a" * ${MIB}, ${30 * MIB})); input()`);
  const vm = spawn(python!, words);
  t.teardown(() => vm.kill());
  await once(vm.stdout, "data");

  const volume = "ceph:base-9000-disk-0/vm-100-disk-0";
  pve.define(100, `name: web\nostype: l26\nvirtio0: ${volume},size=64M\n`);
  pve.set({
    status: { 100: "running" },
    volumes: { [volume]: { path, format: "raw", bytes: 64 * MIB } },
    lastWords: client(`disk.write(bytes([7]), ${9 * MIB}); disk.discard(${20 * MIB}, ${4 * MIB})`),
  });
  await world.run(await pve.plan(world));

  rbd("export", image, pve.at("expected"));
  t.true(world.cloud.holds("web-0", pve.at("expected")));
  t.is(fs.readFileSync(pve.at("expected"))[9 * MIB], 7);
  const said = world.said.join("\n");
  t.regex(said, /copying from a snapshot[^]*shutting down VM 100[^]*copied .* of changes/);
  t.deepEqual(rbd("snap", "ls", "--format=json", image).match(/"name":"[^"]*"/g), [
    '"name":"before-upgrade"',
  ]);
});
