import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { socketsOf } from "../security/support/sockets";
import {
  type Lab,
  openLab,
  power,
  run,
  seconds,
  TokenClient,
  untilHealthy,
  vipHolder,
  printed,
} from "../support/lab";
import { withFewerChecks } from "../support/pace";
import { scriptFile } from "../../components/core/document";
import type { Frontend } from "../../components/core/service";
import { stretched } from "../../components/core/time";
import { servicesIn, servicesOf } from "../../components/services";
import type { HostConfig } from "../../components/config";
import { plainSecrets } from "../../components/secrets";
import { committed, Scratch } from "./support/scratch";
import { launchedServers } from "../../cli/commands/launch";
import { Guests } from "../../components/access/guests";
import { onHost } from "../../components/access/ssh";
import { eventually, type Json, OpenStack } from "../../components/access/openstack";
import { CommandLines, initialState, machineState, type Residue } from "./support/machine";
import { reach } from "./reach";
import { createStack, WrittenVolume } from "./services";
import { ROOT, cloudFolder } from "../../components/core/paths";
import { removeAndAddHeat } from "./removal";

/**
 * A whole cloud, from nothing to nothing: the committed development stack, with controllers that also carry network and
 * storage, and two compute hosts. The tests are one story and run in order; each says what it proves.
 */

const STACK = "cloudtest";

/** With what CI has no time for: `tools/test release`. */
const release = process.env.RELEASE === "1";

let before: Residue;
let scratch: Scratch;
let lab: Lab;
let deployment: CommandLines;
/** Of the server `web`. Several tests share it, because an emulated one takes minutes to boot. */
let floating: string;

test.before(() => {
  before = initialState(STACK);
  // CI's machine can be so slow that a lab's frequent checks take most of it.
  scratch = new Scratch(
    STACK,
    release ? committed("10.82.") : withFewerChecks(committed("10.82.")),
  );
  deployment = new CommandLines();
});

test.after.always(async () => {
  deployment.stop();
  await scratch.dispose();
});

test.serial(
  "up goes on where it was killed, and ends with a cloud whose servers are reached, and keep what they write to a volume",
  async (t) => {
    t.timeout(40 * 60_000);
    t.log(`killed after ${(await scratch.killedUp(60)).toFixed(0)} s`);
    t.is(await scratch.cloud("up"), 0);
    deployment.stop();
    lab = openLab(scratch.stack);
    const checks = lab.cloud.hosts.flatMap((host) => servicesOf(lab.cloud, host));
    t.true(scratch.console.includes(`all ${checks.length} checks passed`));
    t.regex(scratch.console, /openstack-ha-first-two has read it/);
    t.regex(scratch.console, /is ready\. To start a server/);
  },
);

test.serial("only their owner can read the credentials", (t) => {
  for (const name of ["clouds.yaml", "openrc", "id_ed25519", "ssh_config"])
    t.is(fs.statSync(path.join(cloudFolder(STACK), name)).mode & 0o777, 0o600, name);
});

test.serial("a second up changes nothing", async (t) => {
  t.timeout(10 * 60_000);
  const up = await scratch.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes");
  t.is(up.status, 0);
});

test.serial(
  "a changed option runs the steps of one service, and no request fails meanwhile",
  async (t) => {
    t.timeout(10 * 60_000);
    await printed("config set haproxy.fall 3");
    const preview = JSON.parse((await scratch.pulumi("preview", "--json")).stdout) as {
      steps: { op: string; urn: string }[];
    };
    t.deepEqual(
      preview.steps
        .filter((step) => step.op !== "same")
        .map((step) => step.urn.split("::").pop())
        .sort(),
      ["configure", "start"].flatMap((stage) =>
        ["ctl1", "ctl2", "ctl3"].map((host) => `haproxy-${stage}-${host}`),
      ),
    );
    t.regex(await printed("preview --diff"), /^ +\+ .*fall 3 rise 2/m);
    // This is about refused and cut requests. How long the others take depends on the machine.
    const client = new TokenClient(lab, 15_000);
    client.start();
    t.is((await scratch.pulumi("up", "--yes", "--skip-preview")).status, 0);
    await client.stop();
    t.true(client.samples.length > 10);
    t.deepEqual(
      client.samples.filter((sample) => !sample.ok),
      [],
    );
  },
);

