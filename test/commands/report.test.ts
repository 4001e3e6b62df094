import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { BUILT_IN } from "../../components/services";
import { changesOf } from "../../plan/report/changes";
import { eventsOf } from "../../plan/report/events";
import { report } from "../../plan/report/markdown";
import { nameOf, type Plan } from "../../plan/plan";
import { compare, type Planned } from "../../plan/report/compare";
import { Room } from "../../cli/project/room";
import { readStackFile, set, stackFileText, type Options } from "../fixtures/config/fixtures";
import { matchFile } from "../unit/support/snapshots";
import { needPulumi, REPOSITORY } from "../engine/support/engine";

// What the report says of changes of the development stack, by Pulumi's own previews: without a host, a cloud, a state or a
// secret of a real one. The stack's own file stays as it is.

const STACK = "dev";
const CONTROLLERS = ["ctl1", "ctl2", "ctl3"];
const committed = readStackFile("Pulumi.five.yaml");

let room: Room;
let before: Planned;

test.before(async () => {
  needPulumi();
  room = await Room.open(REPOSITORY, STACK);
  await room.configure(stackFileText(committed));
  before = await room.preview();
});

test.after.always(() => {
  (room as Room | undefined)?.close();
});

async function planOf(change: (options: Options) => void): Promise<Plan> {
  const options = structuredClone(committed);
  change(options);
  await room.configure(stackFileText(options));
  return compare(before, await room.preview());
}

/** Names of all resources that a plan changes, with the operation. */
function changed(plan: Plan): string[] {
  return plan.steps
    .filter(({ op }) => op !== "same")
    .map(({ op, urn }) => `${op} ${nameOf(urn)}`)
    .sort();
}

function on(hosts: readonly string[], ...steps: readonly string[]): string[] {
  return steps.flatMap((step) => hosts.map((host) => `update ${step}-${host}`)).sort();
}

/** What has to hold of every report, and the text of this one as it was read by a person. */
function checked(t: ExecutionContext, plan: Plan, name: string): string {
  const text = report(plan, { catalogue: BUILT_IN, stack: STACK });
  t.true(Buffer.byteLength(text) <= 60_000);
  t.deepEqual(
    changesOf(plan)
      .map(({ name: each }) => each)
      .sort(),
    [...new Set(plan.steps.filter(({ op }) => op !== "same").map(({ urn }) => nameOf(urn)))].sort(),
    "no changed resource is left out",
  );
  matchFile(t, `report/${name}.md`, text);
  return text;
}

test.serial("nothing is changed: nothing is said", async (t) => {
  const plan = await planOf(() => undefined);
  t.deepEqual(changed(plan), []);
  t.true(plan.steps.length >= 295);
  checked(t, plan, "nothing");
});

test.serial(
  "an option of HAProxy: one line of one file on three hosts, and no call fails",
  async (t) => {
    const plan = await planOf((options) => {
      set(options, "haproxy.fall", 3);
    });
    t.deepEqual(changed(plan), on(CONTROLLERS, "haproxy-configure", "haproxy-start"));
    t.deepEqual(
      eventsOf(BUILT_IN, plan).map(({ apiCallsMayFail, hosts, how, what }) => ({
        apiCallsMayFail,
        hosts,
        how,
        what,
      })),
      [{ apiCallsMayFail: false, hosts: CONTROLLERS, how: "reloads", what: "HAProxy" }],
    );
    const text = checked(t, plan, "haproxy-fall");
    t.is(text.match(/^\+ +default-server .* fall 3 /gm)?.length, 1, "one diff for three hosts");
  },
);

test.serial("a secret in a new version: by its number, on every host that uses it", async (t) => {
  const plan = await planOf((options) => {
    set(options, "secretVersions.keystone-db", 2);
  });
  t.deepEqual(
    changed(plan),
    on(CONTROLLERS, "base-secrets", "keystone-bootstrap", "keystone-configure", "keystone-start"),
  );
  const text = checked(t, plan, "secret-version");
  t.regex(text, /secret `keystone-db`: version 1 to 2/);
  t.true(
    eventsOf(BUILT_IN, plan).some(({ how, what }) => how === "reloads" && what === "Keystone"),
  );
});

