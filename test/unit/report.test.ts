import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { optionalServices } from "../../components/config/catalogue";
import { violations } from "../../components/guards/rules";
import { sortedJson } from "../../components/core/document";
import { BUILT_IN } from "../../components/services";
import { explain } from "../../plan/explain";
import { type Plan, type PlanStep, UNKNOWN } from "../../plan/plan";
import { between, writeReport } from "../../cli/operations/report";
import { changesOf } from "../../plan/report/changes";
import { eventsOf, isFor } from "../../plan/report/events";
import { LEAST_LIMIT, report } from "../../plan/report/markdown";
import { Stack } from "../../cli/project/open";
import { withoutSecrets } from "../../cli/project/room";
import { code, fenced, html, unifiedDiff } from "../../plan/report/text";
import { type Options, parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";
import { development, five, older } from "./support/clouds";
import { planOf, stepsOf } from "./support/plan";
import { temporaryFolder } from "./support/runner";
import { changedOptions } from "../../plan/report/options";
import { CLOUD } from "../../components/core/state";
import { configurationOf } from "../../components/config";

// The report of a preview by itself: texts, order, limits. What it says of real plans is in test/commands/report.test.ts.

const URN = "urn:pulumi:dev::openstack-ha::openstack-ha:ha:Haproxy$command:remote:Command::";
const STACK = { catalogue: BUILT_IN, stack: "dev" };

interface Wanted {
  readonly service?: string;
  readonly stage?: string;
  readonly files?: Record<string, { content: string; validate?: string[] }>;
  readonly params?: Record<string, unknown>;
  readonly secrets?: Record<string, number>;
}

function state(
  name: string,
  host: string,
  wanted: Wanted,
  dependencies: readonly string[] = [],
): PlanStep["newState"] {
  const { service = "haproxy", stage = "configure", ...content } = wanted;
  return {
    urn: URN + name,
    type: "command:remote:Command",
    parent: `urn:pulumi:dev::openstack-ha::openstack-ha:ha:Haproxy::${service}`,
    dependencies: dependencies.map((each) => URN + each),
    inputs: {
      connection: "[secret]",
      create: "/usr/local/sbin/openstack-ha-step",
      stdin: sortedJson({ ...content, step: { service, stage, host, timeout: 300 } }),
    },
  };
}

function update(
  host: string,
  before: Wanted,
  after: Wanted,
  dependencies: readonly string[] = [],
): PlanStep {
  const name = `${after.service ?? "haproxy"}-${after.stage ?? "configure"}-${host}`;
  return {
    op: "update",
    urn: URN + name,
    oldState: state(name, host, before)!,
    newState: state(name, host, after, dependencies)!,
    diffReasons: ["stdin"],
  };
}

const file = (content: string, path = "/etc/haproxy/haproxy.cfg"): Wanted => ({
  files: { [path]: { content } },
});

// ---- Markdown ---------------------------------------------------------------------------------------------------

test("no text ends the block or the span that it is in", (t) => {
  const block = fenced(["a", "```", "````js"], "diff").split("\n");
  t.is(block[0], "`````diff");
  t.is(block.at(-1), "`````");
  t.is(code("a`b``c"), "```a`b``c```");
  t.is(code("`"), "`` ` ``");
  t.is(code("a|b\nc"), "`a\\|b c`");
  t.is(code("a\u202eb\u001b[1m"), "`a\\u202eb\\u001b[1m`");
  t.is(
    html("<b>@all [x](http://y) *z* _w_"),
    "&#60;b&#62;&#64;all &#91;x&#93;(http&#58;//y) &#42;z&#42; &#95;w&#95;",
  );
});

test("what a host or a file says stays text", (t) => {
  const nasty = "```\n</details>\n<img src=x>\n@everyone\n";
  const text = report({ steps: [update("ctl1", file(""), file(nasty, "/etc/<b>`x`"))] }, STACK);
  const outside = text
    .replaceAll(/^(`{3,}).*\n[\s\S]*?^\1$/gm, "")
    .replaceAll(/(`+)[^`][\s\S]*?\1/g, "");
  t.notRegex(outside, /<img|@everyone|<b>/);
});

// ---- What is said -----------------------------------------------------------------------------------------------

test("equal diffs of several hosts are one; another one is another", (t) => {
  const text = report(
    {
      steps: [
        update("ctl1", file("fall 2\n"), file("fall 3\n")),
        update("ctl2", file("fall 2\n"), file("fall 3\n")),
        update("ctl3", file("fall 2\n"), file("fall 4\n")),
      ],
    },
    STACK,
  );
  t.is(text.match(/^\+fall 3$/gm)?.length, 1);
  t.is(text.match(/^\+fall 4$/gm)?.length, 1);
  t.regex(text, /on ctl1, ctl2<\/summary>/);
});

test("hosts share a diff although the lines around it differ, but not in another section", (t) => {
  const conf = (ip: string, a = "", b = ""): Wanted => ({
    files: {
      "/etc/nova/nova.conf": {
        content: `[a]\n1\n2\n3\nmy_ip = ${ip}\n${a}\n[b]\n${b}`,
        ...(a && { validate: ["oslo-config-validator", "--namespace", "oslo.log"] }),
      },
    },
  });
  const steps = [
    update("ctl1", conf("1"), conf("1", "x = 1\n")),
    update("cmp1", conf("2"), { ...conf("2", "x = 1\n"), service: "nova-compute" }),
    update("ctl2", conf("3"), conf("3", "", "x = 1\n")),
  ];
  const text = report({ steps }, STACK);
  t.is(text.match(/^\+x = 1$/gm)?.length, 2);
  t.regex(
    text,
    /on ctl1, cmp1\. The unchanged lines are those of ctl1<.*\n\n```diff\n@@ .* @@ \[a\]\n/,
  );
  t.notRegex(text, /--namespace/);
});

function configured(before: Options, after: Options): PlanStep {
  const urn = `urn:pulumi:dev::openstack-ha::${CLOUD}::cloud`;
  const [oldState, newState] = [before, after].map((options) => ({
    urn,
    type: CLOUD,
    outputs: { configuration: configurationOf(parsedCloud(options, "dev")) },
  }));
  return { op: "same", urn, oldState: oldState!, newState: newState! };
}

test("the changed options come first, and a host is named and not counted", (t) => {
  const before = readStackFile("Pulumi.five.yaml");
  const after = structuredClone(before);
  set(after, "haproxy.fall", 3);
  set(after, "hosts[3].failureDomain", "rack9");
  set(after, "hosts[4].id", 29);
  for (const i of [0, 1]) set(after, `hosts[${i}].rebuild`, 2);
  (after.hosts as object[]).unshift({
    name: "cmp9",
    roles: ["compute"],
    id: 9,
    failureDomain: "rack1",
  });
  const plan = { steps: [configured(before, after), update("ctl1", file("a\n"), file("b\n"))] };
  t.deepEqual(
    changedOptions(plan)
      .map(({ path: each }) => each.join("."))
      .sort(),
    [
      "haproxy.fall",
      "hosts.cmp1.failureDomain",
      "hosts.cmp2.bmc.address",
      "hosts.cmp2.id",
      "hosts.cmp2.ssh.address",
      "hosts.cmp9",
      "hosts.ctl1.rebuild",
      "hosts.ctl2.rebuild",
    ],
  );
  const text = report(plan, STACK);
  t.regex(text, /^\| `haproxy.fall` \| `2` \| `3` \|$/m);
  t.regex(text, /^\| `rebuild` of `ctl1`, `ctl2` \| `1` \| `2` \|$/m);
  t.deepEqual(text.match(/^### .*/gm)?.slice(0, 2), ["### Changed options", "### Changed lines"]);
  t.deepEqual(changedOptions({ steps: [configured(before, before)] }), []);
});

test("the operator's own lines stay, however much else changes", (t) => {
  const before = readStackFile("Pulumi.five.yaml");
  const after = { ...before, config: { "nova.conf": { DEFAULT: { mine: "yes" } } } };
  const others = Array.from({ length: 300 }, (_, i) =>
    update(
      `host${i}`,
      { params: { a: "old" }, ...file(`old ${i}\n`) },
      { params: { a: `${i}\n`.repeat(99) }, ...file(`new ${i}\n`) },
    ),
  );
  const own = update(
    "zz",
    file("[DEFAULT]\n", "/etc/nova/nova.conf"),
    file(`[DEFAULT]\n${"a = 1\n".repeat(150)}mine = yes\n`, "/etc/nova/nova.conf"),
  );
  for (const limit of [LEAST_LIMIT, 60_000]) {
    const text = report(
      { steps: [configured(before, after), ...others, own] },
      { ...STACK, limit },
    );
    t.true(Buffer.byteLength(text) <= limit);
    t.regex(text, /`config\["nova.conf"\].DEFAULT.mine` \| not set \| `yes`[^]*\n\+mine = yes\n/);
    t.is(/No room for \d+ more diffs/.test(text), limit === LEAST_LIMIT);
    t.regex(text, /Cut to fit/);
  }
});

test("a site's resources are rows with type, name and values", (t) => {
  const site = (type: string, inputs: Options) => ({
    urn: `urn:pulumi:dev::site::${type}::shop`,
    type,
    inputs,
    propertyDependencies: { projectId: ["urn:pulumi:dev::site::a:b:C::shop"] },
  });
  const step = (op: string, type: string, before?: Options, after?: Options): PlanStep => ({
    op,
    urn: site(type, {}).urn,
    ...(before && { oldState: site(type, before) }),
    ...(after && { newState: site(type, after) }),
  });
  const steps = [
    step("create", "openstack:compute/quotaSetV2:QuotaSetV2", undefined, {
      __defaults: [],
      cores: 8,
      projectId: UNKNOWN,
    }),
    step(
      "update",
      "openstack:compute/instance:Instance",
      { name: "a", key: "k", userData: "a\nb\n" },
      { name: "b|@c", key: "k", userData: "a\nc\n" },
    ),
    step("delete", "openstack:identity/user:User", { password: "[secret]" }),
    step("create", "pulumi:providers:openstack", undefined, { authUrl: "https://keystone" }),
  ];
  const text = report({ steps }, STACK);
  t.deepEqual(text.match(/^\|.*`openstack:.*/gm), [
    "| update | `openstack:compute:Instance` | `shop` | `name`: `a` → `b\\|@c`, `userData`: see its diff |",
    "| create | `openstack:compute:QuotaSetV2` | `shop` | `cores`: `8`, `projectId`: from `shop` |",
    "| **`delete`** | `openstack:identity:User` | `shop` | `password`: `[secret]` |",
  ]);
  t.deepEqual(text.match(/```diff\n[^`]*/g), ["```diff\n@@ -1,2 +1,2 @@\n a\n-b\n+c\n"]);
  const deleted = ["a:b/c:Network", "a:b/c:Router"].map((type) => step("delete", type, {}));
  t.deepEqual(
    eventsOf(BUILT_IN, { steps: deleted }).map(({ what }) => what),
    ["shop (a:b:Network)", "shop (a:b:Router)"],
  );
});

test("a start step takes up what has changed of its files, and nothing else", (t) => {
  const start = (host: string): PlanStep =>
    update(
      host,
      { service: "keystone", stage: "start" },
      { service: "keystone", stage: "start", params: { x: 1 } },
      [`keystone-configure-${host}`],
    );
  const configure = (path: string): PlanStep =>
    update(
      "ctl1",
      { service: "keystone", ...file("a", path) },
      { service: "keystone", ...file("b", path) },
    );
  const events = (path: string): string[] =>
    eventsOf(BUILT_IN, { steps: [configure(path), start("ctl1")] }).map(
      ({ how, what }) => `${what} ${how}`,
    );
  t.deepEqual(events("/etc/keystone/keystone.conf"), ["Keystone reloads"]);
  t.deepEqual(events("/etc/systemd/system/keystone.service.d/openstack-ha.conf"), [
    "Keystone restarts",
  ]);
  t.deepEqual(events("/etc/keystone/fernet-keys/1"), []);
});

test("more controllers: Galera goes on, and restarts for whatever else changes", (t) => {
  const galera = (members: string, log = "/var/log/mysql/error.log"): string =>
    `<primitive id="galera" type="galera"><instance_attributes id="galera-attributes">
      <nvpair id="a" name="cluster_host_map" value="${members}"/>
      <nvpair id="b" name="log" value="${log}"/>
      <nvpair id="c" name="wsrep_cluster_address" value="gcomm://${members}"/>
    </instance_attributes></primitive>`;
  const conf = (members: string, buffers = "64M"): Wanted => ({
    service: "mariadb",
    ...file(
      `innodb_buffer_pool_size = ${buffers}\nwsrep_cluster_address = gcomm://${members}\n`,
      "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf",
    ),
  });
  const events = (before: [string, Wanted], after: [string, Wanted]): string[] => {
    const bootstrap = (resources: string): Wanted => ({
      service: "pacemaker",
      stage: "bootstrap",
      params: { resources },
    });
    const start = (x: number): Wanted => ({ service: "mariadb", stage: "start", params: { x } });
    return eventsOf(BUILT_IN, {
      steps: [
        update("ctl1", bootstrap(before[0]), bootstrap(after[0])),
        update("ctl1", before[1], after[1]),
        update("ctl1", start(3), start(5)),
      ],
    })
      .map(({ what, how, apiCallsMayFail }) => `${what} ${how}${apiCallsMayFail ? "!" : ""}`)
      .sort();
  };
  t.deepEqual(events([galera("1,2,3"), conf("1,2,3")], [galera("1,2,3,4,5"), conf("1,2,3,4,5")]), [
    "galera learns its new members",
  ]);
  t.deepEqual(
    events([galera("1,2,3"), conf("1,2,3")], [galera("1,2,3,4,5", "/x"), conf("1,2,3,4,5", "1G")]),
    ["MariaDB (by Pacemaker) restarts!", "galera restarts!"],
  );
});

test("order follows what waits for what, through resources that do not change", (t) => {
  const same: PlanStep = {
    op: "same",
    urn: `${URN}between`,
    newState: state("between", "ctl1", {}, ["haproxy-start-ctl1"])!,
  };
  const steps = [
    update(
      "ctl1",
      { service: "rabbitmq", ...file("a", "/etc/rabbitmq/rabbitmq.conf") },
      { service: "rabbitmq", ...file("b", "/etc/rabbitmq/rabbitmq.conf") },
    ),
    update(
      "ctl1",
      { service: "rabbitmq", stage: "start" },
      { service: "rabbitmq", stage: "start", params: { x: 1 } },
      ["between"],
    ),
    same,
    update("ctl1", file("a"), file("b")),
    update("ctl1", { stage: "start" }, { stage: "start", params: { x: 1 } }),
  ];
  t.deepEqual(
    eventsOf(BUILT_IN, { steps }).map(({ order, what }) => [order, what]),
    [
      [1, "HAProxy"],
      [2, "RabbitMQ"],
    ],
  );
});

test("a replacement, a deletion, an operation nobody has heard of: each is said first", (t) => {
  const other = (op: string, name: string): PlanStep => ({
    op,
    urn: `urn:pulumi:dev::openstack-ha::openstack:networking/network:Network::${name}`,
    oldState: { urn: name, type: "openstack:networking/network:Network", inputs: { name: "a" } },
    ...(op === "delete"
      ? {}
      : {
          newState: {
            urn: name,
            type: "openstack:networking/network:Network",
            inputs: { name: "b" },
          },
        }),
    replaceReasons: ["name"],
  });
  const plan = {
    steps: [
      other("replace", "net"),
      other("create-replacement", "net"),
      other("delete-replaced", "net"),
      other("delete", "gone"),
      other("explode", "odd"),
    ],
  };
  t.is(changesOf(plan).length, 3);
  const text = report(plan, STACK);
  for (const row of [
    /`net \(\S+Network\)` is replaced/,
    /`gone \(\S+\)` is deleted/,
    /`odd \(\S+\)` has the operation explode/,
  ]) {
    t.regex(text, row);
    t.true(text.search(row) < text.indexOf("### All changed resources"));
  }
});

test("a service's new image loses nothing, and another replaced image does", (t) => {
  const type = "openstack:images/image:Image";
  const reportOf = (component: string): string => {
    const urn = `urn:pulumi:dev::openstack-ha::${type}::${component}-image`;
    const image = { urn, type, parent: URN + component, inputs: {} };
    return report({ steps: [{ op: "replace", urn, oldState: image, newState: image }] }, STACK);
  };
  t.regex(reportOf("amphora"), /no API call fails.*\n\n.*`the image of amphora` is replaced/);
  t.regex(reportOf("content"), /something is deleted or replaced/);
});

/** What the engine plans for a virtual machine, and for a step and a setting that go with it. */
function machineSteps(op: string): PlanStep[] {
  const urn = "urn:pulumi:dev::openstack-ha::libvirt:index/domain:Domain::libvirt-domain-ctl1";
  const domain = { urn, type: "libvirt:index/domain:Domain", inputs: {} };
  const step = { ...state("haproxy-start-ctl1", "ctl1", { stage: "start" })!, deletedWith: urn };
  const size = "urn:pulumi:dev::openstack-ha::command:local:Command::libvirt-size-ctl1";
  return [
    { op, urn, oldState: domain, ...(op === "delete" ? {} : { newState: domain }) },
    { op, urn: step.urn, oldState: step, ...(op === "delete" ? {} : { newState: step }) },
    {
      ...{ op: op === "delete" ? op : "update", urn: size },
      oldState: { urn: size, type: "command:local:Command", inputs: {}, deletedWith: urn },
      ...(op === "delete"
        ? {}
        : { newState: { urn: size, type: "command:local:Command", inputs: {} } }),
    },
  ];
}

test("the worst comes first: what is deleted, before what API calls may fail", (t) => {
  const deleted = report({ steps: machineSteps("delete") }, STACK);
  t.regex(
    deleted,
    /^## `dev`: something is deleted or replaced\n\n\*\*`the host with its disks` is deleted \(`ctl1`\)\*\*\.\n/,
  );
  const flavor = "openstack:compute/flavor:Flavor";
  const gone = ["a", "b", "c", "d"].map((name): PlanStep => {
    const urn = `urn:pulumi:dev::openstack-ha::${flavor}::${name}`;
    return { op: "delete", urn, oldState: { urn, type: flavor, inputs: {} } };
  });
  const several = report({ steps: [...gone, ...machineSteps("delete")] }, STACK);
  t.regex(
    several,
    /\n\n\*\*`the host with its disks` is .*`b \(\S+\)` is deleted\*\*, and 2 more\.\n/,
  );
});

test("servers that lose packets are worse than an API call that fails", (t) => {
  const start = (service: string): PlanStep =>
    update("ctl1", { service, stage: "start" }, { service, stage: "start", params: { x: 1 } });
  const steps = [
    update(
      "ctl1",
      file("a", "/etc/openvswitch/system-id.conf"),
      file("b", "/etc/openvswitch/system-id.conf"),
    ),
    update(
      "ctl1",
      { service: "keystone", ...file("a", "/etc/systemd/system/keystone.service.d/x") },
      { service: "keystone", ...file("b", "/etc/systemd/system/keystone.service.d/x") },
    ),
    start("ovn-chassis"),
    start("keystone"),
  ];
  t.regex(
    report({ steps }, STACK),
    /^## `dev`: running servers \(VMs\) pause for seconds during `up`\n\n\*\*`OVN's controller` restarts/,
  );
});

test("a virtual machine that is reinstalled or removed is told once, with all that goes with it", (t) => {
  const told = (op: string): string[] =>
    eventsOf(BUILT_IN, { steps: machineSteps(op) })
      .filter(({ loses }) => loses)
      .map(({ apiCallsMayFail, how, hosts, what }) =>
        [hosts.join(), what, how, apiCallsMayFail].join(" "),
      );
  t.deepEqual(told("replace"), ["ctl1 the host with its root disk is reinstalled true"]);
  t.deepEqual(told("delete"), ["ctl1 the host with its disks is deleted true"]);
  t.true(
    eventsOf(BUILT_IN, { steps: machineSteps("replace") }).some(
      ({ loses, how }) => !loses && how === "changes in place",
    ),
  );
});

test("a step that leaves the plan while its host stays is said to be left as it is", (t) => {
  const { newState, ...step } = update("ctl1", {}, file("a"));
  const gone: PlanStep = { ...step, op: "delete", oldState: newState! };
  t.regex(report({ steps: [gone] }, STACK), /nothing is undone/);
});

test("a service that is switched off is said to stop, unless another host keeps it", (t) => {
  const without = (service: string, ...keeping: string[]) => {
    const on = (host: string, stage: string) =>
      update(host, { service, stage }, { service, stage });
    const steps = [
      ...["install", "start"].map((stage): PlanStep => {
        const { oldState, urn } = on("ctl1", stage);
        return { op: "delete", oldState: oldState!, urn };
      }),
      ...keeping.map((host): PlanStep => ({ ...on(host, "install"), op: "same" })),
    ];
    return eventsOf(BUILT_IN, { steps });
  };
  for (const service of ["backup", "cinder-backup", "instance-ha", "ldap", "openid", "prometheus"])
    t.deepEqual(
      without(service).map(({ how, what }) => `${what} ${how}`),
      [`${service} stops`],
    );
  t.regex(without("ldap")[0]!.notice, /application credentials stop working/);
  t.like(without("backup", "ctl2"), [{ how: "is left as it is" }]);
});

test("values that are not known are named, and the resource is there", (t) => {
  const step = update("ctl1", file("a"), file("b"));
  const unknown: PlanStep = {
    ...step,
    newState: {
      ...step.newState!,
      inputs: { ...step.newState!.inputs, stdin: "04da6b54-80e4-46f7-96ec-b56ff0331ba9" },
    },
  };
  const text = report({ steps: [unknown] }, STACK);
  t.regex(text, /### Not known before `up`[\s\S]*`haproxy-configure-ctl1`: `stdin`/);
  t.regex(text, /- update `haproxy-configure` on `ctl1`/);
});

test("policies' words are there, errors first", (t) => {
  const text = report(
    {
      steps: [],
      diagnostics: [
        { severity: "warning", message: "advisory: quorum" },
        { severity: "error", message: "mandatory: VIP outside" },
      ],
    },
    STACK,
  );
  t.true(text.indexOf("mandatory: VIP outside") < text.indexOf("advisory: quorum"));
});

// ---- Limits -----------------------------------------------------------------------------------------------------

test("whatever the size: within the limit, with all dangers and counts", (t) => {
  const hosts = Array.from({ length: 600 }, (_, i) => `host-with-a-long-name-${i}`);
  const steps = hosts.flatMap((host, i) => [
    update(host, file(`old ${i}\n`.repeat(80)), file(`new ${i} \`\`\`\n`.repeat(80))),
    update(host, { stage: "start" }, { stage: "start", params: { x: 1 } }),
  ]);
  const gone = hosts.map((host): PlanStep => ({
    op: "delete",
    urn: `urn:pulumi:dev::openstack-ha::openstack:compute/flavor:Flavor::content-flavor-${host}`,
    oldState: { urn: host, type: "openstack:compute/flavor:Flavor", inputs: {} },
  }));
  for (const limit of [LEAST_LIMIT, 20_000, 60_000]) {
    const text = report({ steps: [...steps, ...gone] }, { ...STACK, limit });
    t.true(Buffer.byteLength(text) <= limit, `${Buffer.byteLength(text)} bytes`);
    t.regex(text, /1800 of 1800 resources change/);
    t.regex(text, /600 to delete, 1200 to update/);
    t.regex(text, /`HAProxy` reloads/);
    t.regex(text, /content-flavor-.* is deleted/);
    t.regex(text, /Cut to fit into a comment/);
  }
  const diagnostics = hosts.map((host) => ({
    severity: "error",
    message: `${host}: ${"no ".repeat(200)}`,
  }));
  const crowded = report(
    { steps: [...gone, ...steps], diagnostics },
    { ...STACK, limit: LEAST_LIMIT },
  );
  t.true(Buffer.byteLength(crowded) <= LEAST_LIMIT);
  t.regex(crowded, /`HAProxy` reloads/);
  const small = report({ steps: steps.slice(0, 2) }, STACK);
  t.notRegex(small, /Cut to fit/);
});

// ---- The catalogue ----------------------------------------------------------------------------------------------

test.serial(
  "what is said of a changed file covers every file that a start step looks at, and only such as there are",
  async (t) => {
    const options = { ...development.options, services: [...optionalServices(BUILT_IN)] };
    const authority = "tls/production.example.pem";
    const plans = [
      await planOf(options),
      await planOf({ ...options, ...older.options }),
      await planOf({
        ...readStackFile("Pulumi.laptop.yaml"),
        hosts: [
          { name: "one", id: 11, roles: ["controller"] },
          { name: "two", id: 12, roles: ["compute", "network", "storage"] },
        ],
        services: ["barbican", "octavia"],
        octavia: { amphora: true },
        physicalNetworks: [{ name: "external", tenantVlans: "200-299" }],
      }),
      await planOf({
        ...readStackFile("Pulumi.laptop.yaml"),
        services: ["heat"],
        tls: five.options.tls,
        logs: five.options.logs,
        audit: five.options.audit,
        serverBackups: five.options.serverBackups,
        security: five.options.security,
        release: "2026.1",
        monitoring: five.options.monitoring,
        time: five.options.time,
        ldap: { urls: ["ldaps://example.org"], users: "dc=org", authority },
        openid: { issuer: "https://example.org", clientId: "cloud", authority },
        volumeBackends: [{ name: "nfs", driver: "nfs.Driver" }],
        secrets: { "openid-client": "secret" },
      }),
      await planOf({
        ...readStackFile("Pulumi.laptop.yaml"),
        hosts: [
          { name: "one", id: 11, roles: ["controller", "compute", "network"] },
          { name: "two", id: 12, roles: ["volume"] },
        ],
        security: five.options.security,
        volumeBackends: [{ name: "lvm", driver: "cinder.volume.drivers.lvm.LVMVolumeDriver" }],
        ceph: {
          external: {
            fsid: "0b6e7a52-3c1d-4f0e-9a57-2d8c4e6f1a30",
            monitors: ["10.20.2.41"],
            users: { nova: "nova" },
          },
        },
        secrets: Object.fromEntries(
          ["cinder", "glance", "nova"].map((user) => [`ceph-${user}`, `${"A".repeat(38)}==`]),
        ),
      }),
      await planOf({
        ...readStackFile("Pulumi.laptop.yaml"),
        hosts: [
          ...["east", "east", "west", "west"].map((failureDomain, i) => ({
            name: `${failureDomain}${i}`,
            id: 11 + i,
            roles: ["controller", "compute", "network", "storage"] as const,
            failureDomain,
          })),
          { name: "witness", id: 21, roles: ["witness"], failureDomain: "office" },
        ],
        security: five.options.security,
        services: ["barbican", "octavia"],
        octavia: { amphora: true },
        secondSite: { address: "203.0.113.10" },
        secrets: { "second-site": "0123456789abcdefghijklmnopqrstuvwxyz" },
      }),
    ];
    const steps = plans.flatMap(stepsOf).map(({ document }) => document);
    // Or taken away, where an option leaves it out.
    const written = new Set(
      steps.flatMap(({ absent = [], files = {} }) => [...Object.keys(files), ...absent]),
    );
    // A start step writes these, with ids that only Neutron knows.
    for (const name of ["amphora-ids.conf", "amphora-port"]) written.add(`/etc/octavia/${name}`);
    for (const { name, impacts } of BUILT_IN.services) {
      for (const each of impacts) {
        for (const pattern of each.files) {
          t.true(
            [...written].some((path) => isFor({ files: [pattern] }, path)),
            `${name}: ${pattern} is no file of the plan`,
          );
        }
        const stage = each.stage ?? "start";
        t.true(
          steps.some(({ step }) => step.service === name && step.stage === stage),
          `${name} has no ${stage}`,
        );
      }
      const read = steps.flatMap(({ params, step }) =>
        step.service === name && step.stage === "start" ? ((params?.files ?? []) as string[]) : [],
      );
      t.deepEqual(
        [...new Set(read)]
          // Panels of other services, which packages bring.
          .filter((path) => !path.includes("/local/enabled/"))
          // What an OpenID provider publishes is in no plan.
          .filter((path) => !path.endsWith("-discovered.conf"))
          .filter((path) => !impacts.some((each) => isFor(each, path))),
        [],
        `${name}: a change of these restarts it, and the catalogue does not say so`,
      );
    }
  },
);

// ---- Commands ---------------------------------------------------------------------------------------------------

test("a stack file loses what is encrypted, and nothing else", (t) => {
  const text = [
    "encryptionsalt: v1:abc",
    "config:",
    "  openstack-ha:region: RegionOne",
    "  openstack-ha:seed:",
    "    secure: v1:xyz",
    "  openstack-ha:secrets:",
    "    keystone-admin:",
    "      secure: v1:xyz",
    "  openstack-ha:hosts:",
    "    - {name: ctl1, id: 11}",
    "",
  ].join("\n");
  const left = withoutSecrets(text);
  // Nor a map that had nothing else: it would pass for one in clear.
  t.notRegex(left, /v1:|seed|secrets/);
  t.regex(left, /region: RegionOne/);
  t.regex(left, /name: ctl1/);
});

test("a base that is no checkout, or has no packages, is refused with what to do", async (t) => {
  await t.throwsAsync(between(new Stack("dev"), "/nonexistent"), {
    message: /git worktree add \/nonexistent/,
  });
  const base = temporaryFolder(t);
  fs.writeFileSync(path.join(base, "Pulumi.yaml"), "");
  await t.throwsAsync(between(new Stack("dev"), base), { message: /run `npm ci` there/ });
});

test("explain proposes the closest name, or the services and hosts", (t) => {
  const subject = { cloud: parsedCloud(development.options, "dev"), plan: { steps: [] } };
  t.throws(() => explain(subject, "nova-comptue"), {
    message: /Fix: did you mean nova-compute\?$/,
  });
  t.throws(() => explain(subject, "x"), { message: /Fix: choose from .*haproxy.*, ctl1, / });
});

// ---- What the rules say -----------------------------------------------------------------------------------------

test("broken rules stand in the report, mandatory ones first", (t) => {
  const documents = [{ step: { service: "base", stage: "configure", host: "cmp1" } }];
  const judged = { lab: false, documents, ownPassphrase: false };
  const hosts = [{ name: "cmp1", roles: ["compute"] as const, failureDomain: "a" }];
  const text = report({ steps: [] }, { ...STACK, violations: violations({ ...judged, hosts }) });
  t.regex(text, /^## `dev`: `up` refuses this change\n\n\*\*`tls-outside-the-lab`\*\*\.\n/);
  t.regex(text, /\*\*`up` refuses this plan\*\*: it breaks 1 mandatory rule\./);
  t.regex(text, /\n- \*\*mandatory\*\* `tls-outside-the-lab`: .*\n- advisory `tls-between-hosts`/);
  t.regex(report({ steps: [] }, { ...STACK, violations: [] }), /follows all rules/);
});

test("a report that can't be written says so in its place", async (t) => {
  const folder = temporaryFolder(t);
  const output = path.join(folder, "report.md");
  await t.throwsAsync(writeReport(new Stack("dev"), { base: folder, output }));
  t.regex(fs.readFileSync(output, "utf8"), /^## `dev`: the preview failed\n\n {4}\S/);
});

test("a diff is unified, with three lines of context", (t) => {
  t.is(unifiedDiff("a\n", "a\n"), undefined);
  t.deepEqual(unifiedDiff("1\n2\n3\n4\n5\n", "1\n2\n3\n4\nfive\n"), {
    lines: ["@@ -2,4 +2,4 @@", " 2", " 3", " 4", "-5", "+five"],
    added: 1,
    removed: 1,
  });
  t.deepEqual(unifiedDiff("", "a\n")?.lines, ["@@ -0,0 +1,1 @@", "+a"]);
  t.deepEqual(unifiedDiff("a\n", "a")?.lines, [
    "@@ -1,1 +1,1 @@",
    "-a",
    "+a",
    "\\ No newline at end of file",
  ]);
});

test("a secret in a new version changes the files that it is in", (t) => {
  const conf = file("connection = ${secret:keystone-db}\n", "/etc/keystone/keystone.conf");
  const plan: Plan = {
    steps: [
      update(
        "ctl1",
        { service: "keystone", ...conf, secrets: { "keystone-db": 1 } },
        { service: "keystone", ...conf, secrets: { "keystone-db": 2 } },
      ),
      update(
        "ctl1",
        { service: "keystone", stage: "start" },
        { service: "keystone", stage: "start", params: { x: 1 } },
      ),
    ],
  };
  t.deepEqual(
    eventsOf(BUILT_IN, plan).map(({ how }) => how),
    ["reloads"],
  );
  t.regex(report(plan, STACK), /secret `keystone-db`: version 1 to 2, used by configure: `ctl1`/);
});

test("a restart on the only host of a service can fail API calls", (t) => {
  const service = "memcached";
  const conf = (text: string): Wanted => ({ service, ...file(text, "/etc/memcached.conf") });
  const mayFail = (...hosts: string[]): boolean[] =>
    eventsOf(BUILT_IN, {
      steps: hosts.flatMap((host) => [
        {
          ...update(host, { service, stage: "install" }, { service, stage: "install" }),
          op: "same",
        },
        update(host, conf("a"), conf("b")),
        update(host, { service, stage: "start" }, { service, stage: "start" }),
      ]),
    }).map(({ apiCallsMayFail }) => apiCallsMayFail);
  t.deepEqual(mayFail("ctl1"), [true]);
  t.deepEqual(mayFail("ctl1", "ctl2", "ctl3"), [false]);
});
