import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { eventually } from "../../components/access/openstack";

// components/openstack/instance-ha/instance-ha.py as it is, with programs and a Nova that are files: a host is silent while
// silent/HOST is there, reports to Nova while reports/HOST is there, and its BMC writes power/HOST.

const PROGRAM = path.join(__dirname, "../../components/openstack/instance-ha/instance-ha.py");
/** With its holds in the test's folder. */
const START = `import importlib, os, sys
sys.path.insert(0, ${JSON.stringify(path.dirname(PROGRAM))})
program = importlib.import_module("instance-ha")
program.NO_FENCING = os.environ["FOLDER"] + "/held"
program.main()`;
const HOSTS = ["cmp1", "cmp2", "cmp3", "cmp4", "cmp5"];
const PROGRAMS = {
  crm_node: "echo 1",
  // Pacemaker's last fencing and the node attribute, both in seconds.
  stonith_admin: `[ "$1" = --history ] || exec touch "$FOLDER/asked"
echo "<result><fence_event status='success' action='reboot' completed='$(date -d "@$(cat "$FOLDER/fenced")" '+%F %T.5 %:z')'/></result>"`,
  planner: 'if grep -qs cmp1 "$FOLDER/servers/second"; then cat "$FOLDER/plan"; else echo {}; fi',
  crm_attribute: 'cat "$FOLDER/ran-until"',
  fping:
    'for address; do if [ -e "$FOLDER/silent/$address" ] || [ -e "$FOLDER/silent/${address%.*}" ]; then echo "$address"; fi; done; echo "$*" >>"$FOLDER/pings"',
  ip: '[ ! -e "$FOLDER/$5" ] || echo address',
  // A host that is switched on answers again.
  bmc: `while IFS= read -r line; do export "\${line?}"; done
[ ! -e "$FOLDER/broken/$host" ] || { echo "$host" >"$FOLDER/asked"; exit 1; }
[ ! -e "$FOLDER/slow" ] || { sleep 5; [ "$action" != off ] || sleep 60; }
[ "$action" != off ] || [ -e "$FOLDER/wrong" ] || : >"$FOLDER/silent/$host"
case $action in
status) [ "$(cat "$FOLDER/power/$host")" = on ] || exit 2 ;;
*) [ "$action" = off ] || rm -f "$FOLDER/silent/$host"; echo "$action" >"$FOLDER/power/$host" ;;
esac`,
};

interface Special {
  /** By server. */
  readonly details?: Record<string, object>;
  /** By host. */
  readonly disks?: Record<string, string>;
  /** A host that is a controller too. */
  readonly controller?: string;
  readonly silentSeconds?: number;
  /** The hosts of one of two rooms. */
  readonly room?: readonly string[];
  /** Where the hosts say whether they are clean. */
  readonly port?: number;
}

class Cloud {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-instances-"));
  readonly program: ChildProcess;
  said = "";

