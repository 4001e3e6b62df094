// What the precheck asks for, against real SSH servers on loopback: it gets in, says why it does not, and changes nothing.

import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { X509Certificate } from "node:crypto";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer as createHttpsServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import test from "ava";
import { type Cloud, networkNames } from "../../components/config";
import {
  isReached,
  type Facts,
  type HostFacts,
  type Unreached,
} from "../../components/guards/precheck/facts";
import { gather } from "../../components/guards/precheck/gather";
import { readStackFile, set, parsedCloud } from "../fixtures/config/fixtures";
import { sshKeyPair } from "../../components/secrets";
import { freePort } from "../unit/support/runner";
import { sshd } from "./support/sshd";

const folder = mkdtempSync(join(tmpdir(), "test-precheck-"));
const at = (name: string): string => join(folder, name);
const servers: ChildProcess[] = [];
const keyPair = (name: string): ReturnType<typeof sshKeyPair> =>
  sshKeyPair({ seed: "precheck", stack: "precheck", name, version: 1 });
const key = keyPair("deployer");
/** With characters that shells and curl treat specially. */
const PASSWORD = `Bmc-"pass\\word'$1`;

/** ping gets no answer from it. */
const BROADCAST = "127.255.255.255";

let openPort: number;
let facts: Facts;
let cloud: Cloud;
let before: string;
let after: string;

/** All files of the folders that packages and programs keep things in, with their sizes and times; and all packages. */
function listing(): string {
  const find = ["/etc", "/var/lib/apt", "/var/lib/dpkg", "/var/cache/apt", "/usr/local"];
  return execFileSync(
    "sh",
    ["-c", `find ${find.join(" ")} -xdev -type f -printf '%p %s %T@\\n' | sort; dpkg-query -W`],
    { encoding: "utf8", maxBuffer: 1e8 },
  );
}

/** Starts an SSH server on loopback; its port. */
async function start(name: string, authorized: string): Promise<number> {
  const port = await freePort();
  const hostKey = keyPair(name).privateKey;
  // This machine may have the real ipmitool.
  const environment = `PATH=${at("bin")}:/usr/sbin:/usr/bin:/sbin:/bin`;
  const command = sshd(at(name), { listen: `127.0.0.1:${port}`, hostKey, authorized, environment });
  const server = spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  servers.push(server);
  let log = "";
  await new Promise<void>((done, failed) => {
    server.stderr.on("data", (data: Buffer) => {
      log += data.toString();
      if (log.includes("Server listening")) done();
    });
    server.on("exit", () => {
      failed(new Error(log));
    });
  });
  return port;
}

/** A BMC with one system, for the right password only. Like iLO 4, it wants a final slash, and names its own path last. */
async function redfishServer(address: string): Promise<Server> {
  const pair = ["-keyout", at("bmc.key"), "-out", at("bmc.pem")];
  execFileSync(
    "openssl",
    ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"].concat(
      ["-subj", "/CN=bmc"],
      pair,
    ),
    { stdio: "ignore" },
  );
  const system = "/redfish/v1/Systems/1";
  const pages: Record<string, object> = {
    "/redfish/v1/Systems/": {
      Members: [{ "@odata.id": system }],
      links: { self: { href: "/redfish/v1/Systems/" } },
    },
    [`${system}/`]: {
      PowerState: "On",
      SerialNumber: "SN12",
      UUID: "00112233-4455-6677-8899-AABBCCDDEEFF",
    },
  };
  const login = `Basic ${Buffer.from(`fence:${PASSWORD}`).toString("base64")}`;
  const server = createHttpsServer(
    { cert: readFileSync(at("bmc.pem")), key: readFileSync(at("bmc.key")) },
    ({ headers, url = "" }, answer) => {
      const page = headers.authorization === login ? pages[url] : undefined;
      if (url.endsWith("/")) answer.writeHead(page ? 200 : 401).end(JSON.stringify(page ?? {}));
      else answer.writeHead(308, { location: `${url}/` }).end();
    },
  );
  await new Promise<void>((done) => server.listen(0, address, done));
  return server;
}

/** A host pings its peers and the VIPs, and this machine may have a route to those of the example. */
function onLoopback(example: Cloud): Cloud {
  const hosts = example.hosts.map((host) => ({
    ...host,
    addresses: {
      ...host.addresses,
      ...Object.fromEntries(networkNames.map((name, i) => [name, `127.0.${i + 1}.${host.id}`])),
    },
  }));
  return { ...example, hosts, vips: { ...example.vips, internal: BROADCAST, public: BROADCAST } };
}

