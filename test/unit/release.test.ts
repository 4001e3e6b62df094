import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test from "ava";
import type { Cloud } from "../../components/config";
import { optionalServices } from "../../components/config/catalogue";
import { loadCloud } from "../../components/config/load";
import { parseLock } from "../../components/config/release";
import { Deployment } from "../../components/engine/deploy";
import { RUNNER } from "../../components/core/document";
import { Journal } from "../../components/core/journal";
import { CLOUD, type State } from "../../components/core/state";
import * as guards from "../../components/guards/release";
import { hosts } from "../../components/hosts/backend";
import { prefix } from "../../components/release/environment";
import {
  deployedHistory,
  directionOf,
  type History,
  nextHistory,
} from "../../components/release/history";
import { Secrets } from "../../components/secrets";
import { BUILT_IN } from "../../components/services";
import { eventsOf } from "../../plan/report/events";
import { type Options, parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { type Planned, planOf, stepsOf } from "./support/plan";

const [OLD, NEW] = ["2025.1", "2026.1"];
const options = (more: Options) => ({
  ...development.options,
  // Most of these tests upgrade it.
  release: OLD,
  services: [...optionalServices(BUILT_IN)],
  ...more,
});
const cloudWith = (more: Options) => parsedCloud(options(more), "dev");
const historyOf = (state: State) => deployedHistory(state, new Journal(state));
const releaseChange = (cloud: Cloud, state: State) =>
  guards.releaseChange(cloud, state, new Journal(state));
const releaseRefusals = (cloud: Cloud, state: State) =>
  guards.releaseRefusals(cloud, state, new Journal(state));

/** The state after an `up` with each of these. `cut` interrupts it. */
function after(...ups: Options[]): State {
  return ups.reduce<State>(
    (state, { cut, ...more }) => {
      const configuration = cloudWith(more);
      const outputs = {
        configuration,
        journal: cut ? { step: "0" } : {},
        releases: nextHistory(configuration, historyOf(state)),
      };
      return {
        resources: [
          { urn: "::cloud", type: CLOUD, outputs },
          { urn: "::keystone-configure-ctl1", type: "" },
        ],
        pending: [],
      };
    },
    { resources: [], pending: [] },
  );
}

function planFor(history: History, more: Options = {}): Promise<Planned> {
  const program = () => {
    const cloud = loadCloud(BUILT_IN);
    const secrets = new Secrets(cloud);
    new Deployment(
      {
        cloud,
        secrets,
        journal: new Journal(after()),
        inCloud: {},
        hosts: hosts(cloud, secrets, {}),
      },
      history,
    ).all();
  };
  return planOf(options({ ...more, release: history.wanted }), { program });
}

/** Those of the steps that don't wait for the one before them. */
function outOfOrder(plan: Planned, steps: string): string[] {
  return steps.split(/\s+/).filter((name, i, all) => {
    const awaited = new Set([name]);
    for (const each of awaited) for (const other of plan.named(each).dependsOn) awaited.add(other);
    return i > 0 && !awaited.has(all[i - 1]!);
  });
}

test("a release is written as a text, a number or a name", (t) => {
  t.is(parsedCloud(development.options, "dev").release, NEW);
  for (const release of [NEW, 2026.1, " 2026.1 ", "Gazpacho"])
    t.is(cloudWith({ release }).release, NEW);
  for (const release of ["2025.2", "2027.1", "2026x1"])
    t.throws(() => cloudWith({ release }), {
      message: /not a supported release[^]*2025.1 or 2026.1/,
    });
  t.throws(() => cloudWith({ finalRelease: NEW }), { message: /finalRelease/ });
  t.throws(() => cloudWith({ updates: { lock: "none.txt" } }), { message: /does not exist/ });
});

test("a lock file has only versions with hashes, and names its environment", (t) => {
  const text = fs.readFileSync("scripts/release/2026.1.txt", "utf8");
  const lock = parseLock(text);
  t.regex(lock.versions.nova!, /^33\./);
  t.deepEqual(parseLock(`\uFEFF${text.replaceAll("\n", "\r\n")}# checked\r\n`), lock);
  for (const line of ["--index-url http://example.org", "more==1", "-r other.txt"])
    t.throws(() => parseLock(text + line), { message: /expected NAME==VERSION with hashes/ });
  const [cloud, fixed] = [
    cloudWith({ release: NEW }),
    parseLock(text.replace("\nnova==33.", "$&9")),
  ];
  t.is(prefix({ ...cloud, lock }), prefix(cloud));
  t.not(prefix({ ...cloud, lock: fixed }), prefix(cloud));
  t.is(prefix({ ...cloud, lock: fixed, release: OLD }), "/usr");
});

test("the state remembers an interrupted move, and whether there is a way back", (t) => {
  const next = (more: Options, ...ups: Options[]) => {
    const history = nextHistory(cloudWith(more), historyOf(after(...ups)));
    return [directionOf(history), history.isMoving];
  };
  const [up, cut] = [{ release: NEW }, { release: NEW, cut: true }];
  t.deepEqual(next(up), [undefined, false]);
  t.deepEqual(next(up, {}), ["forward", true]);
  t.deepEqual(next(up, {}, cut, cut), ["forward", true]);
  t.deepEqual(next(up, {}, cut, up), ["forward", false]);
  t.deepEqual(next({}, {}, cut), ["back", true]);
  t.deepEqual(next({}, {}, up, {}), ["back", false]);
  t.deepEqual(next(up, {}, up, { ...up, finalRelease: NEW }), ["final", false]);
  t.true(releaseChange(cloudWith(up), after({}))?.needsHealth);
  t.is(releaseChange(cloudWith(up), after({}, cut)), undefined);
  t.false(releaseChange(cloudWith({}), after({}, cut))?.needsHealth);
});

test("a move that can't work is refused", (t) => {
  const said = (more: Options, ...ups: Options[]) =>
    releaseRefusals(cloudWith(more), after(...ups)).join();
  const [up, final] = [{ release: NEW }, { release: NEW, finalRelease: NEW }];
  const absent = {
    hosts: (development.options.hosts as Options[]).map((host) =>
      host.name === "cmp2" ? { ...host, state: "absent" } : host,
    ),
  };
  t.is(
    said(up, {}) + said(final, {}, up) + said(final) + said(absent, {}, { ...up, cut: true }),
    "",
  );
  t.is(said({ ...up, ...absent }, {}, { ...up, cut: true }), "");
  t.regex(said({}, up), /no way back, because the cloud began with 2026.1/);
  t.regex(said({}, {}, up, final), /has declared 2026.1 final/);
  t.regex(said(final, {}), /has not finished/);
  t.regex(said(final, {}, { ...up, cut: true }), /has not finished/);
  t.regex(said(up, { cut: true }), /the last up has not finished/);
  t.regex(said({ ...up, ...absent }, absent), /cmp2 is absent/);
  t.regex(said({ ...up, services: [] }, {}), /together with services/);
  t.regex(
    releaseRefusals({ ...cloudWith({}), release: "2027.1" }, after({})).join(),
    /can only move to 2026.1/,
  );
});

test.serial("an upgrade checks, backs up, expands, and switches service by service", async (t) => {
  const plan = await planFor({ wanted: NEW, oldest: OLD, upgradedTo: NEW, isMoving: true });
  const order = `release-copy-cmp2 manila-check-ctl1 release-backup-ctl1 neutron-expand-ctl1 keystone-configure-ctl2 placement-start-ctl3
    nova-bootstrap-ctl2 nova-halt-ctl3 nova-start-ctl1 neutron-configure-ctl2 horizon-start-ctl1 nova-compute-start-cmp2 neutron-metadata-configure-cmp2`;
  t.deepEqual(outOfOrder(plan, order), []);
  const debians =
    /\/usr\/bin\/(barbican|cinder|designate|glance|heat|keystone|manila|neutron|nova|octavia|placement)-[\w-]+/g;
  t.deepEqual(
    stepsOf(plan).flatMap(({ stdin }) => stdin.match(debians) ?? []),
    [],
  );
});

test.serial("on the way back, all of Nova has stopped before its data changes", async (t) => {
  const plan = await planFor({ wanted: OLD, oldest: OLD, upgradedTo: NEW, isMoving: true });
  for (const halt of ["nova-compute-halt-cmp2", "nova-halt-ctl3"])
    t.deepEqual(
      outOfOrder(
        plan,
        `neutron-start-ctl3 neutron-revert-ctl1 horizon-start-ctl2 nova-bootstrap-ctl1 ${halt} nova-revert-ctl1 nova-start-ctl2 nova-compute-start-cmp1`,
      ),
      [],
    );
});

test.serial("on the way back, Nova also stops on a controller that is drained", async (t) => {
  const hosts = (development.options.hosts as Options[]).map((host) =>
    host.name === "ctl3"
      ? { ...host, roles: ["controller", "compute"], state: "drained" }
      : host.name === "cmp2"
        ? { ...host, roles: ["compute", "storage"] }
        : host,
  );
  const plan = await planFor(
    { wanted: OLD, oldest: OLD, upgradedTo: NEW, isMoving: true },
    { hosts },
  );
  t.deepEqual(outOfOrder(plan, "nova-halt-ctl3 nova-revert-ctl1 nova-start-ctl3"), []);
});

test.serial("the next up after a move has the same steps", async (t) => {
  for (const wanted of [NEW, OLD]) {
    const steps = async (isMoving: boolean) =>
      stepsOf(await planFor({ wanted, oldest: OLD, upgradedTo: NEW, isMoving }))
        .map(({ stdin }) => stdin)
        .sort();
    t.deepEqual(await steps(false), await steps(true));
  }
});

test.serial("without a state, the report has the order, the outage and the way back", async (t) => {
  const states = async (more: Options) =>
    new Map(
      stepsOf(await planOf(options(more))).map(({ resource: { name, type }, stdin }) => [
        `::${name}`,
        { urn: `::${name}`, type, inputs: { create: RUNNER, stdin } },
      ]),
    );
  const [before, upgraded, final] = [
    await states({}),
    await states({ release: NEW }),
    await states({ release: NEW, finalRelease: NEW }),
  ];
  const report = (from: typeof before, to: typeof before) =>
    eventsOf(BUILT_IN, {
      steps: [...to].flatMap(([urn, newState]) =>
        from.has(urn) ? { op: "update", urn, oldState: from.get(urn)!, newState } : [],
      ),
    })
      .map(({ how, notice, what }) => `${what} ${how}: ${notice}`)
      .join("\n");
  t.regex(
    report(before, upgraded),
    /^OpenStack 2025.1 is upgraded to 2026.1.*To go back.*\nKeystone[^]*\nnova stops everywhere.*Compute API[^]*\nNeutron[^]*\nnova-compute restarts/,
  );
  t.regex(
    report(upgraded, before),
    /^OpenStack 2026.1 goes back[^]*\nNeutron[^]*\nnova stops.*\nnova-compute stops/,
  );
  t.regex(report(upgraded, final), /^the upgrade becomes final.*\nNova \(all units\) restarts.*$/);
});

test("a patch fails loudly if its code has changed", (t) => {
  const site = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-test-"));
  t.teardown(() => {
    fs.rmSync(site, { recursive: true });
  });
  fs.mkdirSync(`${site}/nova/image`, { recursive: true });
  const check = (name: string) => {
    fs.writeFileSync(
      `${site}/nova/image/glance.py`,
      `class GlanceImageServiceV2:\n def ${name}(\n  self, context, image_id, location\n ): self.${name}(context, image_id, location)`,
    );
    return spawnSync("python3", ["scripts/lib/patched.py", site, "ceph_snapshots"], {
      encoding: "utf8",
    });
  };
  t.is(check("_add_location").status, 0);
  const { status, stderr } = check("_register");
  t.is(status, 1);
  t.regex(stderr, /the patch ceph_snapshots expected `def _add_location.* Fix: /);
});
