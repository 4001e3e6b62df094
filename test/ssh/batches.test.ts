import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test from "ava";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { LargeSite } from "../support/large";
import { checkOut } from "../support/release";
import { type Received, World } from "./support/world";

// Ten compute hosts with the real runner, which writes files and runs no script. A release deploys them. The tests run in order.

const COMPUTES = Array.from({ length: 10 }, (_, i) => `cmp${i + 1}`);
const NOVA = "/etc/nova/nova.conf";
let site: LargeSite;
let world: World;

async function cloud(...args: string[]) {
  const [program, ...enter] = world.enter;
  const env = { ...site.options.env, OPENSTACK_HA_HEALTH_SECONDS: "1" };
  const line = [...enter, "env", "-C", site.work, "./cloud", ...args];
  const { status, stderr, stdout } = await collect(program!, line, { env });
  return { status, said: stdout + stderr };
}

const up = () => cloud("up", "--yes", "--skip-precheck");

/** What the compute hosts have run since the last call. */
const steps = (): Received[] =>
  world.received().filter(({ host, what }) => COMPUTES.includes(host) && /^[a-z-]+$/.test(what));
const hostsOf = (ran: readonly Received[]) => [...new Set(ran.map(({ host }) => host))].sort();
const ratios = () =>
  COMPUTES.map(
    (host) =>
      /cpu_allocation_ratio = (\d+)/.exec(fs.readFileSync(world.hostPath(host, NOVA), "utf8"))![1],
  ).join("");

test.before(async () => {
  const released = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-released-"));
  try {
    checkOut("58e6c2a", released);
    site = new LargeSite(13, released);
    world = await World.open(site, site.cloud, { runner: true });
    const { said, status } = await up();
    if (status !== 0) throw new Error(said);
    site.useCode(PACKAGE);
    const migrated = await cloud("migrate", "--yes");
    if (migrated.status !== 0) throw new Error(migrated.said);
  } finally {
    fs.rmSync(released, { recursive: true });
  }
});

test.after.always(() => {
  (world as World | undefined)?.close();
  (site as LargeSite | undefined)?.close();
});

test.serial(
  "the steps of a release move into bundles, and none looks new or deleted",
  async (t) => {
    const { said } = await cloud("preview");
    t.regex(said, /^ {2}~ nova-compute-start {2}cmp1 cmp10 cmp2 /m);
    t.notRegex(said, /^ {2}(- |\+ (nova-compute|steps))/m);
    t.regex(said, /^10 hosts change in 6 batches: cmp1 first, then up to 2 at once$/m);
    const done = await up();
    t.is(done.status, 0, done.said);
    t.regex((await cloud("preview")).said, /^0 changes$/m);
    const drift = await cloud("drift", "--no-cloud");
    t.regex(drift.said, /^no drift in/m);
    t.is(drift.status, 0, drift.said);
  },
);

test.serial("a change reaches one host, then two at a time, and only its steps run", async (t) => {
  site.set("nova.cpuAllocationRatio", "5");
  const { said: report } = await cloud("preview", "--report");
  t.regex(report, /`nova-compute` restarts \| `cmp1`, .*, in batches \|/);
  t.regex(report, /^\+cpu_allocation_ratio = 5$/m);
  steps();
  const { said, status } = await up();
  t.is(status, 0, said);
  const ran = steps();
  t.deepEqual(
    new Set(ran.map(({ what }) => what)),
    new Set(["nova-compute-configure", "nova-compute-start"]),
  );
  const order = [...new Set(ran.map(({ host }) => host))];
  t.deepEqual(
    [0, 1, 3, 5, 7, 9].map((at, i, all) =>
      order
        .slice(at, all[i + 1])
        .sort()
        .join(),
    ),
    ["cmp1", "cmp2,cmp3", "cmp4,cmp5", "cmp6,cmp7", "cmp8,cmp9", "cmp10"],
  );
  t.is(ratios(), "5555555555");
});

test.serial("a failed step on the first host keeps the change from all others", async (t) => {
  site.set("nova.cpuAllocationRatio", "6");
  world.order("fail", "nova-compute-start-cmp1");
  const { said, status } = await up();
  t.is(status, 1, said);
  t.regex(said, /^error: expected a healthy batch, got: a failed step on cmp1. .* 9 hosts to go/m);
  t.deepEqual(hostsOf(steps()), ["cmp1"]);
});

test.serial("taken back, the steps that may be half done run again", async (t) => {
  site.set("nova.cpuAllocationRatio", "5");
  const { said, status } = await up();
  t.is(status, 0, said);
  t.true(steps().some(({ host, what }) => `${what}-${host}` === "nova-compute-start-cmp1"));
  t.regex((await cloud("preview")).said, /^0 changes$/m);
});

test.serial(
  "an unhealthy batch stops the change, and the rest keeps its shared files",
  async (t) => {
    site.set("nova.cpuAllocationRatio", "7");
    // All compute hosts have this one alike.
    site.set("timeouts.short", "true");
    world.order("harm", "nova-compute-start-cmp3");
    const { said, status } = await up();
    world.unhealthy();
    t.is(status, 1, said);
    t.regex(said, /expected a healthy batch, got: cmp3 nova-compute: .* 7 hosts to go/);
    t.is(ratios(), "7775555555");
    const drift = await cloud("drift", "--no-cloud");
    t.regex(drift.said, /^no drift in/m);
    t.is(drift.status, 0, drift.said);
    const { said: report } = await cloud("preview", "--report");
    t.regex(report, /`nova-compute` restarts \| `cmp10`, `cmp4`, /);
    t.notRegex(report, /to create/);
  },
);

test.serial("a host that was down already doesn't hold up the others", async (t) => {
  world.stop("cmp4");
  const { said, status } = await up();
  await world.start("cmp4");
  t.is(status, 1, said);
  t.is(ratios(), "7775777777");
  t.is((await up()).status, 0);
  t.is(ratios(), "7777777777");
});

test.serial("a repair runs the drifted step of a bundle, and no other", async (t) => {
  fs.appendFileSync(world.hostPath("cmp7", "/etc/hosts"), "# mine\n");
  steps();
  const { said, status } = await cloud("drift", "--no-cloud", "--repair", "--yes");
  t.is(status, 0, said);
  t.deepEqual(
    steps().map(({ host, what }) => `${what}-${host}`),
    ["base-configure-cmp7"],
  );
});
