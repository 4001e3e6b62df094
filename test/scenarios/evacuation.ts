import test from "ava";
import { type Guest, Guests } from "../../components/access/guests";
import { eventually, type Json, type OpenStack } from "../../components/access/openstack";
import { power } from "../support/lab";
import { hosts, site, untilRecovered } from "./support/lab";

// A running and a stopped server outlive the death, the draining and the removal of their host.

const HOST = "OS-EXT-SRV-ATTR:host";

let api: OpenStack;
let guests: Guests;
let running: Guest;
let stopped: Guest;

const on = (host: string, command: string): Promise<string> => site.on(host, command);
const show = ({ id }: Guest): Promise<Json> => api.get("compute", `/servers/${id}`, "server");
const stop = ({ id }: Guest): Promise<Json> =>
  api.ask("POST", "compute", `/servers/${id}/action`, { "os-stop": null });

async function service(host: string): Promise<Json | undefined> {
  return (
    await api.get<Json[]>("compute", `/os-services?binary=nova-compute&host=${host}`, "services")
  )[0];
}

/** @returns its host. */
function becomes(guest: Guest, status: string, where: "cmp1" | "another host"): Promise<string> {
  return eventually(
    `${guest.name} ${status} on ${where}`,
    240,
    async () => {
      const server = await show(guest);
      const isThere = (server[HOST] === "cmp1") === (where === "cmp1");
      if (server.status === status && isThere && !server["OS-EXT-STS:task_state"])
        return String(server[HOST]);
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

/** @returns the hosts of both, which have left cmp1. */
async function moved(): Promise<[string, string]> {
  return [
    await becomes(running, "ACTIVE", "another host"),
    await becomes(stopped, "SHUTOFF", "another host"),
  ];
}

/** Instead of the two before. */
async function bootBoth(): Promise<void> {
  await guests.clear();
  await guests.prepare();
  [running, stopped] = await Promise.all([
    guests.boot("running", "cmp1"),
    guests.boot("stopped", "cmp1"),
  ]);
  await stop(stopped);
  await becomes(stopped, "SHUTOFF", "cmp1");
}

const withState = (state: string): Json => ({
  hosts: hosts().map((host) => (host.name === "cmp1" ? { ...host, state } : host)),
});

test.before(async () => {
  api = await site.admin();
  guests = new Guests(api, "compute");
});

test.after.always(async () => {
  await guests.clear();
  guests.close();
});

test.serial(
  "a host dies: its stopped server moves without a boot, and an old request doesn't stop the other",
  async (t) => {
    await bootBoth();
    await power(site.lab, "off", "cmp1");
    await stop(running);
    const [first, second] = await moved();
    t.deepEqual([await boots(running, first), await boots(stopped, second)], [1, 0]);
    await untilRecovered();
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
  await bootBoth();
  t.is(await site.up(withState("drained")), 0);
  t.not((await show(running))[HOST], "cmp1");
  t.not((await show(stopped))[HOST], "cmp1");
  t.is(await boots(stopped, (await moved())[1]), 0);
  const moves = await api.get<Json[]>(
    "compute",
    `/os-migrations?instance_uuid=${stopped.id}`,
    "migrations",
  );
  t.like(moves[0], { migration_type: "migration", status: "confirmed" });
});

test.serial("instance HA is switched off, and stops", async (t) => {
  t.is(await site.up(withState("active")), 0);
  await bootBoth();
  t.is(await site.up({ ...withState("absent"), "instanceHa.enabled": false }), 0);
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
    const firstDisks = await disks();
    await power(site.lab, "off", "cmp1");
    const { id } = (await service("cmp1"))!;
    await api.ask("PUT", "compute", `/os-services/${String(id)}`, {
      status: "disabled",
      forced_down: true,
    });
    t.is(await site.up({ hosts: hosts().filter(({ name }) => name !== "cmp1") }), 0);
    const left = hosts()
      .map(({ name }) => name)
      .sort();
    t.not((await show(running))[HOST], "cmp1");
    t.not((await show(stopped))[HOST], "cmp1");
    t.is(await boots(stopped, (await moved())[1]), 0);
    t.deepEqual(await disks(), firstDisks);
    t.is(await service("cmp1"), undefined);
    const providers = await api.get<Json[]>(
      "placement",
      "/resource_providers",
      "resource_providers",
    );
    t.deepEqual(providers.map(({ name }) => name).sort(), left);
    const chassis = await on(
      "ctl1",
      "ovn-sbctl --no-leader-only --bare --columns name list Chassis",
    );
    t.deepEqual(chassis.match(/\S+/g)?.sort(), left);
    await guests.reached(running);
  },
);