test.serial(
  "no secret is in the state, in a preview, on the console, in a log of a host or in a command line",
  async (t) => {
    t.timeout(10 * 60_000);
    // Asked for by the test, so no leak: taken out of what the console is searched for.
    const seed = (await scratch.pulumi("config", "get", "openstack-ha:seed")).stdout.trim();
    const shown = scratch.console.replace(seed, "");
    const values = new Map([["seed", seed], ...plainSecrets(lab.cloud, seed)]);
    const state = (await scratch.pulumi("stack", "export")).stdout;
    const preview = (await scratch.pulumi("preview", "--diff")).stdout;
    const told = await Promise.all(
      lab.cloud.hosts.map((host) =>
        onHost(
          STACK,
          host,
          "cat /var/log/openstack-ha/*.log; journalctl --no-pager -o cat; ps -eo args",
          { limitSeconds: 120 },
        ),
      ),
    );
    const commandLines = [...deployment.seen].join("\n");
    t.log(`${deployment.seen.size} command lines seen in ${deployment.rounds} looks during up`);
    t.regex(commandLines, /mariadbd.*--wsrep/, "it sees processes of the hosts");
    const places = { state, preview, logs: told.join("\n"), console: shown, commandLines };
    for (const [name, value] of values) {
      // A private key's lines are compared one by one, since files may be folded or indented.
      const needles = value.includes("\n")
        ? value.split("\n").filter((line) => line.length > 40)
        : [value];
      for (const [where, text] of Object.entries(places))
        for (const needle of needles) t.false(text.includes(needle), `${name} is in ${where}`);
    }
  },
);

test.serial("a guest's port that is taken down comes up again", async (t) => {
  const host = lab.cloud.hosts.find(({ roles }) => roles.includes("compute"))!;
  const run = (command: string): Promise<string> =>
    onHost(STACK, host, command, { limitSeconds: 20 });
  await run("ip tuntap add dev taptest mode tap && ip link set dev taptest up");
  t.teardown(() => run("ip tuntap del dev taptest mode tap"));
  await run("ip link set dev taptest down");
  const up = async (): Promise<string | undefined> =>
    (await run("ip -oneline link show up dev taptest")) || undefined;
  t.truthy(await eventually("the port to be up", 10, up));
});

test.serial("fencing gives up on a Redfish BMC that doesn't answer", async (t) => {
  const host = lab.cloud.hosts.find(({ roles }) => roles.includes("controller"))!;
  const silent = 'import socket; bmc = socket.create_server(("127.0.0.1", 18443))';
  const input = `${silent}\n${scriptFile("pacemaker/fence_redfish_timeout")}`;
  const command = "python3 - --ip 127.0.0.1:18443 --username a --password b --action off 2>&1";
  t.regex(await onHost(STACK, host, command, { input, good: [1], limitSeconds: 60 }), /timed out/);
});

test.serial("launch boots a server, and prints a command that logs in", async (t) => {
  t.timeout(15 * 60_000);
  const [, login] = /^log in +ssh (.*)/m.exec(await printed("launch web"))!;
  floating = login!.split("@")[1]!;
  const unknownHost = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null";
  t.is(await run("ssh", `${unknownHost} ${login!} id -un`.split(" "), 120), "debian\n");
});

test.serial("a snapshot of that server becomes an image", async (t) => {
  t.timeout(10 * 60_000);
  const [api, guests] = [await OpenStack.admin(lab.outputs), await launched()];
  const { id } = (await guests.find("web"))!;
  const made = await api.ask("POST", "compute", `/servers/${id}/action`, {
    createImage: { name: "copy" },
  });
  await guests.isActive(id);
  const image = `/v2/images/${String(made.image_id)}`;
  t.like(await api.ask("GET", "image", image), { status: "active" });
  await api.remove("image", image);
});

test.serial(
  "the dashboard shows that server in a real browser, and lets nobody in after logout",
  async (t) => {
    t.timeout(15 * 60_000);
    t.true((await printed("dashboard")).includes(`password  ${lab.outputs.adminPassword}\n`));
    await printed("run node --require tsx/cjs test/cloud/dashboard.ts web");
    t.log(path.relative(ROOT, path.join(cloudFolder(STACK), "horizon.png")));
  },
);

test.serial(
  "each socket is on loopback, in the list of clear ones, or refuses a stranger",
  async (t) => {
    t.timeout(10 * 60_000);
    t.is(lab.cloud.security.tls, "required");
    await Promise.all(
      lab.cloud.hosts.map(async (host) => {
        t.deepEqual((await socketsOf(lab, host)).wrong, [], host.name);
      }),
    );
  },
);

