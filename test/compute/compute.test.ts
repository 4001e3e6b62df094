import * as fs from "node:fs";
import test from "ava";
import { type Guest, Guests } from "../../components/access/guests";
import { eventually, type Json, OpenStack } from "../../components/access/openstack";
import { onHost } from "../../components/access/ssh";
import { committed, Scratch } from "../cloud/support/scratch";
import { type Lab, openLab, power } from "../support/lab";

/** A running and a stopped server outlive the death, the draining and the removal of their hosts. The tests are one story. */

const STACK = "computetest";
const HOST = "OS-EXT-SRV-ATTR:host";

let scratch: Scratch;
let lab: Lab;
let api: OpenStack;
let guests: Guests;
let running: Guest;
let stopped: Guest;

const up = (): Promise<number | null> => scratch.cloud("up", "--yes", "--skip-first-server");
const show = ({ id }: Guest): Promise<Json> => api.get("compute", `/servers/${id}`, "server");
const stop = ({ id }: Guest): Promise<Json> =>
  api.ask("POST", "compute", `/servers/${id}/action`, { "os-stop": null });

async function on(name: string, command: string): Promise<string> {
  const host = lab.cloud.hosts.find((each) => each.name === name)!;
  return (await onHost(STACK, host, command, { limitSeconds: 60 })).trim();
}

async function service(host: string): Promise<Json | undefined> {
  return (
    await api.get<Json[]>("compute", `/os-services?binary=nova-compute&host=${host}`, "services")
  )[0];
}

async function becomes(guest: Guest, status: string, host: string): Promise<void> {
  await eventually(
    `${guest.name} ${status} on ${host}`,
    240,
    async () => {
      const server = await show(guest);
      if (server.status === status && server[HOST] === host && !server["OS-EXT-STS:task_state"])
        return true;
      throw new Error(`${String(server.status)} on ${String(server[HOST])}`);
    },
    3000,
  );
}

/** How often libvirt has started the server's QEMU on a host. */
async function boots(guest: Guest, host: string): Promise<number> {
  const logs = await on(host, "find /var/log/libvirt/qemu -name '*.log' -exec cat {} +");
  return logs.split(`-uuid ${guest.id}`).length - 1;
}

/** A disk that was made again from the image has another id. */
async function disks(): Promise<string[]> {
  return Promise.all(
    [running, stopped].map(({ id }) =>
      on("ctl1", `rbd info --format json vms/${id}_disk | jq -er .id`),
    ),
  );
}
let firstDisks: string[];

/** Changes the stack file, as Pulumi has formatted it. */
function edit(from: RegExp | string, to: string): void {
  const text = fs.readFileSync(scratch.config, "utf8");
  const changed = text.replace(from, to);
  if (changed === text) throw new Error(`the stack file has no ${String(from)}`);
  fs.writeFileSync(scratch.config, changed);
}

test.before(async () => {
  scratch = new Scratch(STACK, committed("10.93."));
  if ((await up()) !== 0) throw new Error("the lab did not come up");
  lab = openLab(STACK);
  api = await OpenStack.admin(lab.outputs);
  guests = new Guests(api, "compute");
  await guests.prepare();
  [running, stopped] = await Promise.all([
    guests.boot("running", "cmp1"),
    guests.boot("stopped", "cmp1"),
  ]);
  await stop(stopped);
  await becomes(stopped, "SHUTOFF", "cmp1");
  firstDisks = await disks();
});

test.after.always(async () => {
  await scratch.dispose();
  guests.close();
});

test.serial(
  "a host dies: its stopped server moves without a boot, and an old request doesn't stop the other",
  async (t) => {
    await power(lab, "off", "cmp1");
    await stop(running);
    await becomes(running, "ACTIVE", "cmp2");
    await becomes(stopped, "SHUTOFF", "cmp2");
    t.deepEqual([await boots(running, "cmp2"), await boots(stopped, "cmp2")], [1, 0]);
    await eventually(
      "cmp1 in service",
      420,
      async () => (await service("cmp1"))?.status === "enabled" || undefined,
      3000,
    );
    await eventually("the old request on cmp1", 120, () =>
      on(
        "cmp1",
        `grep 'Dropped stop_instance of server ${running.id}' /var/log/nova/nova-compute.log`,
      ),
    );
    t.is((await show(running)).status, "ACTIVE");
  },
);

test.serial("a host is drained: its stopped server migrates cold, without a boot", async (t) => {
  const before = await boots(stopped, "cmp1");
  edit(/^( +)id: 22$/m, "$&\n$1state: drained");
  t.is(await up(), 0);
  t.like(await show(running), { status: "ACTIVE", [HOST]: "cmp1" });
  t.like(await show(stopped), { status: "SHUTOFF", [HOST]: "cmp1" });
  t.is(await boots(stopped, "cmp1"), before);
  const moves = await api.get<Json[]>(
    "compute",
    `/os-migrations?instance_uuid=${stopped.id}`,
    "migrations",
  );
  t.like(moves[0], { migration_type: "migration", status: "confirmed" });
});

test.serial("instance HA is switched off, and stops", async (t) => {
  edit("state: drained", "state: active");
  edit(/^( +)id: 21$/m, "$&\n$1state: absent");
  edit(/^config:$/m, "config:\n  openstack-ha:instanceHa: {enabled: false}");
  t.is(await up(), 0);
  t.is(
    await on(
      "ctl1",
      "systemctl show --value -p ActiveState -p UnitFileState openstack-ha-instances",
    ),
    "inactive\ndisabled",
  );
});

test.serial(
  "a dead host is removed: its servers move with their disks, and Nova, Placement and OVN forget it",
  async (t) => {
    await power(lab, "off", "cmp1");
    const { id } = (await service("cmp1"))!;
    await api.ask("PUT", "compute", `/os-services/${String(id)}`, {
      status: "disabled",
      forced_down: true,
    });
    edit(/- name: cmp1.*(?=- name: cmp2)/s, "");
    t.is(await up(), 0);
    t.like(await show(running), { status: "ACTIVE", [HOST]: "cmp2" });
    t.like(await show(stopped), { status: "SHUTOFF", [HOST]: "cmp2" });
    t.is(await boots(stopped, "cmp2"), 0);
    t.deepEqual(await disks(), firstDisks);
    t.is(await service("cmp1"), undefined);
    const providers = await api.get<Json[]>(
      "placement",
      "/resource_providers",
      "resource_providers",
    );
    t.deepEqual(
      providers.map(({ name }) => name),
      ["cmp2"],
    );
    const chassis = await on(
      "ctl1",
      "ovn-sbctl --no-leader-only --bare --columns name list Chassis",
    );
    t.deepEqual(chassis.match(/cmp\d/g), ["cmp2"]);
    await guests.reached(running);
  },
);