test.serial("a rotation of token keys restarts nothing", async (t) => {
  const plan = await planOf((options) => {
    set(options, "keystone.fernet", { version: 2 });
  });
  t.deepEqual(eventsOf(BUILT_IN, plan), []);
  t.regex(
    report(plan, { catalogue: BUILT_IN, stack: STACK }),
    /### Nothing restarts, moves or is removed/,
  );
});

test.serial(
  "a VIP gets another address: it is the first thing that is said, with both addresses",
  async (t) => {
    const plan = await planOf((options) => {
      set(options, "vips.public", "10.77.3.20");
    });
    const text = checked(t, plan, "vip-move");
    t.regex(text, /^## `dev`: the APIs' address changes, .*\n\n\*\*`vip-public` changes its addr/);
    t.regex(text, /clients of 10\.77\.3\.10 fail until they use 10\.77\.3\.20/);
  },
);

test.serial(
  "a new compute host: its own resources are new, and the others learn of it",
  async (t) => {
    const plan = await planOf((options) => {
      (options.hosts as object[]).push({
        name: "cmp3",
        roles: ["compute"],
        id: 23,
        failureDomain: "rack3",
      });
    });
    const created = changed(plan).filter((each) => each.startsWith("create "));
    t.true(created.includes("create lab-host-cmp3"));
    t.true(created.every((each) => each.endsWith("cmp3")));
    t.deepEqual(
      changed(plan).filter((each) => /^\S*(delete|replace)/.test(each)),
      [],
    );
    checked(t, plan, "new-compute");
  },
);

test.serial(
  "a removed compute host: the host is deleted, and no step is run backwards",
  async (t) => {
    const plan = await planOf((options) => {
      (options.hosts as object[]).pop();
    });
    const text = checked(t, plan, "removed-compute");
    t.regex(text, /\*\*`the host with its disk` is deleted\*\*/);
    t.true(changed(plan).includes("delete lab-host-cmp2"));
  },
);

test.serial("an absent host has one row, which warns about its servers", async (t) => {
  const plan = await planOf((options) => {
    set(options, "hosts[4].state", "absent");
  });
  const text = report(plan, { catalogue: BUILT_IN, stack: STACK });
  t.regex(text, /the host.*is marked absent.*cmp2.*be evacuated/);
  t.notRegex(text, /is left as it is/);
});

test.serial("instance HA that is switched off has one row, which says that it stops", async (t) => {
  const plan = await planOf((options) => {
    set(options, "instanceHa.enabled", false);
  });
  const text = report(plan, { catalogue: BUILT_IN, stack: STACK });
  t.is(text.match(/`instance-ha` stops/g)?.length, 1);
  t.notRegex(text, /is left as it is/);
});

test.serial("a drained compute host: nothing of it is left behind", async (t) => {
  const plan = await planOf((options) => {
    set(options, "hosts[4].state", "drained");
  });
  const text = report(plan, { catalogue: BUILT_IN, stack: STACK });
  t.regex(text, /the host.*is drained/);
  t.notRegex(text, /is left as it is/);
});

test.serial(
  "a role that is moved: what stays behind is named, and what the lab refuses",
  async (t) => {
    const plan = await planOf((options) => {
      const hosts = options.hosts as { roles: string[] }[];
      hosts[2]!.roles = ["controller", "storage"];
      hosts[3]!.roles = ["compute", "network"];
    });
    const text = checked(t, plan, "role-moved");
    t.regex(text, /nothing is undone|is refused/);
  },
);

test.serial(
  "a changed script is shown where it runs, and restarts nothing by itself",
  async (t) => {
    // Another checkout, as it were: a program finds its scripts beside itself.
    const root = path.join(room.folder, "checkout");
    fs.cpSync(REPOSITORY, root, {
      recursive: true,
      filter: (source) => !/\/(node_modules|\.git|\.cloud|docs|bench)$/.test(source),
    });
    fs.symlinkSync(path.join(REPOSITORY, "node_modules"), path.join(root, "node_modules"));
    fs.appendFileSync(
      path.join(root, "components/shared/rabbitmq/start.sh"),
      "# `said` in a script\n",
    );
    const other = await Room.open(path.relative(process.cwd(), root), STACK);
    try {
      await other.configure(stackFileText(committed));
      const plan = compare(before, await other.preview());
      t.deepEqual(changed(plan), on(CONTROLLERS, "rabbitmq-start"));
      t.deepEqual(eventsOf(BUILT_IN, plan), []);
      checked(t, plan, "script");
    } finally {
      other.close();
    }
  },
);