if (release) {
  test.serial(
    "that server keeps running while compute hosts are drained and rebooted",
    async (t) => {
      t.timeout(stretched(30 * 60_000));
      const running = async (host: string): Promise<string> =>
        (await printed(`ssh ${host} virsh list --uuid`)).trim();
      const server = (await running("cmp1")) || (await running("cmp2"));
      t.truthy(server);
      for (const verb of ["drain", "activate"]) {
        await printed(`host ${verb} cmp2`);
        await printed("up --skip-first-server");
        t.is(await running("cmp1"), server);
      }
      await printed("host reboot cmp1");
      t.is(await running("cmp2"), server);
    },
  );
}

test.serial("the daily commands of the documents work", async (t) => {
  t.timeout(15 * 60_000);
  for (const [command, expected] of Object.entries({
    "status --wait 180": /all \d+ checks passed/,
    "logs ctl1 nova": /nova-/,
    "ssh ctl1 pcs status": /Online: \[ ctl1 ctl2 ctl3 \]/,
    "ssh ctl1 pcs status resources": /vip-public.*Started ctl/,
    "config get haproxy.fall": /^3$/m,
    "explain keystone-start-ctl2": /keystone-configure|keystone-bootstrap/,
    "certificate request": /BEGIN CERTIFICATE REQUEST/,
    "pulumi stack history": /Status: succeeded/,
    "lab resume": /all hosts run/,
  }))
    t.regex(await printed(command), expected, command);
});

test.serial("one database is restored from a backup of all, as the guide shows", async (t) => {
  t.timeout(10 * 60_000);
  const shell = (command: string): Promise<string> => run("sh", ["-c", command], 240);
  const backup = path.join(cloudFolder(STACK), "backup.sql");
  const images = "SELECT id, name FROM glance.images ORDER BY id";
  const saved = await sql(images);
  t.truthy(saved);
  await sql("CREATE DATABASE other; CREATE TABLE other.row (id INT PRIMARY KEY)");
  await shell(`./cloud ssh ctl1 sudo mariadb-dump --single-transaction --all-databases >${backup}`);
  await sql('UPDATE glance.images SET name="damaged"; INSERT INTO other.row VALUES (42)');
  await shell(`./cloud ssh ctl1 sudo mariadb --one-database glance <${backup}`);
  t.is(await sql(images), saved);
  t.is(await sql("SELECT id FROM other.row; DROP DATABASE other"), "42\n");
});

test.serial("a project member's server reaches the public address and no other", async (t) => {
  t.timeout(20 * 60_000);
  const offered = servicesIn(lab.cloud)
    .flatMap((service): readonly Frontend[] => service.frontends ?? [])
    .filter(({ vips }) => vips.includes("public"))
    .map(({ port }) => `${lab.cloud.vips.public}:${port}`);
  t.deepEqual(await reach(lab), { ports: offered.sort(), longRequest: "403" });
});

test.serial("Tempest's tests pass, through the public VIP", (t) => {
  t.timeout(60 * 60_000);
  // The other scenarios take four times as long. This one reboots a server that has a volume.
  const short = "tempest\\.api\\.(identity|image|volume).*smoke|test_minimum_basic_scenario";
  // On a slow machine, CI has no time for those that boot a server, or for Keystone's administration.
  const quick = "tempest\\.api\\.(identity\\.v3|image|volume\\.(?!test_volumes_actions)).*smoke";
  const selected = process.env.QUICK_TEMPEST === "1" ? quick : short;
  const verify = spawnSync("./cloud", ["verify", ...(release ? [] : [selected])], {
    cwd: ROOT,
    env: { ...process.env, STACK },
    stdio: ["ignore", 2, 2],
    timeout: 55 * 60_000,
  });
  t.is(verify.status, 0, `see ${path.relative(ROOT, path.join(cloudFolder(STACK), "tempest"))}`);
});

