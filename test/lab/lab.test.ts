import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import ava, { type ExecutionContext } from "ava";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { CommandLines, machineState, type Residue } from "../cloud/support/machine";
import {
  BMC_PASSWORD,
  FOLDER,
  IMAGE,
  key,
  output,
  prepare,
  secrets,
  TinyLab,
} from "./support/tiny-lab";

// The life of two small labs, as root. Each test builds on those before it.

const test = ava.serial;
const lab = new TinyLab("selftest1", "st1", "10.88");
const second = new TinyLab("selftest2", "st2", "10.89");
const IDS = [11, 12];
const SOURCE = "http://10.88.0.111:3142";
/** The last release whose labs had no package source. */
const RELEASED = "58e6c2a";

const commandLines = new CommandLines();
let before: Residue;
let routingBefore: string[];

async function routing(): Promise<string[]> {
  const text = await output("sh", [
    "-ec",
    "ip -4 route show table all; ip rule; cat /proc/sys/net/ipv4/ip_forward",
  ]);
  return text.split("\n").filter((line) => !line.includes("dev osha-st"));
}

async function destroyBoth(): Promise<void> {
  for (const each of [second, lab]) await each.run(["destroy", each.name]);
}

/** A mirror or proxy on loopback. It answers with the URL that it was asked for, or with the status that the URL ends in. */
async function echoServer(t: ExecutionContext): Promise<{ url: string; requests: string[] }> {
  const requests: string[] = [];
  const server = http.createServer(({ url = "" }, response) => {
    requests.push(url);
    response.statusCode = Number(/\/(\d{3})$/.exec(url)?.[1] ?? 200);
    response.setHeader("Location", "/moved").end(url);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(async () => {
    server.close();
    await lab.resume();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

/** An environment in which apt has this configuration and none of the machine's. */
function aptWith(text = ""): NodeJS.ProcessEnv {
  const file = path.join(FOLDER, "apt.conf");
  fs.writeFileSync(
    file,
    `Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null"; Acquire::Retries "0";\n${text}\n`,
  );
  return { APT_CONFIG: file, http_proxy: undefined, no_proxy: undefined };
}

const get = (file: string): Promise<string> => lab.on(11, `curl -fsS ${SOURCE}/trixie/${file}`);
const statusOf = (args: string): Promise<string> =>
  lab.on(11, `curl -sS --path-as-is -o /dev/null -w '%{http_code}' ${args}`);

test.before(async () => {
  await lab.run(["setup"]);
  await destroyBoth();
  await prepare();
  before = machineState(lab.name);
  routingBefore = await routing();
});

test.after.always(async () => {
  commandLines.stop();
  await destroyBoth();
  fs.rmSync(FOLDER, { recursive: true, force: true });
});

test("image, network and hosts are created once", async (t) => {
  const room = { hosts: 2, memoryMiB: 64, diskMiB: 100 };
  t.regex(await lab.run(["preflight"], { ...lab.networkSpec, ...room }), /^unchanged/);
  t.is(await lab.run(["image"], IMAGE), "unchanged");
  t.regex(await lab.network(), /^created/);
  t.is(await lab.network(), "unchanged");
  for (const expected of [/^created: host/, /^unchanged$/])
    for (const line of await Promise.all(IDS.map((id) => lab.host(id)))) t.regex(line, expected);
});

test("preflight names every problem, and a host needs its image", async (t) => {
  const spec = {
    ...lab.networkSpec,
    name: second.name,
    tag: second.tag,
    hosts: 3,
    memoryMiB: 1e9,
    diskMiB: 1e10,
  };
  await t.throwsAsync(second.run(["preflight"], spec), {
    message: /error: memory.*error: disk.*error: network management.*overlaps/s,
  });
  await t.throwsAsync(lab.host(13, { role: "other" }), { message: /image other.*bake it first/ });
});

test("lab.json has a project only after one was given", async (t) => {
  const stored = (): unknown => JSON.parse(fs.readFileSync(lab.file("lab.json"), "utf8"));
  t.deepEqual(stored(), lab.networkSpec);
  t.regex(await lab.network({ project: "site" }), /^updated/);
  t.is(await lab.network(), "unchanged");
  t.deepEqual(stored(), { ...lab.networkSpec, project: "site" });
});

test("a host runs only the base units", async (t) => {
  t.is(await lab.on(11, "systemctl is-system-running --wait"), "running");
  t.is(
    await lab.on(
      11,
      "systemctl list-units --type=service --state=running --no-legend --plain | cut -d. -f1 | xargs",
    ),
    "dbus ssh systemd-journald systemd-networkd",
  );
});

test("a host has what services need, and the machine's settings are read-only", async (t) => {
  const facts = await lab.on(
    11,
    `sysctl -qw net.ipv4.ip_nonlocal_bind=1
    chrt -r 99 true
    ip tuntap add tap9 mode tap; ip link delete tap9
    ip netns add n1; ip netns delete n1
    for file in /proc/sysrq-trigger /proc/sys/vm/swappiness /sys/kernel; do test ! -w $file; done
    for net in 0 1 2 3; do read -r banner <>/dev/tcp/10.88.$net.12/22; [[ $banner == SSH-* ]]; done
    test -d /var/log/journal/$(cat /etc/machine-id)
    echo $(hostname; cat /sys/class/net/tun0/mtu; stat -c %a /etc/ssh/ssh_host_*_key /root/.ssh /tmp)`,
  );
  t.is(facts, "h11 1450 600 700 1777");
});

test("a host accepts 30 logins at once", async (t) => {
  const names = await Promise.all(Array.from({ length: 30 }, () => lab.on(12, "hostname")));
  t.deepEqual(new Set(names), new Set(["h12"]));
});

test("packages: hosts install from the machine's mirror, with its routing and firewall unchanged", async (t) => {
  // The second has a plus sign in its file's name.
  const states = await Promise.all([
    lab.install(11, "hello"),
    lab.install(12, "libsigc++-2.0-0v5"),
  ]);
  t.deepEqual(states, ["installed", "installed"]);
  t.deepEqual(await routing(), routingBefore);
  t.deepEqual(machineState(lab.name).nftables, before.nftables);
});

test("packages: OPENSTACK_HA_MIRROR applies, with redirects and errors", async (t) => {
  const mirror = await echoServer(t);
  await lab.resume({ ...aptWith(), OPENSTACK_HA_MIRROR: `${mirror.url}/debian/` });
  t.is(await get("pool/a%2bb%7e1.deb"), "/debian/pool/a%2bb%7e1.deb");
  t.is(await get("pool/302"), "/moved");
  t.is(await statusOf(`${SOURCE}/trixie/pool/404`), "404");
  t.is(await statusOf(`${SOURCE}/trixie/pool/500`), "502");
  t.regex(fs.readFileSync(lab.file("mirror/log"), "utf8"), /500 +Internal Server Error/);
});

test("packages: the proxy of apt's configuration or of the environment applies", async (t) => {
  const [mirror, proxy] = [await echoServer(t), await echoServer(t)];
  const env = { OPENSTACK_HA_MIRROR: mirror.url };
  await lab.resume({ ...env, ...aptWith(`Acquire::http::Proxy "${proxy.url}";`) });
  await get("pool/first");
  await lab.resume({ ...env, ...aptWith(), http_proxy: proxy.url });
  await get("pool/second");
  t.deepEqual(proxy.requests, [`${mirror.url}/pool/first`, `${mirror.url}/pool/second`]);
  t.deepEqual(mirror.requests, []);
});

test("packages: hosts get only the archive, and other clients get nothing", async (t) => {
  const mirror = await echoServer(t);
  await lab.resume({ ...aptWith(), OPENSTACK_HA_MIRROR: `${mirror.url}/debian` });
  for (const file of [
    "trixie/other",
    "other/pool/a",
    "trixie/pool/../../a",
    "trixie/pool/%2e%2e/a",
    "trixie/pool/%252e%252e/a",
    "trixie/pool/a?b",
  ])
    t.is(await statusOf(`${SOURCE}/${file}`), "403", file);
  t.is(await statusOf(`--proxy ${SOURCE} ${mirror.url}/trixie/pool/a`), "403");
  t.is(await statusOf(`-X POST ${SOURCE}/trixie/pool/a`), "501");

  // A tenant's server comes from the external network, or masqueraded as the machine.
  const external = lab.on(
    12,
    `ip route add 10.88.0.111 dev ext0
    trap 'ip route delete 10.88.0.111' EXIT
    curl -sS -m 60 ${SOURCE}/trixie/pool/a`,
  );
  await t.throwsAsync(external, { message: /Empty reply|Connection reset/ });
  const machine = http.get(`${SOURCE}/trixie/pool/a`, { localAddress: "10.88.0.1" });
  await t.throwsAsync(once(machine, "response"), { code: "ECONNRESET" });
  t.deepEqual(mirror.requests, []);
});

test("packages: a machine without a mirror warns, and the lab keeps its last one", async (t) => {
  const mirror = await echoServer(t);
  await lab.resume({ ...aptWith(), OPENSTACK_HA_MIRROR: mirror.url });
  fs.mkdirSync(path.join(FOLDER, "no-apt/var/lib/apt/lists"), { recursive: true });
  const env = { ...lab.env, ...aptWith(`Dir "${FOLDER}/no-apt";`), OPENSTACK_HA_MIRROR: "" };
  const { status, stderr } = await collect(lab.script, ["resume", lab.name], { env });
  t.is(status, 0);
  t.regex(stderr, /warning: .*Fix: add it, or set OPENSTACK_HA_MIRROR/s);
  t.is(await get("pool/a"), "/pool/a");
});

test("packages: a host keeps a source that its operator chose, and has no proxy in the way", async (t) => {
  const server = http.createServer(({ url }, response) => {
    response.statusCode = url?.endsWith("/Packages") ? 200 : 404;
    response.end("Package: own\nVersion: 1\nArchitecture: all\nFilename: own.deb\nSize: 1\n");
  });
  await once(server.listen(0, "10.88.0.1"), "listening");
  t.teardown(() => void server.close());
  const { port } = server.address() as AddressInfo;
  await lab.on(12, `echo 'deb [trusted=yes] http://10.88.0.1:${port} ./' >/etc/apt/sources.list`);
  t.regex(await lab.resume(), /^unchanged/);
  t.is(await lab.host(12), "unchanged");
  t.regex(await lab.on(12, "apt-get -qq update; apt-cache policy own"), /Candidate: 1/);
  t.notRegex(await lab.on(12, "apt-config dump"), /::Proxy/);
});

test("packages: a second lab, made by the last release, gains them without a restart", async (t) => {
  await output(
    "bash",
    ["-ec", `set -o pipefail; git archive ${RELEASED} scripts/lab | tar -xC ${FOLDER}`],
    { cwd: PACKAGE },
  );
  second.script = path.join(FOLDER, "scripts/lab/lab");
  t.is(await second.run(["image"], IMAGE), "unchanged");
  await second.network();
  await second.host(11);
  const boot = await second.boot(11);
  second.script = lab.script;
  t.is(await second.resume(), "repaired: package source of lab selftest2");
  t.is(await second.install(11, "hello"), "installed");
  t.is(await second.network(), "unchanged");
  t.is(await second.host(11), "unchanged");
  t.is(await second.boot(11), boot);
});

test("an interrupted creation is completed, and destroy spares the other lab", async (t) => {
  // Bash reads this file first, and dies when the host has a certain file.
  const trap = path.join(FOLDER, "interrupt.sh");
  for (const file of ["lower", "host.conf", "bmc/lan.conf", "host.json", "console.log"]) {
    fs.writeFileSync(
      trap,
      `set -T; trap '[[ ! -e ${second.file(`hosts/h12/${file}`)} ]] || kill -KILL $$' DEBUG`,
    );
    const env = { ...second.env, BASH_ENV: trap, LAB_SPEC: JSON.stringify(second.hostSpec(12)) };
    t.like(await collect(second.script, ["host"], { env, input: secrets() }), { status: null });
    if (file === "lower") t.regex(await second.resume(), /^unchanged/);
  }
  await second.host(12);
  t.is(await second.on(12, "hostname"), "h12");
  t.is(await second.run(["destroy", second.name]), "deleted: lab selftest2");
  t.is(await lab.on(11, "hostname"), "h11");
});

test("a BMC switches its host off and on, and resets it", async (t) => {
  for (const id of [...IDS, ...IDS]) {
    await lab.ipmi(id, "off");
    t.regex(await lab.ipmi(id, "status"), /is off/);
    t.regex(await lab.off(id), /power off by its BMC/);
    await lab.ipmi(id, "on");
    t.regex(await lab.ipmi(id, "status"), /is on/);
    const boot = await lab.boot(id);
    await lab.ipmi(id, "reset");
    await lab.boot(id, boot);
  }
});

test("a BMC gets the processor before the hosts", async (t) => {
  const pid = await output("pgrep", ["--oldest", "--full", `^ipmi_sim .*/${lab.name}/hosts/h11/`]);
  t.true(os.getPriority(Number(pid)) < os.getPriority());
  const session = `/proc/${pid}/autogroup`;
  if (fs.existsSync(session)) t.regex(fs.readFileSync(session, "utf8"), /nice -20$/m);
});

test("fence_ipmilan reboots a neighbour", async (t) => {
  const boot = await lab.boot(12);
  const options = `ip=10.88.0.112 username=admin password=${BMC_PASSWORD} lanplus=1 cipher=3 power_wait=0 action=reboot`;
  // The agent passes the password to ipmitool as an argument, so the search for it ends here.
  t.false([...commandLines.seen].some((line) => line.includes(BMC_PASSWORD)));
  t.true([...commandLines.seen].some((line) => line.includes("ipmi_sim")));
  commandLines.stop();
  t.regex(await lab.on(11, `printf '%s\\n' ${options} | fence_ipmilan`), /Success: Rebooted/);
  await lab.boot(12, boot);
});

test("a host has neither the machine's sysrq nor its watchdog", async (t) => {
  const files = "/proc/sysrq-trigger /proc/sys/kernel/sysrq /dev/watchdog*";
  const writable = await lab.on(12, `for file in ${files}; do [ ! -w $file ] || echo $file; done`);
  t.is(writable.trim(), "");
});

test("a host reboots, shuts down and keeps its disk", async (t) => {
  const boot = await lab.boot(12);
  const afterLogout = (verb: string): string =>
    `systemd-run sh -c "tail --pid=$PPID -f /dev/null; systemctl ${verb}"`;
  await lab.on(12, `echo kept >/root/disk; ${afterLogout("reboot")}`);
  await lab.boot(12, boot);
  for (const shutDown of [() => lab.on(12, afterLogout("poweroff")), () => lab.ipmi(12, "soft")]) {
    await shutDown();
    t.regex(await lab.off(12), /powered itself off/);
    // The host has to outlive the mounts of `ip netns exec`.
    await lab.inside([lab.script, "power", lab.name, "on", "h12"]);
    await lab.boot(12);
  }
  t.is(await lab.on(12, "cat /root/disk"), "kept");
});

test("the script resets a host, cuts the power of all, and runs a command in the lab", async (t) => {
  const power = (...words: string[]) => lab.run(["power", lab.name, ...words]);
  const boot = await lab.boot(12);
  await power("reset", "h12");
  await lab.boot(12, boot);
  t.is(await power("status", "h12"), "on");
  t.regex(await power("off", "--all"), /^off: \d hosts/);
  t.regex(await power("status", "h11"), /off: lab power off --all/);
  await lab.run(["resume", lab.name]);
  t.regex(await lab.run(["exec", lab.name, "--", "ip", "-br", "link"]), /br-mgmt/);
});

test("a new key or BMC password needs no restart, and a new address does", async (t) => {
  const boot = await lab.boot(12);
  await lab.on(12, "echo '# mine' >/etc/resolv.conf");
  t.regex(await lab.host(12, { authorizedKey: `${key("key.pub")}# new` }, "another"), /^updated/);
  t.is(await lab.on(12, "tail -qn1 .ssh/authorized_keys /etc/resolv.conf"), "# new\n# mine");
  t.regex(await lab.ipmi(12, "status", "another"), /is on/);
  await t.throwsAsync(lab.ipmi(12, "status"), { message: /Unable to establish/ });
  t.is(await lab.boot(12), boot);

  await lab.host(12, { addresses: { ...lab.addresses(12), storage: "10.88.2.99" } });
  t.not(await lab.boot(12), boot);
  t.regex(await lab.on(12, "cat /root/disk; ip -br address show sto0"), /^kept\n.*10\.88\.2\.99/);
});

test("a host keeps its address while a cable is pulled", async (t) => {
  await lab.inside(["ip", "link", "set", "st111-sto0", "down"]);
  const noticed =
    "timeout 120 sh -c 'until networkctl list sto0 | grep -q no-carrier; do sleep 0.1; done'";
  t.regex(await lab.on(11, `${noticed}; ip -br address show sto0`), /10\.88\.2\.11/);
  await lab.inside(["ip", "link", "set", "st111-sto0", "up"]);
  t.regex(await lab.on(11, "ping -c1 -w60 10.88.2.99"), /bytes from/);
});

test("after a restart of the machine, prune spares the hosts' image and resume brings all back", async (t) => {
  await lab.run(["power", lab.name, "off", "h12"]);
  const input = `. ${path.dirname(lab.script)}/lib.sh; use_lab ${lab.name}; use_cgroup2
    cg_end "$(cg_lab)"
    ip link delete osha-st1-mgmt; ip link delete osha-st1-ext
    umount "$NETNS_FILE"`;
  await output("bash", ["-e"], { env: lab.env, input });

  t.regex(await lab.run(["image"], { ...IMAGE, steps: [] }), /^created/);
  // From another state folder, too.
  for (const each of [lab, second]) t.is(await each.run(["prune"]), "unchanged");

  t.regex(await lab.resume(), /2 of 2 hosts started.*h12 had been off/);
  t.is(await lab.on(12, "cat /root/disk"), "kept");
  t.is(await lab.install(11, "ed"), "installed");
  t.is(await lab.resume(), "unchanged: all hosts run");
});

test("prune spares the image of a running host whose state folder it doesn't know", async (t) => {
  fs.rmSync(path.join(FOLDER, "cache/states"), { recursive: true });
  t.is(await second.run(["prune"]), "unchanged");
});

test("deleting leaves nothing, and prune then removes the old image", async (t) => {
  for (const expected of [/^deleted: host h12/, /^unchanged$/])
    t.regex(await lab.run(["host", "--delete"], lab.hostSpec(12)), expected);
  for (const expected of [/^deleted: host h11.*\ndeleted: network/, /^unchanged$/])
    t.regex(await lab.run(["network", "--delete"], lab.networkSpec), expected);
  t.is(await lab.run(["destroy", lab.name]), "unchanged");
  for (const each of [lab, second]) {
    t.deepEqual(machineState(each.name), before);
    t.false(fs.existsSync(each.state));
  }
  t.deepEqual(await routing(), routingBefore);
  t.regex(await lab.run(["prune"]), /^deleted: 1 of the image layers, \d+ MiB$/);
});