test.before(async () => {
  // The package's folder for privilege separation, which a boot would make.
  if (process.getuid?.() === 0) mkdirSync("/run/sshd", { recursive: true });
  openPort = await start("open", key.publicKey);
  const strangePort = await start("strange", key.publicKey);
  const closedPort = await start("closed", "");
  const { username: user } = userInfo();

  const raw = readStackFile("Pulumi.production.example.yaml");
  const hosts = (raw.hosts as Record<string, unknown>[]).slice(0, 3);
  set(raw, "hosts", hosts);
  set(raw, "inventory.ssh", { user });
  const reach = (port: number, hostKey: string): object => ({
    address: "127.0.0.1",
    port,
    hostKey,
  });
  set(raw, "hosts[0].ssh", reach(openPort, keyPair("open").publicKey));
  set(raw, "hosts[1].ssh", reach(strangePort, key.publicKey));
  set(raw, "hosts[2].ssh", reach(closedPort, keyPair("closed").publicKey));
  // Nobody is there, so that ipmitool ends soon.
  for (const i of [0, 1, 2]) set(raw, `hosts[${i}].bmc`, { address: `127.0.0.${i + 11}`, port: 9 });
  const redfish = await redfishServer("127.0.0.12");
  set(raw, "hosts[1].bmc.protocol", "redfish");
  set(raw, "hosts[1].bmc.port", (redfish.address() as AddressInfo).port);
  set(
    raw,
    "hosts[1].bmc.fingerprint",
    new X509Certificate(readFileSync(at("bmc.pem"))).fingerprint256,
  );
  cloud = onLoopback(parsedCloud(raw, "precheck"));

  const trap = at("bin");
  execFileSync("mkdir", ["-p", trap]);
  // An ipmitool that tells what it was given.
  writeFileSync(
    join(trap, "ipmitool"),
    `#!/bin/sh\necho "$@" >>${at("arguments")}\ncase "$*" in *-f\\ /dev/stdin*) cat >>${at("password")} ;; esac\n` +
      `case "$*" in *power*) echo Chassis Power is on ;; *guid*) echo "System GUID  : 00112233-4455-6677-8899-aabbccddeeff" ;; esac\n`,
  );
  chmodSync(join(trap, "ipmitool"), 0o755);
  process.env.PATH = `${trap}:${process.env.PATH ?? ""}`;

  // Other test files run a precheck too.
  mkdirSync((process.env.TMPDIR = at("tmp")));
  before = listing();
  facts = await gather(cloud, {
    privateKey: key.privateKey,
    hostKeys: Object.fromEntries(cloud.hosts.map(({ name, ssh }) => [name, ssh.hostKey!])),
    passwords: { "pacemaker-bmc": PASSWORD },
  });
  after = listing();
  redfish.close();
});

test.after.always(() => {
  for (const server of servers) server.kill();
  rmSync(folder, { recursive: true });
});

test("a host that can be reached says what it is", (t) => {
  const ctl1 = facts.hosts.ctl1 as HostFacts;
  t.true(isReached(ctl1), JSON.stringify(ctl1));
  t.is(ctl1.root, process.getuid?.() === 0);
  t.true(Math.abs(ctl1.clockAhead) < 5, `${ctl1.clockAhead}`);
  t.not(ctl1.os.id, "");
  t.true(ctl1.memoryMiB > 500 && ctl1.freeMiB > 0);
  t.true(ctl1.links.some(({ name, mtu }) => name === "lo" && mtu > 1500));
  t.true(ctl1.addresses.some(({ nic, address }) => nic === "lo" && address === "127.0.0.1"));
  t.true(ctl1.listeners.some(({ port }) => port === openPort));
  t.true(ctl1.pings.length > 2);
  t.deepEqual(
    ctl1.pings.filter(({ small }) => !small).map(({ to }) => to),
    [BROADCAST],
  );
});

test("another host key and a key that is refused are told apart", (t) => {
  const strange = facts.hosts.ctl2 as Unreached;
  t.is(strange.problem, "host-key", strange.detail);
  t.regex(strange.offered ?? "", /^SHA256:/);
  t.is((facts.hosts.ctl3 as Unreached).problem, "login");
});

test("a host where nothing listens is down", async (t) => {
  const port = await freePort();
  const [first] = cloud.hosts;
  const down = { ...cloud, hosts: [{ ...first!, ssh: { ...first!.ssh, port } }] };
  const { hosts } = await gather(down, { privateKey: key.privateKey, hostKeys: {}, passwords: {} });
  t.is((hosts.ctl1 as Unreached).problem, "down");
});

test("BMCs are asked, and their password is in no command line", (t) => {
  t.deepEqual(facts.bmcs.ctl1, {
    powerOn: true,
    guid: "00112233-4455-6677-8899-aabbccddeeff",
    serials: [],
  });
  t.deepEqual(facts.bmcs.ctl2, {
    powerOn: true,
    guid: "00112233-4455-6677-8899-aabbccddeeff",
    serials: ["SN12"],
  });
  const said = execFileSync("cat", [at("arguments")], { encoding: "utf8" });
  t.regex(said, /-H 127\.0\.0\.11 -p 9 -U fence -f \/dev\/stdin chassis power status/);
  t.false(said.includes(PASSWORD));
  t.true(execFileSync("cat", [at("password")], { encoding: "utf8" }).startsWith(`${PASSWORD}\n`));
});

test("files and packages are the same before and after, and nothing is left here", (t) => {
  t.is(after, before);
  t.deepEqual(
    readdirSync(tmpdir()).filter((name) => name.startsWith("openstack-ha-precheck-")),
    [],
  );
  t.deepEqual(
    readdirSync("/dev/shm").filter((name) => name.startsWith("openstack-ha-precheck")),
    [],
  );
});