if (release) {
  test.serial("optional services are added to a running cloud", async (t) => {
    t.timeout(stretched(20 * 60_000));
    for (const [i, name] of ["barbican", "heat"].entries())
      await scratch.pulumi("config", "set", "--path", `openstack-ha:services[${i}]`, name);
    t.is(await scratch.cloud("up", "--skip-first-server"), 0);
    lab = openLab(scratch.stack);
  });

  test.serial("Heat creates a network, a server and a volume from a template", async (t) => {
    t.timeout(stretched(15 * 60_000));
    const types = ["Cinder::Volume", "Neutron::Net", "Neutron::Subnet", "Nova::Server"];
    t.deepEqual(
      await createStack(await OpenStack.admin(lab.outputs)),
      types.map((type) => `OS::${type}`),
    );
  });

  test.serial("a removed service stops, and comes back with its data", async (t) => {
    t.timeout(stretched(30 * 60_000));
    await removeAndAddHeat(t, lab, scratch.config);
  });

  test.serial(
    "the servers of a compute host that loses power start on another, and the host comes back",
    async (t) => {
      t.timeout(stretched(20 * 60_000));
      const api = await OpenStack.admin(lab.outputs);
      const guests = new Guests(api, "evacuated");
      const host = lab.cloud.hosts.find(({ roles }) => roles.includes("compute"))!.name;
      try {
        await guests.prepare();
        const server = await guests.boot("server", host);
        await guests.reached(server);
        // As if a user was switching it off when its host died.
        await sql(`UPDATE nova.instances SET task_state="powering-off" WHERE uuid="${server.id}"`);
        await power(lab, "off", host);
        const began = Date.now();
        await eventually("the server on another host", 300, async () => {
          const found = await api.get<Json>("compute", `/servers/${server.id}`, "server");
          return (found["OS-EXT-SRV-ATTR:host"] !== host && found.status === "ACTIVE") || undefined;
        });
        await guests.reached(server);
        t.log(`answers again after ${seconds(Date.now() - began)} s`);
        await untilHealthy(lab, 420);
        t.false((await printed(`ssh ${host} virsh list --uuid`)).includes(server.id));
      } finally {
        await guests.clear();
        guests.close();
      }
    },
  );
}

test.serial(
  "a host with control plane, gateway and disk loses power: the cloud is healthy again, and a volume readable",
  async (t) => {
    t.timeout(25 * 60_000);
    const guests = await launched();
    const web = { ...(await guests.find("web"))!, floating };
    const volume = await WrittenVolume.create(lab, guests, web, release ? "encrypted" : undefined);
    t.true(await volume.isReadable());
    if (release) t.false(await volume.isInClearText());
    const victim = await vipHolder(lab);
    const witness = lab.cloud.hosts.find(({ name }) => name !== victim)!;
    await printed(`lab power off ${victim}`);
    const began = Date.now();
    const status = await printed("status --wait 900");
    t.log(`healthy after ${seconds(Date.now() - began)} s`);
    t.notRegex(status, /2 of 3|2 members/, "no result from the time of the failure");
    t.is(await fencings(lab, witness, victim), 1);
    t.true(await volume.isReadable());
  },
);

test.serial("launch deletes its server, and its volume and network can be removed", async (t) => {
  t.timeout(10 * 60_000);
  t.regex(await printed("launch web --delete"), /^web is deleted$/m);
  const guests = await launched();
  await eventually("no server web", 120, async () => !(await guests.find("web")) || undefined);
  await guests.clear();
});

if (release) {
  test.serial("a compute host is replaced", async (t) => {
    t.timeout(stretched(20 * 60_000));
    await printed("ssh cmp2 touch /root/old");
    await printed("host replace cmp2");
    await printed("lab power off cmp2");
    await printed("up --skip-first-server");
    t.notRegex(await printed("ssh cmp2 ls /root"), /old/);
  });

  test.serial("all hosts lose power at once: the cloud comes back, with its data", async (t) => {
    t.timeout(stretched(20 * 60_000));
    await sql("CREATE DATABASE lost; CREATE TABLE lost.row (id INT PRIMARY KEY)");
    await sql("INSERT INTO lost.row VALUES (42)");
    for (const host of lab.cloud.hosts) await power(lab, "off", host.name);
    // What `./cloud up` does first after the machine itself was restarted.
    t.is(
      spawnSync("scripts/lab/lab", ["resume", STACK], { cwd: ROOT, stdio: "inherit" }).status,
      0,
    );
    t.log(`healthy after ${seconds(await untilHealthy(lab, 900))} s`);
    t.is((await sql("SELECT id FROM lost.row")).trim(), "42");
  });
}

test.serial("destroy leaves nothing but the cache", async (t) => {
  t.timeout(10 * 60_000);
  t.is(await scratch.cloud("destroy"), 0);
  t.deepEqual(machineState(STACK), before);
});

/** What `launch` has created. */
async function launched(): Promise<Guests> {
  return launchedServers(await OpenStack.admin(lab.outputs), STACK);
}

function sql(text: string): Promise<string> {
  return onHost(STACK, lab.cloud.hosts[0]!, `mariadb -BN -e '${text}'`, { limitSeconds: 20 });
}

/** How often a host was fenced, by the cluster's history on another host. */
async function fencings(lab: Lab, witness: HostConfig, victim: string): Promise<number> {
  const command = `stonith_admin --history ${victim} --verbose 2>/dev/null || true`;
  const history = await onHost(lab.stack, witness, command, { limitSeconds: 60 });
  return (history.match(/(was able to|Successfully|succeeded|complete)/gi) ?? []).length;
}
