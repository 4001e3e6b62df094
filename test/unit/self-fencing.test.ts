import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import test, { type ExecutionContext } from "ava";
import { eventually } from "../../components/access/openstack";

// components/openstack/self-fencing/self_fencing.py as it is, with programs that are files: an address is silent while silent/ADDRESS
// is there, and nova-compute runs while `nova` is. The others write what they were told to `did`.

const OPENSTACK = path.join(__dirname, "../../components/openstack");
const PROGRAMS = {
  fping: `shift 3; for address; do [ -e "$FOLDER/silent/$address" ] || echo "$address"; done; echo "$1" >>"$FOLDER/pings"`,
  nft: 'if grep -q drop; then echo hide; else echo show; fi >>"$FOLDER/did"',
  "ovs-ofctl": 'echo "$2" >>"$FOLDER/did"',
  pgrep: "exit 1",
  systemctl: `if [ "$1" = reboot ]; then echo reboot >>"$FOLDER/did"; elif [ -e "$FOLDER/nova" ]; then echo 42; else echo 0; fi`,
};
const [VOTERS, MONITORS] = [
  ["silent/v1", "silent/v2"],
  ["silent/m1", "silent/m2"],
];
const BLOCKED = "blocked/192.0.2.1";

async function start(t: ExecutionContext) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-self-fencing-"));
  const at = (name: string) => path.join(folder, name);
  const add = (...names: string[]) => {
    for (const name of names) fs.writeFileSync(at(name), "");
  };
  const free = createServer().listen(0, "127.0.0.1");
  await once(free, "listening");
  const { port } = free.address() as AddressInfo;
  await once(free.close(), "close");
  for (const name of ["bin", "blocked", "silent"]) fs.mkdirSync(at(name));
  for (const [name, script] of Object.entries(PROGRAMS))
    fs.writeFileSync(at(`bin/${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  add("did", "nova", "pings");
  const config = {
    has_switch: true,
    listen: ["127.0.0.1", port],
    others: [{ addresses: ["m1", "m2", "m3"], least: 2 }],
    seconds: 1,
    storage: "192.0.2.1",
    vips: ["192.0.2.10"],
    voters: { addresses: ["v1", "v2", "v3"], least: 2 },
  };
  fs.writeFileSync(at("config"), JSON.stringify(config));
  const program = spawn("python3", [`${OPENSTACK}/self-fencing/self_fencing.py`, at("config")], {
    detached: true,
    env: {
      FOLDER: folder,
      PATH: `${at("bin")}:${process.env.PATH}`,
      PYTHONDONTWRITEBYTECODE: "1",
      PYTHONPATH: `${OPENSTACK}/instance-ha:${__dirname}/support/nova`,
    },
    stdio: ["ignore", "ignore", "inherit"],
  });
  t.teardown(() => {
    if (program.exitCode === null) process.kill(-program.pid!, "SIGKILL");
    fs.rmSync(folder, { recursive: true });
  });
  const read = (name: string) => fs.readFileSync(at(name), "utf8").split("\n").slice(0, -1);
  const until = (what: string, is: () => boolean) =>
    eventually(what, 240, () => Promise.resolve(is() || undefined), 100);
  const did = () => [...new Set(read("did"))].sort();
  const looks = async (count: number) => {
    add("pings");
    await until("more looks", () => read("pings").filter((each) => each === "v1").length > count);
  };
  await looks(0);
  return {
    add,
    ask: () => text(connect(port, "127.0.0.1")),
    did,
    does: (what: string) => until(what, () => did().includes(what)),
    looks,
    remove: (...names: string[]) => {
      for (const name of names) fs.rmSync(at(name));
    },
  };
}

test("without the management network, a host hides its VIPs, and its servers keep theirs", async (t) => {
  const host = await start(t);
  host.add(...VOTERS);
  await host.looks(3);
  host.remove(...VOTERS);
  await host.does("show");
  t.deepEqual(host.did(), ["hide", "show"]);
});

test("a host that was cut off stays silent until Ceph confirms that it isn't replaced", async (t) => {
  const host = await start(t);
  host.add(...VOTERS, ...MONITORS, "no-quorum");
  await host.does("add-flow");
  host.remove(...VOTERS, ...MONITORS);
  await host.looks(2);
  t.false(host.did().includes("del-flows"));
  host.remove("no-quorum");
  await host.does("del-flows");
  t.false(host.did().includes("reboot"));
});

test("one that finds itself on the blocklist reboots, and its servers never answer again", async (t) => {
  const host = await start(t);
  host.add(...VOTERS, ...MONITORS);
  await host.does("add-flow");
  host.add(BLOCKED);
  host.remove(...VOTERS, ...MONITORS);
  await host.does("reboot");
  t.false(host.did().includes("del-flows"));
});

test("a question reboots only a host that is on the blocklist and not clean", async (t) => {
  const host = await start(t);
  t.is(await host.ask(), "running\n");
  await host.looks(1);
  host.remove("nova");
  host.add(BLOCKED);
  t.is(await host.ask(), "clean\n");
  await host.looks(1);
  t.deepEqual(host.did(), []);
  host.add("nova");
  t.is(await host.ask(), "running\n");
  await host.does("reboot");
});
