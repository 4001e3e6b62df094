import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { readScript, RUNNER } from "../../components/core/document";
import { type Options, readStackFile, set } from "../fixtures/config/fixtures";
import { Image } from "../unit/support/image";
import { planOf, type Planned } from "../unit/support/plan";
import { documentsOn } from "../unit/support/rendered";
import { finish, type Outcome, room, type Room, until } from "../unit/support/runner";

// Debian's fence agents, with the files and parameters of production clouds. Each test has a network that is only a loopback.

const BMC = ["/usr/bin/python3", path.join(__dirname, "bmc.py")];

const REQUEST = "req -x509 -newkey ed25519 -nodes -subj /CN=bmc -keyout -".split(" ");
const newPair = (): string => execFileSync("openssl", REQUEST, { encoding: "utf8", stdio: "pipe" });
const PINNED = newPair();

let metal: Planned;
let virtual: Planned;
let withSbd: Planned;

function planned(file: string, changes: Options): Promise<Planned> {
  const options = structuredClone(readStackFile(file));
  for (const [option, value] of Object.entries(changes)) set(options, option, value);
  return planOf(options, { stack: "site" });
}

test.before(async () => {
  metal = await planned("Pulumi.production.example.yaml", {
    secrets: { "pacemaker-bmc": "not-the-real-one" },
    "hosts[1].bmc": { address: "127.0.0.1", port: 6230, cipher: 3 },
    "hosts[2].bmc": {
      address: "127.0.0.1",
      port: 8443,
      protocol: "redfish",
      fingerprint: new X509Certificate(PINNED).fingerprint256,
    },
  });
  withSbd = await planned("Pulumi.libvirt.yaml", { "fencing.method": "sbd" });
  virtual = await planned("Pulumi.libvirt.yaml", {
    "libvirt.hypervisors": [{ name: "hv", uri: "qemu:///system", fence: { address: "127.0.0.1" } }],
  });
});

/** ctl1 of a plan. */
class Controller {
  private constructor(
    readonly image: Image,
    readonly cluster: { resources: string; options: string[] },
  ) {}

  static async of(t: ExecutionContext, plan: Planned): Promise<Controller> {
    const image = await Image.open("controller-compute-network-storage");
    t.teardown(() => {
      image.close();
    });
    const steps = documentsOn(plan, "ctl1").filter(({ step }) => step.service === "pacemaker");
    for (const [file, { content, mode = "0644" }] of steps.flatMap(({ files = {} }) =>
      Object.entries(files),
    ))
      image.must(
        `mkdir -p ${path.dirname(file)} && cat >${file} && chmod ${mode} ${file}`,
        content.replace(/\$\{secret:.*?\}/, "secret"),
      );
    const { params } = steps.find(({ step }) => step.stage === "bootstrap")!;
    return new Controller(image, params as Controller["cluster"]);
  }

  private device(name: string): { agent: string; parameters: Record<string, string> } {
    const [xml, agent] = new RegExp(
      `<primitive id="fence-${name}".*?type="(\\w+)".*?</primitive>`,
      "s",
    ).exec(this.cluster.resources)!;
    const pairs = [...xml.matchAll(/name="(\w+)" value="(.*?)"/g)].map(
      ([, key, value]) => [key!, value!.replaceAll("&#34;", '"')] as const,
    );
    return { agent: agent!, parameters: Object.fromEntries(pairs) };
  }

  /** Runs a device's agent as Pacemaker does, within Pacemaker's time limit. */
  fence(name: string, action: string, more: Record<string, string> = {}): Promise<Outcome> {
    const { agent, parameters } = this.device(name);
    const input = Object.entries({ ...parameters, ...more, action })
      .filter(([key]) => !key.startsWith("pcmk_"))
      .map(([key, value]) => `${key}=${value}\n`);
    const limit = /stonith-timeout=(\w+)/.exec(this.cluster.options.join())![1]!;
    return finish(
      this.image.start(`PCMK_service=pacemaker-fenced timeout ${limit} ${agent}`, input.join("")),
    );
  }

