import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import type { Plan } from "../../cli/import/plan";
import { parseProxmox } from "../../cli/import/sources/proxmox-host/ssh";
import { rbdImageOf } from "../../cli/import/sources/proxmox-host/storage";
import { Proxmox } from "./support/proxmox";
import { converted, MIB, qemuImg, rawDisk, World } from "./support/world";

// A Proxmox host as the source, through a real SSH server.

const WEB = `name: web
ostype: l26
onboot: 1
tags: shop
smbios1: uuid=5e0d7c1a-0000-4000-8000-000000000100
boot: order=virtio0
virtio0: lvm:vm-100-disk-0,size=8M
`;

/** VM 100 runs, under HA. Its last write comes after five minutes of shutting down. */
async function start(t: ExecutionContext) {
  const [world, pve] = [await World.start(t), new Proxmox(t)];
  const raw = rawDisk(pve.at("lv"), 8);
  const volume = { path: pve.at("it's a $device"), device: raw, format: "raw", bytes: 8 * MIB };
  pve.define(100, WEB);
  pve.set({
    status: { 100: "running" },
    ha: { 100: "started" },
    managed: ["100"],
    volumes: { "lvm:vm-100-disk-0": volume },
    lastWords: ["qemu-io", "-f", "raw", "-c", "write -P 7 2M 4k", raw],
  });
  return { pve, raw, world };
}

const check = (world: World, plan: Plan): Promise<void> => world.run(plan, { approves: false });

test.serial("a VM is shut down cleanly, kept off, and copied from each storage", async (t) => {
  const { pve, raw, world } = await start(t);
  const [base, clone, packed] = [pve.at("base.qcow2"), pve.at("clone.qcow2"), pve.at("packed")];
  converted(rawDisk(pve.at("base"), 4), base, "qcow2");
  qemuImg("create", "-f", "qcow2", "-F", "qcow2", "-b", base, clone);
  converted(rawDisk(pve.at("third"), 4), packed, "qcow2");
  const qcow2 = { format: "qcow2", bytes: 4 * MIB };
  const [linked, onLvm] = [
    "local:9000/base-9000-disk-0.qcow2/100/vm-100-disk-0.qcow2",
    "san:vm-100-disk-0.qcow2",
  ];
  pve.set({
    volumes: {
      ...pve.state.volumes,
      [linked]: { ...qcow2, path: clone },
      [onLvm]: { ...qcow2, path: pve.at("san"), device: packed },
    },
  });
  const config = `${WEB}virtio1: ${linked},size=4M\nvirtio2: ${onLvm},size=4M\n`;
  pve.define(100, config);

  const plan = await pve.plan(world);
  const back = "qm unlock 100 && qm set 100 --onboot 1 && ha-manager set vm:100 --state started";
  t.true(plan.notes.includes(`web: import run keeps VM 100 off. To go back: ${back}`));
  await check(world, plan);
  t.is(pve.config(100), config);
  t.like(pve.state, { status: { 100: "running" }, ha: { 100: "started" } });

  await world.run(plan);
  t.is(fs.readFileSync(raw)[2 * MIB], 7);
  for (const [i, file] of [raw, pve.at("base"), pve.at("third")].entries())
    t.true(world.cloud.holds(`web-${i}`, file));
  t.like(pve.state, { status: { 100: "stopped" }, ha: { 100: "ignored" } });
  t.regex(pve.config(100), /^onboot: 0\ntags: shop;imported-\w{8}\n[^]*^lock: migrate$/m);
  t.is(world.said.filter((line) => /^web-\d: checked: .* checksums/.test(line)).length, 3);
});

test.serial("a VM that doesn't shut down keeps its power", async (t) => {
  const { pve, world } = await start(t);
  pve.set({ shutdownSeconds: 10 ** 6, ha: {}, managed: [] });
  await t.throwsAsync(world.run(await pve.plan(world)), {
    message: /got timeout\. Fix: shut it down from inside, .* To go back: .*--onboot 1/,
  });
  t.is(pve.state.status[100], "running");
  t.deepEqual(world.cloud.all("servers"), []);
});

test.serial("a VM that starts during its copy isn't imported, and is copied again", async (t) => {
  const { pve, raw, world } = await start(t);
  pve.set({ ha: {}, managed: [] });
  const plan = await pve.plan(world);
  world.onSay = (line) => {
    if (line.startsWith("web-0: copying")) pve.set({ status: { 100: "running" } });
  };
  await t.throwsAsync(world.run(plan), { message: /expected VM 100 stopped, got running/ });
  t.deepEqual(world.cloud.all("servers"), []);
  delete world.onSay;
  pve.define(100, pve.config(100).replace("lock: migrate\n", ""));
  rawDisk(raw, 8, [3]);
  await world.run(plan);
  t.true(world.cloud.holds("web-0", raw));
});