  constructor(t: ExecutionContext, servers: Record<string, string>, special: Special = {}) {
    this.write("details", JSON.stringify(special.details ?? {}));
    const disks = {
      ...Object.fromEntries(HOSTS.map((host) => [host, "rbd:vms"])),
      ...special.disks,
    };
    for (const name of [
      "bin",
      "silent",
      "reports",
      "broken",
      "held",
      "power",
      "servers",
      "blocked",
    ])
      fs.mkdirSync(this.at(name), { recursive: true });
    for (const [name, script] of Object.entries(PROGRAMS))
      fs.writeFileSync(this.at(`bin/${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    for (const host of HOSTS) this.write(`power/${host}`, "on\n");
    for (const [server, host] of Object.entries(servers)) this.write(`servers/${server}`, host);
    const fence = (host: string) => ({
      agent: this.at("bin/bmc"),
      parameters: { host },
      seconds: 270,
    });
    const hosts = Object.fromEntries(
      HOSTS.map((host) => {
        const storage = `${host}.storage`;
        const tunnel = `${host}.tunnel`;
        return [
          host,
          {
            addresses: [host, storage],
            ...(host === special.controller
              ? { cluster: { controllers: 3, option: "--reboot", seconds: 60 } }
              : { fence: fence(host) }),
            storage,
            tunnel,
          },
        ] as const;
      }),
    );
    const cutOff = {
      backends: ["ceph"],
      hosts: Object.fromEntries(
        HOSTS.map((host, i) => [host, { ask: "127.0.0.1", storage: `192.0.2.${i + 1}` }]),
      ),
      port: special.port ?? 0,
    };
    const witnesses = { gateways: ["cmp1.tunnel", "net1"], monitors: ["mon1", "mon2", "mon3"] };
    this.write(
      "config",
      JSON.stringify({
        cloud: {},
        cut_off: special.room ? cutOff : null,
        disks,
        hosts,
        planner: this.at("bin/planner"),
        rooms: special.room ? [special.room] : [],
        silent_seconds: special.silentSeconds ?? 8,
        tunnel_network: "tunnel",
        vip: "vip",
        ...witnesses,
      }),
    );
    for (const address of ["vip", "tunnel"]) this.write(address);
    this.program = spawn("python3", ["-c", START, this.at("config")], {
      detached: true,
      env: {
        FOLDER: this.folder,
        HOSTS: HOSTS.join(" "),
        PATH: `${this.at("bin")}:${process.env.PATH}`,
        PYTHONDONTWRITEBYTECODE: "1",
        PYTHONPATH: path.join(__dirname, "support/nova"),
      },
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.program.stdout!.setEncoding("utf8").on("data", (text: string) => (this.said += text));
    t.teardown(() => {
      // With its programs, which write to the folder.
      process.kill(-this.program.pid!, "SIGKILL");
      fs.rmSync(this.folder, { recursive: true });
    });
  }

  at(name: string): string {
    return path.join(this.folder, name);
  }

  write(name: string, text = ""): void {
    fs.writeFileSync(this.at(name), text);
  }

  read(name: string): string {
    return fs.readFileSync(this.at(name), "utf8").trim();
  }

  /** Until the program has pinged the hosts so many times more. */
  async looks(count: number): Promise<void> {
    this.write("pings");
    await until(`${count} looks`, () => this.read("pings").split("cmp5.storage").length > count);
  }

  /** Until a server is on none of the dead hosts cmp1 and cmp2. */
  async escapes(server: string): Promise<void> {
    await until(`${server} elsewhere`, () => /cmp[345]/.test(this.read(`servers/${server}`)));
  }

  /** Until a file has that text. */
  async becomes(name: string, text: string): Promise<void> {
    await until(`${name}: ${text}`, () => this.read(name) === text);
  }
}

async function until(what: string, is: () => boolean): Promise<void> {
  await eventually(what, 240, () => Promise.resolve(is() || undefined), 100);
}

test("of two dead hosts none gets the other's servers, and both are switched on again", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1", two: "cmp2", three: "cmp3" });
  cloud.write("silent/cmp1");
  cloud.write("silent/cmp2");
  await cloud.escapes("one");
  await cloud.escapes("two");
  for (const host of ["cmp1", "cmp2"]) {
    await cloud.becomes(`power/${host}`, "on");
    t.false(fs.existsSync(cloud.at(`silent/${host}`)));
  }
});

test("servers go to the hosts of the plan in its order, and then those that it has no room for", async (t) => {
  const cloud = new Cloud(t, { left: "cmp1", second: "cmp1", urgent: "cmp1" });
  cloud.write("plan", JSON.stringify({ urgent: "cmp5", second: "cmp4" }));
  cloud.write("silent/cmp1");
  await cloud.becomes("servers/left", "cmp2");
  t.deepEqual([cloud.read("servers/urgent"), cloud.read("servers/second")], ["cmp5", "cmp4"]);
  t.is(cloud.read("actions"), "evacuate urgent\nevacuate second\nevacuate left");
});

test("a host that this controller doesn't reach, but that reports to Nova, is left alone", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  cloud.write("reports/cmp1");
  cloud.write("silent/cmp1");
  await until("a decision", () => cloud.said.includes("cmp1 doesn't answer here, but has just"));
  t.is(cloud.read("power/cmp1"), "on");
  fs.rmSync(cloud.at("reports/cmp1"));
  await cloud.becomes("servers/one", "cmp2");
});

test("a host that is being installed keeps its power, until its hold is five minutes old", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  for (const file of ["held/cmp1", "silent/cmp1"]) cloud.write(file);
  await cloud.looks(8);
  t.deepEqual([cloud.read("power/cmp1"), cloud.read("servers/one")], ["on", "cmp1"]);
  const old = new Date(Date.now() - 360_000);
  fs.utimesSync(cloud.at("held/cmp1"), old, old);
  await cloud.becomes("servers/one", "cmp2");
});

test("a host without the storage network is evacuated once, and gets no servers until it has the network", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  for (const file of ["reports/cmp1", "silent/cmp1.storage", "silent/mon1"]) cloud.write(file);
  await cloud.becomes("servers/one", "cmp2");
  await cloud.becomes("power/cmp1", "on");
  await cloud.looks(5);
  t.is(cloud.said.match(/switched off/g)?.length, 1);
  t.notRegex(cloud.said, /in service again/);
  fs.rmSync(cloud.at("silent/cmp1.storage"));
  await until("cmp1 in service", () => cloud.said.includes("cmp1: in service again"));
});

test("a host without the tunnel network stays on, its servers migrate, and it gets none until it has the network", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  cloud.write("silent/cmp1.tunnel");
  await cloud.becomes("servers/one", "cmp2");
  // As on a controller without an address on that network.
  fs.rmSync(cloud.at("tunnel"));
  await cloud.looks(15);
  t.is(cloud.read("actions"), "os-migrateLive one");
  t.notRegex(cloud.said, /switched off|in service again/);
  cloud.write("tunnel");
  fs.rmSync(cloud.at("silent/cmp1.tunnel"));
  await until("cmp1 in service", () => cloud.said.includes("cmp1: in service again"));
});

test("a server that can't migrate is asked for once, and is evacuated if its host dies", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  for (const file of ["full", "actions", "silent/cmp1.tunnel"]) cloud.write(file);
  await cloud.becomes("actions", "os-migrateLive one");
  await cloud.looks(15);
  t.is(cloud.read("actions"), "os-migrateLive one");
  fs.rmSync(cloud.at("full"));
  cloud.write("silent/cmp1");
  await cloud.becomes("servers/one", "cmp2");
  t.is(cloud.read("actions"), "os-migrateLive one\nevacuate one");
});

for (const [network, what, ...silent] of [
  ["storage", "most Ceph monitors are", "mon1", "mon2"],
  ["storage", "another host is", "cmp2.storage"],
  ["tunnel", "the other gateway is", "net1"],
] as const)
  test(`a host without the ${network} network is left alone if ${what} silent there too`, async (t) => {
    const cloud = new Cloud(t, { one: "cmp1" });
    for (const address of [...silent, `cmp1.${network}`]) cloud.write(`silent/${address}`);
    await cloud.looks(35);
    t.is(cloud.said, "");
    t.is(cloud.read("servers/one"), "cmp1");
  });

test("a BMC that doesn't answer holds up no other host's servers", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1", two: "cmp2" });
  cloud.write("broken/cmp1");
  cloud.write("silent/cmp1");
  await until("a question to its BMC", () => fs.existsSync(cloud.at("asked")));
  cloud.write("silent/cmp2");
  await cloud.escapes("two");
  t.is(cloud.read("servers/one"), "cmp1");
});

test("a controller that loses the VIP leaves the host off, and goes on when it has the VIP again", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  cloud.write("full");
  cloud.write("silent/cmp1");
  await cloud.becomes("power/cmp1", "off");
  fs.rmSync(cloud.at("vip"));
  await setTimeout(3000);
  fs.rmSync(cloud.at("full"));
  // It asks for a server again after 20 s.
  await setTimeout(25_000);
  t.is(cloud.read("power/cmp1"), "off");
  t.is(cloud.read("servers/one"), "cmp1");
  cloud.write("vip");
  await cloud.becomes("servers/one", "cmp2");
  await cloud.becomes("power/cmp1", "on");
});

test("a server that takes long to start elsewhere is asked for once", async (t) => {
  const cloud = new Cloud(t, { slow: "cmp1" });
  cloud.write("silent/cmp1");
  await cloud.becomes("servers/slow", "cmp2");
  await cloud.becomes("power/cmp1", "on");
  t.is(cloud.read("servers/slow"), "cmp2");
});

test("a host that can't be fenced is disabled, but neither forced down nor evacuated", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  for (const file of ["cmp1.service", "actions", "broken/cmp1", "silent/cmp1"]) cloud.write(file);
  await until("a word to Nova", () => cloud.read("cmp1.service") !== "");
  t.like(JSON.parse(cloud.read("cmp1.service")), { is_forced_down: false, status: "disabled" });
  t.is(cloud.read("actions"), "");
  fs.rmSync(cloud.at("silent/cmp1"));
  await until("cmp1 in service", () => cloud.said.includes("cmp1: in service again"));
});

test("a host that still answers when its BMC reports power off is not evacuated", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  for (const file of ["actions", "wrong", "silent/cmp1.storage"]) cloud.write(file);
  await until("a decision", () => cloud.said !== "");
  t.regex(cloud.said, /cmp1 answers, but its BMC reports power off/);
  await cloud.looks(3);
  t.is(cloud.read("actions"), "");
});

test("a BMC may need 5 s to answer and 60 s to switch the power", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" });
  for (const file of ["slow", "silent/cmp1"]) cloud.write(file);
  await until("a decision", () => cloud.said !== "");
  t.regex(cloud.said, /^cmp1: .* switched off/);
  await cloud.becomes("servers/one", "cmp2");
});

test("a host that is silent for less than silentSeconds stays on", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" }, { silentSeconds: 600 });
  cloud.write("silent/cmp1");
  await cloud.looks(12);
  t.is(cloud.said, "");
});

/** A cloud whose host cmp1 has died with these servers, after the evacuation. */
async function afterDeath(
  t: ExecutionContext,
  details: Record<string, object>,
  disks: Record<string, string> = {},
): Promise<Cloud> {
  const servers = Object.fromEntries(Object.keys(details).map((name) => [name, "cmp1"]));
  const cloud = new Cloud(t, servers, { details, disks });
  for (const file of ["actions", "silent/cmp1"]) cloud.write(file);
  await until("the end of the evacuation", () => cloud.said.includes("started on other hosts"));
  return cloud;
}

test("a server with a local disk waits for its host", async (t) => {
  const details = { local: {}, scratch: { image: {}, ephemeral: 1 }, volume: { image: {} } };
  const cloud = await afterDeath(t, details, { cmp1: "qcow2", cmp2: "qcow2" });
  t.is(cloud.read("actions"), "evacuate volume");
  t.regex(cloud.said, /server local stays: no other host has its disks/);
});

test("a server on a volume leaves a host with local disks, also if it has an image's id", async (t) => {
  const details = { data: { devices: ["/dev/vdb"] }, root: { devices: ["/dev/vdb", "/dev/vda"] } };
  const cloud = await afterDeath(t, details, { cmp1: "qcow2" });
  t.is(cloud.read("actions"), "evacuate root");
  t.regex(cloud.said, /server data stays: no other host has its disks/);
});

test("a server with a disk in Ceph goes to a host that uses the same pool", async (t) => {
  const cloud = await afterDeath(t, { one: {} }, { cmp2: "qcow2", cmp3: "rbd:fast", cmp5: "lvm" });
  t.is(cloud.read("servers/one"), "cmp4");
});

test("a stopped server arrives stopped, also after an attempt that failed", async (t) => {
  const cloud = await afterDeath(t, {
    failed: { vm_state: "error", power_state: 4 },
    off: { vm_state: "stopped", power_state: 4 },
    ran: { vm_state: "error", name: "amphora-of-a-user" },
  });
  t.is(cloud.read("actions"), "evacuate failed stopped\nevacuate off stopped\nevacuate ran");
});

test("the log names each server that stays, and none holds up the host's power", async (t) => {
  const details = {
    balancer: { name: "amphora-1", project_id: "service" },
    opted: { metadata: { HA_Enabled: "False" } },
    rebuilt: { task_state: "rebuilding" },
    rescued: { vm_state: "rescued" },
    resized: { vm_state: "resized" },
    tpm: { extra_specs: { "hw:tpm_version": "2.0" } },
  };
  const cloud = await afterDeath(t, details);
  t.deepEqual(cloud.said.match(/\w+(?= stays: )/g), Object.keys(details));
  await cloud.becomes("power/cmp1", "on");
  t.is(cloud.read("actions"), "");
});

test("a controller's servers move only after Pacemaker has really fenced it", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" }, { controller: "cmp1" });
  cloud.write("power/cmp1", "untouched");
  // As after a fencing by silence, or one before the host's last start.
  cloud.write("fenced", "1000");
  cloud.write("ran-until", "1030");
  cloud.write("silent/cmp1");
  await until("a note in Nova", () => cloud.read("cmp1.service").includes("not fenced"));
  t.true(fs.existsSync(cloud.at("asked")));
  t.is(cloud.read("servers/one"), "cmp1");
  cloud.write("fenced", "2000");
  await until("the end of the evacuation", () => cloud.read("cmp1.service").includes("evacuated"));
  t.deepEqual([cloud.read("actions"), cloud.read("power/cmp1")], ["evacuate one", "untouched"]);
});

test("a controller that Pacemaker has fenced is evacuated without a wait for its silence", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" }, { controller: "cmp1", silentSeconds: 3600 });
  cloud.write("fenced", "1000");
  cloud.write("ran-until", "1030");
  cloud.write("silent/cmp1");
  await cloud.looks(5);
  t.is(cloud.read("servers/one"), "cmp1");
  cloud.write("fenced", "2000");
  await cloud.becomes("servers/one", "cmp2");
});

test("a silent room is cut off from Ceph, and comes back only after a clean start", async (t) => {
  const answers: string[] = [];
  let state = "running";
  const host = createServer((socket) => {
    answers.push(state);
    socket.end(`${state}\n`);
  });
  await new Promise<void>((resolve) => host.listen(0, "127.0.0.1", resolve));
  t.teardown(() => host.close());
  const details = {
    ceph: { attached_volumes: [{ id: "ceph@ceph#ceph" }] },
    lvm: { attached_volumes: [{ id: "ceph@ceph#ceph" }, { id: "vol1@lvm#lvm" }] },
    pinned: { zone: "west" },
  };
  const room = ["cmp1", "cmp2", "cmp3"];
  const { port } = host.address() as AddressInfo;
  const servers = { ceph: "cmp1", lvm: "cmp1", pinned: "cmp1", two: "cmp2" };
  const cloud = new Cloud(t, servers, { details, port, room });
  const blocked = () => fs.readdirSync(cloud.at("blocked"));
  for (const name of room)
    for (const file of [`${name}.service`, `broken/${name}`, `silent/${name}`]) cloud.write(file);
  await until("all three cut off", () =>
    room.every((name) => cloud.read(`${name}.service`).includes(": cut off")),
  );
  t.deepEqual(blocked(), ["192.0.2.1", "192.0.2.2", "192.0.2.3"]);
  for (const name of ["ceph", "two"]) t.regex(cloud.read(`servers/${name}`), /cmp[45]/);
  t.regex(cloud.said, /server lvm stays: it has a volume outside of Ceph/);
  t.regex(cloud.said, /server pinned stays: its owner has chosen/);

  for (const name of room) fs.rmSync(cloud.at(`silent/${name}`));
  const asked = answers.length;
  await until("more questions", () => answers.length > asked + 12);
  t.is(blocked().length, 3);
  t.notRegex(cloud.said, /in service again/);
  state = "clean";
  await until("all in service", () => cloud.said.match(/in service again/g)?.length === 3);
  t.deepEqual(blocked(), []);
});

test("without Ceph's blocklist, no server of a silent host moves", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1" }, { room: ["cmp1"] });
  for (const file of ["no-quorum", "cmp1.service", "broken/cmp1", "silent/cmp1"]) cloud.write(file);
  await until("a note in Nova", () => cloud.read("cmp1.service").includes("not fenced"));
  t.is(cloud.read("servers/one"), "cmp1");
  fs.rmSync(cloud.at("no-quorum"));
  await cloud.becomes("servers/one", "cmp2");
});

test("a volume outside of Ceph moves once the BMC has switched the host off", async (t) => {
  const details = { lvm: { attached_volumes: [{ id: "vol1@lvm#lvm" }] } };
  const cloud = new Cloud(t, { lvm: "cmp1" }, { details, room: ["cmp1"] });
  for (const file of ["cmp1.service", "broken/cmp1", "silent/cmp1"]) cloud.write(file);
  await until("a note in Nova", () => cloud.read("cmp1.service").includes(": cut off"));
  t.is(cloud.read("servers/lvm"), "cmp1");
  fs.rmSync(cloud.at("broken/cmp1"));
  await cloud.becomes("servers/lvm", "cmp2");
});