  /** What `fence_silent` pings for ctl2. The management address comes first. */
  get pinged(): string {
    return /ctl2:([^;]+)/.exec(this.device("silent").parameters.pcmk_host_map!)![1]!;
  }

  /** ctl2 answers pings from now on. */
  plugIn(): void {
    this.image.must(`ip address add ${this.pinged.split(",")[0]!}/32 dev lo`);
  }

  health(): Promise<Outcome> {
    return finish(
      this.image.start(`set -euo pipefail\n${readScript("pacemaker/verify.sh")}\ndevices_answer`),
    );
  }

  async agentsEnd(): Promise<void> {
    await finish(this.image.start("while pgrep -f '/usr/sbin/[f]ence_'; do sleep 2; done"));
  }

  listens(port: number): Promise<void> {
    return until(`port ${port}`, () => this.image.must(`ss -Hlntu sport ${port}`) !== "");
  }
}

async function ipmi(t: ExecutionContext): Promise<[Controller, Room]> {
  const r = room(t);
  const ctl1 = await Controller.of(t, metal);
  const lan = r.write(
    "lan.conf",
    `name "bmc"
set_working_mc 0x20
startlan 1
  addr 127.0.0.1 6231
  priv_limit admin
  allowed_auths_admin md5
  guid 00112233445566778899aabbccddeeff
endlan
chassis_control "${BMC.join(" ")} ${r.root}"
user 2 true "fence" "secret" admin 10 md5
`,
  );
  const board = r.write(
    "bmc.emu",
    "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n",
  );
  ctl1.image.beside("ipmi_sim", "-n", "-c", lan, "-f", board, "-s", r.root);
  ctl1.image.beside(...BMC, r.root, "relay", "6230", "6231");
  await Promise.all([ctl1.listens(6230), ctl1.listens(6231)]);
  return [ctl1, r];
}

async function redfish(t: ExecutionContext, pair = PINNED): Promise<[Controller, Room]> {
  const r = room(t);
  const ctl1 = await Controller.of(t, metal);
  r.write("tls.pem", pair);
  ctl1.image.beside(...BMC, r.root, "redfish", "8443");
  await ctl1.listens(8443);
  return [ctl1, r];
}

for (const [host, bmc] of [
  ["ctl2", ipmi],
  ["ctl3", redfish],
] as const) {
  test(`${bmc.name}: a BMC that needs 5 s to answer and 60 s for a power cycle reboots its host`, async (t) => {
    const [ctl1, r] = await bmc(t);
    const { milliseconds, status, stdout } = await ctl1.fence(host, "reboot");
    t.log(`${milliseconds} ms`);
    t.is(status, 0, stdout);
    await ctl1.agentsEnd();
    t.is(r.read("switched"), "off\non\n");
    t.regex((await ctl1.fence(host, "status")).stdout, /Status: ON/);
  });
}

test.serial(
  "redfish: with inventory.bmc.authority, only a BMC with that certificate is asked",
  async (t) => {
    const authority = ".cloud/bmc-test.pem";
    const request =
      "req -x509 -newkey ed25519 -nodes -subj /CN=bmc -addext subjectAltName=IP:127.0.0.1 -keyout -";
    const pairs = [1, 2].map(() =>
      execFileSync("openssl", request.split(" "), { encoding: "utf8", stdio: "pipe" }),
    );
    mkdirSync(".cloud", { recursive: true });
    writeFileSync(authority, new X509Certificate(pairs[0]!).toString());
    const plan = await planned("Pulumi.production.example.yaml", {
      "hosts[2].bmc": { address: "127.0.0.1", port: 8443, protocol: "redfish" },
      "inventory.bmc.authority": authority,
      secrets: { "pacemaker-bmc": "Bmc-of-all-12345" },
    });
    rmSync(authority);
    for (const [i, expected] of [/Status: ON/, /CERTIFICATE_VERIFY_FAILED/].entries()) {
      const [ctl1, r] = [await Controller.of(t, plan), room(t)];
      r.write("tls.pem", pairs[i]!);
      ctl1.image.beside(...BMC, r.root, "redfish", "8443");
      await ctl1.listens(8443);
      t.regex((await ctl1.fence("ctl3", "status")).stdout, expected);
    }
  },
);

