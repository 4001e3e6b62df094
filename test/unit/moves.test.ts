import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { readScript, scriptFile } from "../../components/core/document";
import { room, step } from "./support/runner";

// move_servers.py through the runner, against a double of Nova's API. The scenario drain runs it against Nova.

const HOST = "OS-EXT-SRV-ATTR:host";
const DISABLED = 'cmp2 {"status":"disabled","disabled_reason":"drained"}';
const live = (id: string, host = "null"): string =>
  `${id} {"os-migrateLive":{"host":${host},"block_migration":"auto"}}`;

const server = (id: string, status: string, more = {}): object => ({
  ...{ id, status, image: { id: "debian" }, flavor: { ephemeral: 0 }, [HOST]: "cmp2" },
  "OS-EXT-STS:power_state": ["ACTIVE", "MIGRATING"].includes(status) ? 1 : 4,
  "OS-EXT-STS:task_state": null,
  "OS-EXT-SRV-ATTR:root_device_name": "/dev/vda",
  ...more,
});

async function nova(
  t: ExecutionContext,
  servers: object[],
  { cmp2 = {}, ...more }: Record<string, object> = {},
) {
  const r = room(t);
  const computes = ["cmp1", "cmp2", "cmp3"];
  const services = computes.map((host) => ({
    ...{ id: host, host, state: "up", status: "enabled", disabled_reason: null },
    ...(host === "cmp2" && cmp2),
  }));
  const records = { asked: [], full: [], migrations: [], servers, services, ...more };
  const file = r.write("nova.json", JSON.stringify(records));
  await r.secrets({ nova: "password-of-nova" });
  const run = async (verb: string, params = {}, ...options: string[]): Promise<string> => {
    const document = step({
      step: { timeout: 200 },
      params: {
        ...{ closed: r.at("closed"), computes, disks: computes.map(() => "rbd:vms") },
        ...{ hosts: ["cmp2"], identity: "", reason: "drained", region: "", server_seconds: 100 },
        ...{ program: scriptFile("nova/move_servers.py"), servers: [], verb, ...params },
      },
      secrets: { nova: 1 },
      script: `export NOVA=${file} PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=${path.join(__dirname, "support/moves")}\n${readScript("nova/move.sh")}`,
    });
    const { stdout, stderr } = await r.apply(document, ...options);
    return (stdout + stderr).trimEnd();
  };
  return { r, run, asked: () => (JSON.parse(r.read("nova.json")) as { asked: string[] }).asked };
}

test("a drain moves running servers live and stopped ones cold, and then evacuates those in ERROR", async (t) => {
  const { asked, run } = await nova(t, [
    server("c3", "ERROR"),
    server("b2", "SHUTOFF"),
    server("a1", "ACTIVE"),
  ]);
  t.regex(await run("drain", {}, "--check"), /disabled cmp2 in Nova.*moved 2 servers off cmp2/s);
  t.deepEqual(asked(), []);
  t.is(await run("drain"), "changed: disabled cmp2 in Nova, moved 2 servers off cmp2");
  t.is(await run("evacuate"), "changed: forced down cmp2 in Nova, evacuated c3");
  t.deepEqual(asked(), [
    DISABLED,
    live("a1"),
    'b2 {"migrate":{}}',
    'b2 {"confirmResize":null}',
    'cmp2 {"forced_down":true}',
    'c3 {"evacuate":{}}',
  ]);
  for (const verb of ["drain", "evacuate"]) t.is(await run(verb), "unchanged");
});