test.serial("the check finds what would fail after the shutdown", async (t) => {
  const { pve, raw, world } = await start(t);
  const plan = await pve.plan(world, "100");
  for (const [config, message] of [
    [`${WEB}lock: backup\n`, /^web: VM 100 has the lock backup\. Fix: /],
    [`${WEB}vmstate: lvm:vm-100-state-suspend\n`, /^web: VM 100 is hibernated\. Fix: /],
    [`${WEB}acpi: 0\n`, /neither ACPI nor a guest agent/],
    [`${WEB}hostpci0: 01:00.0\n`, /^web: .*hostpci0/],
    [WEB.replace("0100", "0999"), /^web: VM 100 is another VM now\. Fix: /],
  ] as const) {
    pve.define(100, config);
    await t.throwsAsync(check(world, plan), { message });
  }
  pve.define(100, WEB);
  pve.set({ status: { 100: "paused" } });
  await t.throwsAsync(check(world, plan), { message: /got paused\. Fix: run qm resume 100$/ });
  pve.set({ status: { 100: "running" } });
  fs.rmSync(raw);
  await t.throwsAsync(check(world, plan), { message: /^web-0: pve1: .*No such file.*\. Fix: / });
  fs.rmSync(pve.file(100));
  await t.throwsAsync(check(world, plan), { message: /pve1 no longer has VM 100\. Fix: / });
});

test.serial("the plan names what it leaves out, and needs the host's key", async (t) => {
  const { pve, world } = await start(t);
  pve.define(101, "name: db\n\n[old]\nname: other\n", "pve2");
  pve.define(9000, "name: debian\ntemplate: 1\n");
  fs.mkdirSync(pve.at("etc/local/lxc"));
  fs.writeFileSync(pve.at("etc/local/lxc/200.conf"), "");
  const notes = (await pve.plan(world)).notes.join("\n");
  t.regex(notes, /^the node pve2 has db \(101\)\. Fix: .* proxmox:\/\/\S+@pve2$/m);
  t.regex(notes, /^templates are left out: debian \(9000\)/m);
  t.regex(notes, /^containers don't move: 200$/m);
  await t.throwsAsync(pve.plan(world, "d?"), {
    message: /^pve1 has no VM that matches d\?, but the node pve2 has db \(101\)\. Fix: /,
  });
  fs.rmSync(pve.at("etc/local"));
  await t.throwsAsync(pve.plan(world), { message: /^pve1: expected a node of Proxmox VE, / });
  fs.writeFileSync(pve.at("known"), "");
  await t.throwsAsync(pve.plan(world), {
    message: /Host key verification failed\. Fix: make ssh .*@pve1 .*work without a question$/,
  });
});

test.serial(
  "on the host itself, a plan from a VMID.conf waits until the VM stays off",
  async (t) => {
    const { pve, raw, world } = await start(t);
    pve.installHere(t);
    pve.set({ volumes: { "lvm:vm-100-disk-0": { path: raw, format: "raw", bytes: 8 * MIB } } });
    const plan = await world.plan([pve.file(100)]);
    const refused = (message: RegExp) => t.throwsAsync(world.run(plan), { message });
    await refused(
      /got running\. Fix: run ha-manager set vm:100 --state ignored && qm shutdown 100$/,
    );
    pve.set({ status: { 100: "stopped" } });
    await refused(/^web: Proxmox's HA would start VM 100\. Fix: /);
    pve.set({ ha: {} });
    pve.define(100, `${WEB}lock: suspended\n`);
    await refused(/^web: VM 100 is hibernated/);
    pve.define(100, WEB);
    world.cloud.losesAnswer = (request) => {
      if (/^POST \S*\/volumes /.test(request)) pve.set({ status: { 100: "running" } });
      return false;
    };
    await refused(/expected VM 100 stopped, got running/);
    t.deepEqual(world.cloud.all("servers"), []);
  },
);

test("a source's address has its usual spellings, and no password or option", (t) => {
  t.deepEqual(parseProxmox("proxmox://root@pam@[2001:db8::1]:2222/web*/"), {
    login: { host: "2001:db8::1", user: "root", port: 2222 },
    pattern: "web*",
  });
  t.deepEqual(parseProxmox("proxmox://pve1/"), {
    login: { host: "pve1", user: "root" },
    pattern: "*",
  });
  for (const rest of ["root:secret@pve1", "root@-v", "-v@pve1", "root@pve1:8006", ""])
    t.notRegex(t.throws(() => parseProxmox(`proxmox://${rest}`)).message, /secret/);
});

test("an image of an external Ceph keeps its namespace and monitors", (t) => {
  t.deepEqual(
    rbdImageOf(
      String.raw`rbd:vms/a/vm-1-disk-0:conf=/c:mon_host=192.0.2.1\:6789;192.0.2.2:id=pve:keyring=/k`,
    ),
    {
      pool: "vms",
      namespace: "a",
      image: "vm-1-disk-0",
      conf: "/c",
      user: "pve",
      options: { mon_host: "192.0.2.1:6789;192.0.2.2", keyring: "/k" },
    },
  );
});