test("redfish: a BMC without the pinned certificate gets no request, and its host isn't off", async (t) => {
  const [ctl1, r] = await redfish(t, newPair());
  for (const action of ["status", "off"])
    t.like(await ctl1.fence("ctl3", action), { status: 1 }, action);
  t.regex((await ctl1.fence("ctl3", "status")).stdout, /Fingerprints did not match/);
  t.false(existsSync(r.at("asked")));
});

test("redfish: a cloud that has not pinned its BMCs yet still fences", async (t) => {
  const [ctl1] = await redfish(t, newPair());
  ctl1.image.must("echo >/etc/openstack-ha/bmc-fingerprints/127.0.0.1_8443");
  t.regex((await ctl1.fence("ctl3", "status")).stdout, /Status: ON/);
});

test("redfish: a refused power command is an error", async (t) => {
  const [ctl1] = await redfish(t);
  const { status, stdout } = await ctl1.fence("ctl3", "off", { username: "reader" });
  t.is(status, 1);
  t.regex(stdout, /403/);
});

test("the health check reports a refused password, but only while it is refused", async (t) => {
  const [ctl1] = await ipmi(t);
  ctl1.image.must("echo wrong >/etc/openstack-ha/bmc-password");
  t.is((await ctl1.health()).status, 0, "a host that is down is not queried");
  ctl1.plugIn();
  t.regex((await ctl1.health()).stdout, /^fencing device of ctl2: Failed/);
  ctl1.image.must("echo secret >/etc/openstack-ha/bmc-password");
  t.like(await ctl1.health(), { status: 0, stdout: "" });
});

test("a device that Pacemaker started with a refused password fences afterwards", async (t) => {
  const [ctl1, r] = await ipmi(t);
  const { cluster, image } = ctl1;
  const alone = `totem {\nversion: 2\ncluster_name: test\n}\nquorum {\nprovider: corosync_votequorum\n}
    system {\nsched_rr: no\nmove_to_root_cgroup: no\nallow_knet_handle_fallback: yes\n}
    nodelist {\nnode {\nring0_addr: 127.0.0.1\nname: ctl1\nnodeid: 1\n}\n}\n`;
  image.must(
    `set -e; cat >/etc/corosync/corosync.conf; echo wrong >/etc/openstack-ha/bmc-password
    mount -o remount,bind,ro /proc; mount -t tmpfs tmpfs /dev/shm; corosync; pacemakerd &>/dev/null &`,
    alone,
  );
  const shown = async (text: string): Promise<Outcome> =>
    finish(
      image.start(
        `for _ in {1..60}; do crm_mon --output-as=xml | grep '${text}' && exit; sleep 3; done; crm_mon -1rf; exit 1`,
      ),
    );
  t.is((await shown('online="true"')).status, 0);
  image.must(
    "cibadmin --create --scope resources --xml-pipe",
    /<primitive id="fence-ctl2".*?<\/primitive>/s.exec(cluster.resources)![0],
  );
  t.is((await shown('task="start" rc="[01]"')).status, 0);
  image.must("echo secret >/etc/openstack-ha/bmc-password");
  const { status, stdout } = await shown('id="fence-ctl2".* active="true".* failed="false"');
  t.is(status, 0, stdout);
  t.notRegex(image.must("crm_mon --output-as=xml"), /<failure /);
  const fenced = await finish(image.start("stonith_admin --reboot ctl2 --timeout 180"));
  t.is(fenced.status, 0, image.must("grep fenced /var/log/pacemaker/pacemaker.log | tail -n 30"));
  await ctl1.agentsEnd();
  t.is(r.read("switched"), "off\non\n");
});