test("a server that can't move, or would run twice or lose its disk, is named before any moves", async (t) => {
  const resized = {
    id: 0,
    instance_uuid: "d4",
    source_compute: "cmp2",
    migration_type: "resize",
    status: "finished",
  };
  const local = { disks: ["qcow2", "qcow2", "qcow2"] };
  for (const [verb, other, params, reason] of [
    ["drain", server("c3", "SUSPENDED"), {}, /got c3 \(SUSPENDED\)\. Fix: resume/],
    ["drain", server("d4", "VERIFY_RESIZE", { [HOST]: "cmp1" }), {}, /got d4 \(VERIFY_RESIZE\)/],
    [
      "drain",
      server("c3", "ERROR", { "OS-EXT-STS:power_state": 1 }),
      {},
      /no running server in ERROR/,
    ],
    ["drain", server("c3", "ERROR"), local, /server c3 .* its disk is on cmp2/],
    [
      "drain",
      server("b2", "SHUTOFF"),
      { disks: ["rbd:vms", "qcow2", "rbd:vms"] },
      /disks like those of cmp2/,
    ],
    ["empty", server("c3", "RESCUE", { "OS-EXT-STS:power_state": 1 }), {}, /got c3 \(RESCUE\)/],
    ["evacuate", server("c3", "ERROR"), {}, /got a1 \(ACTIVE\)/],
  ] as const) {
    const { asked, run } = await nova(t, [server("a1", "ACTIVE"), other], {
      migrations: [resized],
    });
    t.regex(await run(verb, params), reason);
    t.notRegex(asked().join(), /migrate|evacuate|forced/);
  }
});

test("a server with a local disk tries each host of its kind, and no other", async (t) => {
  const { asked, run } = await nova(t, [server("a1", "ACTIVE")], { full: ["cmp3"] });
  t.regex(
    await run("empty", { disks: ["rbd:vms", "qcow2", "qcow2"] }),
    /expected server a1 on another host, got it still on cmp2/,
  );
  t.deepEqual(asked().slice(1), [live("a1", '"cmp3"')]);
  const more = {
    computes: ["cmp1", "cmp2", "cmp3", "cmp4"],
    disks: ["qcow2", "qcow2", "qcow2", "rbd:vms"],
  };
  t.is(await run("empty", more), "changed: moved a1");
  t.is(asked().at(-1), live("a1", '"cmp1"'));
});

test("a server on a volume goes to a host of any kind, also if it has an image's id", async (t) => {
  const disks = ["rbd:vms", "qcow2", "rbd:vms"];
  const data = await nova(t, [server("a1", "ACTIVE", { devices: ["/dev/vdb"] })]);
  t.regex(await data.run("empty", { disks }), /disks like those of cmp2/);
  const root = await nova(t, [server("a1", "ACTIVE", { devices: ["/dev/vda"] })]);
  t.is(await root.run("empty", { disks }), "changed: disabled cmp2 in Nova, moved a1");
});

test("a drain waits for the migration of an interrupted run, and confirms it", async (t) => {
  const move = {
    id: 0,
    instance_uuid: "b2",
    source_compute: "cmp2",
    migration_type: "migration",
    status: "running",
    to: "cmp1",
  };
  const { asked, run } = await nova(
    t,
    [server("b2", "RESIZE", { "OS-EXT-STS:task_state": "resize_migrating" })],
    { migrations: [move] },
  );
  t.regex(await run("drain"), /confirmed the migration of b2$/);
  t.deepEqual(asked(), [DISABLED, 'b2 {"confirmResize":null}']);
});

test("before a reboot only running servers move, and a host that a person has disabled stays so", async (t) => {
  const servers = [server("a1", "ACTIVE"), server("b2", "SHUTOFF")];
  const usual = await nova(t, servers);
  t.is(await usual.run("empty"), "changed: disabled cmp2 in Nova, moved a1");
  t.is(await usual.run("enable"), "changed: enabled cmp2 in Nova");
  const { asked, run } = await nova(t, servers, {
    cmp2: { status: "disabled", disabled_reason: "fan" },
  });
  for (const verb of ["empty", "enable"]) await run(verb);
  t.deepEqual(asked(), [live("a1")]);
});

test("single servers move, but none while the records are those of a backup", async (t) => {
  const { asked, r, run } = await nova(t, [server("a1", "ACTIVE"), server("b2", "ACTIVE")]);
  t.is(await run("move", { hosts: [], servers: ["a1"] }), "changed: moved a1");
  r.write("closed", "closed\n");
  for (const verb of ["drain", "empty"])
    t.regex(await run(verb), /Fix: \.\/cloud restore --repair/);
  t.deepEqual(asked(), [live("a1")]);
});
