import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { eventually } from "../../components/access/openstack";

// components/openstack/instance-ha/instance-ha.py as it is, with programs and a Nova that are files: a host is silent while
// silent/HOST is there, reports to Nova while reports/HOST is there, and its BMC writes power/HOST.

const PROGRAM = path.join(__dirname, "../../components/openstack/instance-ha/instance-ha.py");
const HOSTS = ["cmp1", "cmp2", "cmp3", "cmp4", "cmp5"];
const PROGRAMS = {
  crm_node: "echo 1",
  fping:
    'for address; do if [ -e "$FOLDER/silent/$address" ] || [ -e "$FOLDER/silent/${address%.*}" ]; then echo "$address"; fi; done; echo "$*" >>"$FOLDER/pings"',
  ip: '[ ! -e "$FOLDER/$5" ] || echo address',
  // A host that is switched on answers again.
  bmc: `while IFS= read -r line; do export "\${line?}"; done
[ ! -e "$FOLDER/broken/$host" ] || { echo "$host" >"$FOLDER/asked"; exit 1; }
case $action in
status) [ "$(cat "$FOLDER/power/$host")" = on ] || exit 2 ;;
*) [ "$action" = off ] || rm -f "$FOLDER/silent/$host"; echo "$action" >"$FOLDER/power/$host" ;;
esac`,
};

class Cloud {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-instances-"));
  readonly program: ChildProcess;
  said = "";

  constructor(t: ExecutionContext, servers: Record<string, string>) {
    for (const name of ["bin", "silent", "reports", "broken", "power", "servers"])
      fs.mkdirSync(this.at(name), { recursive: true });
    for (const [name, script] of Object.entries(PROGRAMS))
      fs.writeFileSync(this.at(`bin/${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    for (const host of HOSTS) this.write(`power/${host}`, "on\n");
    for (const [server, host] of Object.entries(servers)) this.write(`servers/${server}`, host);
    const fence = (host: string) => ({ agent: this.at("bin/bmc"), parameters: { host } });
    const hosts = Object.fromEntries(
      HOSTS.map((host) => {
        const storage = `${host}.storage`;
        const tunnel = `${host}.tunnel`;
        return [host, { addresses: [host, storage], fence: fence(host), storage, tunnel }] as const;
      }),
    );
    const witnesses = { gateways: ["cmp1.tunnel", "net1"], monitors: ["mon1", "mon2", "mon3"] };
    this.write(
      "config",
      JSON.stringify({ cloud: {}, hosts, tunnel_network: "tunnel", vip: "vip", ...witnesses }),
    );
    for (const address of ["vip", "tunnel"]) this.write(address);
    this.program = spawn("python3", [PROGRAM, this.at("config")], {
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

  /** Until a file has that text. */
  async becomes(name: string, text: string): Promise<void> {
    await until(`${name}: ${text}`, () => this.read(name) === text);
  }
}

async function until(what: string, is: () => boolean): Promise<void> {
  await eventually(what, 120, () => Promise.resolve(is() || undefined), 100);
}

test("of two dead hosts none gets the other's servers, and both are switched on again", async (t) => {
  const cloud = new Cloud(t, { one: "cmp1", two: "cmp2", three: "cmp3" });
  cloud.write("silent/cmp1");
  cloud.write("silent/cmp2");
  await cloud.becomes("servers/one", "cmp3");
  await cloud.becomes("servers/two", "cmp3");
  for (const host of ["cmp1", "cmp2"]) {
    await cloud.becomes(`power/${host}`, "on");
    t.false(fs.existsSync(cloud.at(`silent/${host}`)));
  }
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
  await cloud.becomes("servers/two", "cmp3");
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