test("silent: a host whose BMC has power is not off", async (t) => {
  const ctl1 = await Controller.of(t, metal);
  const { status, stdout } = await ctl1.fence("silent", "reboot", { plug: ctl1.pinged });
  t.is(status, 1);
  t.regex(stdout, /got an answer from 127\.0\.0\.1/);
});

test("silent: a host that answers after 15 s is not off, and one that stays silent is", async (t) => {
  const ctl1 = await Controller.of(t, metal);
  ctl1.image.must("ip link set lo down");
  t.is((await ctl1.fence("silent", "reboot", { plug: ctl1.pinged })).status, 0);
  // A call of fping is a second.
  program(
    ctl1,
    "fping",
    'echo >>/tmp/calls; (($(wc -l </tmp/calls) <= 15)) || ip link set lo up; exec /usr/bin/fping "$@"',
  );
  ctl1.plugIn();
  t.is((await ctl1.fence("silent", "reboot", { plug: ctl1.pinged })).status, 1);
});

function program({ image }: Controller, name: string, text: string): void {
  image.must(`cd /usr/local/bin && cat >${name} && chmod +x ${name}`, `#!/bin/bash\n${text}\n`);
}

const sshd = (hostKey: string): string =>
  `/usr/sbin/sshd -f /dev/null -h ${hostKey} -o AuthorizedKeysFile=/etc/openstack-ha/fence-key.pub -o StrictModes=no -o ListenAddress=127.0.0.1`;

/** With an SSH server as its hypervisor, which has no virsh yet. */
async function guest(t: ExecutionContext): Promise<Controller> {
  const ctl1 = await Controller.of(t, virtual);
  ctl1.image
    .must(`set -e; key=/etc/openstack-ha/fence-key; rm $key; ssh-keygen -q -t ed25519 -N "" -f $key
    mount -t devpts devpts /dev/pts; mkdir /run/sshd; rm /usr/bin/virsh
    ${sshd("$key")}`);
  await ctl1.listens(22);
  return ctl1;
}

test("virsh: an answer that is no state is not off", async (t) => {
  const ctl1 = await guest(t);
  for (const more of [{}, { sudo: "1" }]) {
    const { status, stdout } = await ctl1.fence("ctl2", "reboot", more);
    t.is(status, 1, stdout);
    t.regex(stdout, /virsh: command not found|sudo: No such file/);
  }
});

test("virsh: a missing domain is off only on a hypervisor that ran it", async (t) => {
  const ctl1 = await guest(t);
  const missing = `echo "error: failed to get domain '$2'" >&2; exit 1`;
  program(ctl1, "virsh", missing);
  t.is((await ctl1.fence("ctl2", "off")).status, 1);
  ctl1.plugIn();
  t.regex((await ctl1.health()).stdout, /^fencing device of ctl2: .*failed to get domain/);
  program(ctl1, "virsh", "echo running");
  t.like(await ctl1.health(), { status: 0, stdout: "" });
  program(ctl1, "virsh", missing);
  t.is((await ctl1.fence("ctl2", "off")).status, 0);
  t.regex((await ctl1.health()).stdout, /reports power off, but the host runs/);
});

test("virsh: another machine at a hypervisor's address isn't believed", async (t) => {
  const ctl1 = await guest(t);
  program(ctl1, "virsh", "echo shut off");
  t.is((await ctl1.fence("ctl2", "off")).status, 0);
  ctl1.image.must(`set -e; ssh-keygen -q -t ed25519 -N "" -f /run/other
    kill $(cat /run/sshd.pid); while ss -Hltn sport 22 | grep -q .; do sleep 0.1; done
    ${sshd("/run/other")}`);
  await ctl1.listens(22);
  t.is((await ctl1.fence("ctl2", "off")).status, 1);
});

test("Pacemaker gets an agent's metadata without starting Python", async (t) => {
  for (const plan of [virtual, metal]) {
    const { image } = await Controller.of(t, plan);
    const document = documentsOn(plan, "ctl1").find(
      ({ step }) => step.service === "pacemaker" && step.stage === "start",
    )!;
    // Up to the start of the cluster.
    const script = document.script!.split("\nfinish_restart\n")[0];
    for (const expected of [/^changed: metadata of fence_/, /^unchanged/])
      t.regex(image.must(RUNNER, JSON.stringify({ ...document, script })), expected);
    t.regex(
      image.must("set -- /usr/sbin/fence_*_async; PYTHONHOME=/nowhere $1", "action=metadata\n"),
      /<resource-agent/,
    );
  }
});

test("a host that is being installed is not fenced, until its hold is five minutes old", async (t) => {
  const ctl1 = await guest(t);
  const hold = "/run/openstack-ha/no-fencing/ctl2";
  program(ctl1, "virsh", "echo shut off");
  ctl1.image.must(`mkdir -p ${path.dirname(hold)} && touch ${hold}`);
  const fence = (name: string): Promise<Outcome> => ctl1.fence(name, "off", { nodename: name });
  const held = await fence("ctl2");
  t.is(held.status, 1);
  t.regex(held.stdout, /ctl2 is being installed/);
  t.is((await fence("ctl3")).status, 0);
  ctl1.image.must(`touch -d '6 minutes ago' ${hold}`);
  t.is((await fence("ctl2")).status, 0);
});

test("a host that can't be switched on is fenced while the agent still tries", async (t) => {
  const ctl1 = await guest(t);
  program(ctl1, "virsh", "echo shut off");
  t.is((await ctl1.fence("ctl2", "reboot")).status, 0);
  t.is(ctl1.image.run("pgrep -f '/usr/sbin/[f]ence_'").status, 0);
});

test("virsh: a domain that shuts down still runs, and is rebooted", async (t) => {
  const ctl1 = await guest(t);
  ctl1.image.must("echo in shutdown >/tmp/states");
  program(
    ctl1,
    "virsh",
    "case $1 in domstate) tail -n 1 /tmp/states ;; destroy) echo shut off >>/tmp/states ;; start) echo running >>/tmp/states ;; esac",
  );
  t.is((await ctl1.fence("ctl2", "reboot")).status, 0);
  await ctl1.agentsEnd();
  t.is(ctl1.image.read("/tmp/states"), "in shutdown\nshut off\nrunning\n");
});

test("Pacemaker's tools accept the switch to SBD and back, and a container never panics", async (t) => {
  const { image } = await Controller.of(t, virtual);
  image.must(`cibadmin --empty >/tmp/cib.xml
    CIB_file=/tmp/cib.xml crm_attribute --name have-watchdog --update true`);
  const loaded = (plan: Planned, isContainer: boolean): string => {
    const document = documentsOn(plan, "ctl1").find(
      ({ step }) => step.service === "pacemaker" && step.stage === "bootstrap",
    )!;
    const script = `export CIB_file=/tmp/cib.xml; verified() { :; }; wait_for() { :; }
      systemctl() { false; }; systemd-detect-virt() { ${String(isContainer)}; }
      ${document.script!}`;
    for (const expected of [/^changed/, /^unchanged/])
      t.regex(image.must(RUNNER, JSON.stringify({ ...document, script })), expected);
    return image.read("/tmp/cib.xml");
  };
  t.regex(loaded(virtual, false), /"fence-reaction" value="panic"/);
  const switched = loaded(withSbd, false);
  t.regex(switched, /"stonith-watchdog-timeout" value="59s"/);
  t.notRegex(switched, /fence-ctl/);
  const back = loaded(virtual, true);
  t.regex(back, /<fencing-level/);
  t.notRegex(back, /panic|stonith-watchdog-timeout/);
});
