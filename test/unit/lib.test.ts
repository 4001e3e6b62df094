import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { LIBRARY, room, type Room, step, type Outcome, type StepDocument } from "./support/runner";

// The shell functions that every step's script uses, scripts/lib/*.sh, through the runner. Where they need a cluster or
// a service manager, a double stands in: a small program of the same name that keeps its state in files. What the real
// ones do is shown by checkers.test.ts and by the lab.

interface Result {
  readonly status: number | null;
  readonly said: string;
}

/** Tests of this file run one after the other: some measure time. */
const serial = test.serial;

function said({ status, stdout, stderr }: Outcome): Result {
  return { status, said: (stdout + stderr).trimEnd() };
}

/** What a check found. */
function differences({ stdout }: Outcome): string[] {
  const checked = JSON.parse(stdout) as { differences: { found: string }[] };
  return checked.differences.map(({ found }) => found);
}

const fine = (line: string): Result => ({ status: 0, said: line });

// ---- The cluster's lock -----------------------------------------------------------------------------------------

/** Pacemaker's cibadmin as far as the lock needs it: an entry is a file, which one caller can make and no second. */
const CIBADMIN_DOUBLE = (folder: string): string => `
[[ ! -e ${folder}/down ]] || { echo "connection refused" >&2; exit 102; }
args="$*"
case $args in
*--query*--xpath*)
  name=\${args#*@id=\\'} && name=\${name%-holder*}
  [[ -e ${folder}/$name ]] || exit 105
  cat "${folder}/$name"
  ;;
*--query*) echo '<cib/>' ;;
*--create*)
  name=\${args#*cluster_property_set id=\\"} && name=\${name%%\\"*}
  set -o noclobber
  { echo "$args" >"${folder}/$name"; } 2>/dev/null || exit 108
  ;;
*--delete*)
  name=\${args#*@id=\\'} && name=\${name%%\\'*}
  value=\${args#*@value=\\'} && value=\${value%%\\'*}
  ! grep -qF "value=\\"$value\\"" "${folder}/$name" || rm "${folder}/$name"
  ;;
esac
`;

/** A host of a cluster; hosts of one cluster share its folder. */
function clusterHost(t: ExecutionContext, cluster?: Room): Room {
  const r = room(t);
  const folder = (cluster ?? r).at("cib");
  fs.mkdirSync(folder, { recursive: true });
  r.program("cibadmin", CIBADMIN_DOUBLE(folder));
  return r;
}

const on = (r: Room, host: string, script: string, content: StepDocument = {}): StepDocument =>
  step({ ...content, step: { host, ...content.step }, script: r.usePrograms + script });

/** As locks.sh writes it into the cluster's configuration. */
function leaveLock(cluster: Room, name: string, holder: string, until: number): void {
  const id = `openstack-ha-lock-${name}`;
  cluster.write(
    `cib/${id}`,
    `<cluster_property_set id="${id}"><nvpair id="${id}-holder" name="${id}" value="${holder} ${until}"/></cluster_property_set>`,
  );
}

const now = (): number => Math.floor(Date.now() / 1000);

serial("under the lock a command runs, and the lock is given back", async (t) => {
  const r = clusterHost(t);
  const script = `work() { ls ${r.at("cib")} >${r.at("host/during")}; }\nwith_cluster_lock demo work\nchanged after\n`;
  t.deepEqual(said(await r.apply(on(r, "ctl1", script))), fine("changed: after"));
  t.is(r.read("host/during"), "openstack-ha-lock-demo\n");
  t.deepEqual(fs.readdirSync(r.at("cib")), []);
});

/** Hosts that run `work` under a lock at once: each is alone with it. */
async function takeTurns(
  t: ExecutionContext,
  hosts: readonly Room[],
  lock: string,
  role: string,
): Promise<void> {
  const order = hosts[0]!.at("host/order");
  const work = `work() { echo "$STEP_HOST in" >>${order}; sleep 0.4; echo "$STEP_HOST out" >>${order}; }\n`;
  const outcomes = await Promise.all(
    hosts.map((r, i) => r.apply(on(r, `${role}${i + 1}`, `${work}${lock} demo work\n`))),
  );
  t.deepEqual(outcomes.map(said), [fine("unchanged"), fine("unchanged"), fine("unchanged")]);
  const events = hosts[0]!.read("host/order").trim().split("\n");
  t.is(events.length, 6);
  for (let i = 0; i < events.length; i += 2) {
    t.is(events[i]!.replace(" in", ""), events[i + 1]!.replace(" out", ""), events.join());
  }
}

serial("hosts that want the lock at once get it one after the other", async (t) => {
  const cluster = clusterHost(t);
  const hosts = [cluster, clusterHost(t, cluster), clusterHost(t, cluster)];
  await takeTurns(t, hosts, "with_cluster_lock", "ctl");
});

serial("locks of different names do not wait for each other", async (t) => {
  const cluster = clusterHost(t);
  leaveLock(cluster, "other", "demo on ctl9", now() + 1000);
  t.deepEqual(
    said(await cluster.apply(on(cluster, "ctl1", "with_cluster_lock demo changed done\n"))),
    fine("changed: done"),
  );
});

for (const [what, work, line] of [
  ["fails with its own words", "fail 'expected a, got b; do c'", "expected a, got b; do c"],
  ["fails unforeseen", "echo trouble; false; echo not reached", "trouble"],
] as const) {
  serial(`a command that ${what} gives the lock back, and fails the step`, async (t) => {
    const r = clusterHost(t);
    const script = `work() { ${work}; }\nwith_cluster_lock demo work\ntouch ${r.at("host/reached")}\n`;
    t.deepEqual(said(await r.apply(on(r, "ctl1", script))), {
      status: 1,
      said: `demo configure on ctl1: ${line}; log: ${r.log}/demo-configure.log`,
    });
    t.deepEqual(fs.readdirSync(r.at("cib")), []);
    t.false(fs.existsSync(r.at("host/reached")));
  });
}

serial("a lock that an earlier run of the same host left is taken over at once", async (t) => {
  const r = clusterHost(t);
  leaveLock(r, "demo", "demo on ctl1", now() + 1000);
  const outcome = await r.apply(on(r, "ctl1", "with_cluster_lock demo changed done\n"));
  t.deepEqual(said(outcome), fine("changed: done"));
  // It would be waited for as long as it may be held, 630 s, on however busy a machine.
  t.true(outcome.milliseconds < 120_000);
});

for (const [what, holder] of [
  ["another step of the same host holds", "other on ctl1"],
  ["a dead host left", "demo on ctl2"],
] as const) {
  serial(`a lock that ${what} is taken over when it has expired, and not before`, async (t) => {
    const r = clusterHost(t);
    const expiry = now() + 3;
    leaveLock(r, "demo", holder, expiry);
    const { status, said: line } = said(
      await r.apply(on(r, "ctl1", "with_cluster_lock demo eval 'changed \"at $(date +%s)\"'\n")),
    );
    t.is(status, 0, line);
    t.true(Number(/at (\d+)/.exec(line)![1]) > expiry, line);
  });
}

serial("a step waits for the lock as long as its holders change", async (t) => {
  const r = clusterHost(t);
  leaveLock(r, "demo", "demo on ctl2", now() + 1000);
  // Three turns of four seconds, where one may last for ten.
  const lock = r.at("cib/openstack-ha-lock-demo");
  const others = `{ sleep 4; sed -i 's/ctl2/ctl3/' ${lock}; sleep 4; sed -i 's/ctl3/ctl2/' ${lock}; sleep 4; rm ${lock}; } &\n`;
  const script = `${others}LOCK_SECONDS=-20\nwith_cluster_lock demo changed done\n`;
  t.deepEqual(said(await r.apply(on(r, "ctl1", script))), fine("changed: done"));
});

serial("a lock that stays held is an error that names the holder", async (t) => {
  const r = clusterHost(t);
  leaveLock(r, "demo", "demo on ctl2", now() + 1000);
  // It is waited for longer than it can be held; here for two seconds.
  const script = "LOCK_SECONDS=-28\nwith_cluster_lock demo changed done\n";
  const { status, said: line } = said(await r.apply(on(r, "ctl1", script)));
  t.is(status, 1);
  t.regex(
    line,
    /: cannot take the cluster lock demo: demo on ctl2 holds it. Fix: wait for the step there to end; log: /,
  );
  t.deepEqual(fs.readdirSync(r.at("cib")), ["openstack-ha-lock-demo"], "it stays its holder's");
});

serial("a step whose time ends while it waits for the lock says who holds it", async (t) => {
  const r = clusterHost(t);
  leaveLock(r, "demo", "demo on ctl2", now() + 1000);
  const document = on(r, "ctl1", "with_cluster_lock demo changed done\n", { step: { timeout: 3 } });
  const { status, said: line } = said(await r.apply(document));
  t.is(status, 1);
  t.regex(
    line,
    /not done after 3 s \(cannot take the cluster lock demo: demo on ctl2 holds it\. Fix: wait for the step there to end\)/,
  );
});

serial("a lock that was waited for is no error of what is done under it", async (t) => {
  const r = clusterHost(t);
  leaveLock(r, "demo", "demo on ctl2", now() + 1);
  const script = "with_cluster_lock demo changed done\necho it broke\nfalse\n";
  const { status, said: line } = said(await r.apply(on(r, "ctl1", script)));
  t.is(status, 1);
  t.regex(line, /: it broke; log: /);
});

serial("without a cluster there is no lock, and no work", async (t) => {
  const r = clusterHost(t);
  r.write("cib/down", "");
  const script = `with_cluster_lock demo touch ${r.at("host/ran")}\n`;
  const { status, said: line } = said(await r.apply(on(r, "ctl1", script)));
  t.is(status, 1);
  t.regex(
    line,
    /: cannot take the cluster lock demo: Pacemaker is not running on ctl1\. Fix: start pacemaker there, /,
  );
  t.false(fs.existsSync(r.at("host/ran")));
});

serial("a lock that has expired, and is another host's by now, stays that host's", async (t) => {
  const r = clusterHost(t);
  const lock = `<nvpair value="demo on ctl2 ${now() + 1000}"/>`;
  const script = `work() { echo '${lock}' >${r.at("cib/openstack-ha-lock-demo")}; }\nwith_cluster_lock demo work\n`;
  t.deepEqual(said(await r.apply(on(r, "ctl1", script))), fine("unchanged"));
  t.is(r.read("cib/openstack-ha-lock-demo"), `${lock}\n`);
});

serial("a name of any characters makes an id that XML takes", async (t) => {
  const r = clusterHost(t);
  const script = `work() { ls ${r.at("cib")} >${r.at("host/during")}; }\nwith_cluster_lock 'rabbitmq-server.service/x y' work\n`;
  t.deepEqual(said(await r.apply(on(r, "ctl1", script))), fine("unchanged"));
  t.is(r.read("host/during"), "openstack-ha-lock-rabbitmq-server-service-x-y\n");
});

// ---- The store's lock -------------------------------------------------------------------------------------------

/** Ceph's tools as far as the lock needs them: a lock is a file, which one caller can make and no second. */
const CEPH_DOUBLE = (folder: string): string => `
[[ ! -e ${folder}/down ]] || exit 1
[[ -e ${folder}/pools ]] || { echo '[]'; exit; }
echo '[{"pool_id":3,"pool_name":"young"},{"pool_id":2,"pool_name":"old"}]'
`;
const RADOS_DOUBLE = (folder: string): string => `
[[ "$1 $2 $3" == "--pool old lock" && $5 == "$6" ]] || exit 22
file=${folder}/$5
case $4 in
get)
  [[ "$7 $9 \${10}" == "--lock-cookie --lock-duration \${10}" && \${10} -gt 0 ]] || exit 22
  set -o noclobber
  { echo "$8" >"$file"; } 2>/dev/null || exit 16
  ;;
info)
  [[ -e $file ]] || exit 2
  jq --null-input --arg cookie "$(<"$file")" '{lockers: [{name: "client.7", cookie: $cookie}]}'
  ;;
break)
  [[ "$7 $8 $9" == "client.7 --lock-cookie $(<"$file")" ]] || exit 2
  rm "$file"
  ;;
esac
`;

function storeHost(t: ExecutionContext, store?: Room): Room {
  const r = room(t);
  const folder = (store ?? r).at("store");
  fs.mkdirSync(folder, { recursive: true });
  if (!store) r.write("store/pools", "");
  r.program("ceph", CEPH_DOUBLE(folder));
  r.program("rados", RADOS_DOUBLE(folder));
  return r;
}

serial("hosts of the store that want its lock at once get it one after the other", async (t) => {
  const store = storeHost(t);
  const hosts = [store, storeHost(t, store), storeHost(t, store)];
  await takeTurns(t, hosts, "with_ceph_lock", "sto");
  t.deepEqual(fs.readdirSync(store.at("store")), ["pools"]);
});

serial(
  "the store's lock of an earlier run of the step is its own, and another's is waited for",
  async (t) => {
    const r = storeHost(t);
    r.write("store/openstack-ha-lock-demo", `demo on sto1 ${now() + 1000}\n`);
    const script = "LOCK_SECONDS=-28\nwith_ceph_lock demo changed done\n";
    t.deepEqual(
      said(await r.apply(on(r, "sto1", script.replace(/.*\n/, "")))),
      fine("changed: done"),
    );
    r.write("store/openstack-ha-lock-demo", `demo on sto2 ${now() + 1000}\n`);
    t.regex(
      said(await r.apply(on(r, "sto1", script))).said,
      /: cannot take the ceph lock demo: demo on sto2 holds it\. Fix: wait for the step there to end; log: /,
    );
  },
);

serial("fencing releases the locks of its host, and no others", async (t) => {
  const r = storeHost(t);
  r.write("store/openstack-ha-lock-hosts", `ceph on sto11 ${now() + 1000}\n`);
  r.write("store/openstack-ha-lock-restart", `ceph on sto1 ${now() + 1000}\n`);
  const script = "release_locks_of sto1 ceph:old free hosts restart\n";
  t.deepEqual(said(await r.apply(on(r, "sto2", script))), fine("unchanged"));
  t.deepEqual(fs.readdirSync(r.at("store")), ["openstack-ha-lock-hosts", "pools"]);
});

serial("a store without pools lends nothing, and nothing is asked of it", async (t) => {
  const r = storeHost(t);
  fs.rmSync(r.at("store/pools"));
  const script = `work() { ls ${r.at("store")} >${r.at("host/during")}; }\nwith_ceph_lock demo work\n`;
  t.deepEqual(said(await r.apply(on(r, "sto1", script))), fine("unchanged"));
  t.is(r.read("host/during"), "");
});

serial("a restart of a host of the store that is a controller too takes both locks", async (t) => {
  const r = storeHost(t);
  fs.mkdirSync(r.at("cib"));
  r.program("cibadmin", CIBADMIN_DOUBLE(r.at("cib")));
  const turns = /^with_restart_lock\(\) .*$/m.exec(
    fs.readFileSync("components/shared/ceph/start.sh", "utf8"),
  )![0];
  const script = `${turns}\nwork() { ls ${r.at("cib")} ${r.at("store")} >${r.at("host/during")}; }\nwith_restart_lock work\n`;
  t.deepEqual(said(await r.apply(on(r, "ctl1", script))), fine("unchanged"));
  t.is(r.read("host/during").match(/openstack-ha-lock-restart/g)?.length, 2);
  t.deepEqual(fs.readdirSync(r.at("cib")), []);
  t.deepEqual(fs.readdirSync(r.at("store")), ["pools"]);
});

// ---- Units ------------------------------------------------------------------------------------------------------

/**
 * The service manager as far as a unit's life needs it. A unit named in `broken` does not start; one in `late` fails once
 * and is then up by itself; the file of one in `edited` was changed since it was read; one in `since` came to its state at that time.
 */
function serviceManager(r: Room): Room {
  const state = r.at("units");
  fs.mkdirSync(state, { recursive: true });
  r.program(
    "systemctl",
    `args=() property= quiet=no
while (($#)); do
  case $1 in
  --property) property=$2 && shift ;;
  --quiet) quiet=yes ;;
  --*) ;;
  *) args+=("$1") ;;
  esac
  shift
done
verb=\${args[0]} units=("\${args[@]:1}") unit=\${args[1]-} status=0
case $verb in
is-enabled)
  [[ ! -e ${state}/$unit.masked ]] || { echo masked; exit 1; }
  [[ -e ${state}/$unit.enabled ]]
  exit ;;
is-active)
  if [[ -e ${state}/$unit.late && -e ${state}/$unit.failed ]]; then
    rm ${state}/$unit.late && touch ${state}/$unit.active
  fi
  word=inactive
  [[ ! -e ${state}/$unit.active ]] || word=active
  [[ $quiet == yes ]] || echo $word
  [[ $word == active ]]
  exit ;;
show)
  case $property in
  StateChangeTimestamp) [[ ! -e ${state}/$unit.since ]] || echo "@$(<${state}/$unit.since)" ;;
  NeedDaemonReload) [[ -e ${state}/$unit.edited ]] && echo yes || echo no ;;
  MainPID) echo 4711 ;;
  NRestarts) cat ${state}/restarts 2>/dev/null ;;
  esac
  exit ;;
esac
[[ ! -e ${r.at("host/drain")} ]] || args+=("(drained)")
echo "\${args[*]}" >>${r.at("host/calls")}
for unit in "\${units[@]}"; do
  case $verb in
  enable) touch ${state}/$unit.enabled ;;
  disable) rm ${state}/$unit.enabled ;;
  unmask) rm ${state}/$unit.masked ;;
  start | restart)
    if [[ -e ${state}/$unit.broken || -e ${state}/$unit.late ]]; then
      rm -f ${state}/$unit.active
      touch ${state}/$unit.failed
      status=1
    else
      touch ${state}/$unit.active
    fi
    ;;
  esac
done
[[ $verb != daemon-reload ]] || rm -f ${state}/*.edited
exit $status
`,
  );
  r.program("journalctl", "echo 'bind: address already in use'\n");
  // Seconds that each worker of a unit has run.
  r.program("ps", `cat ${state}/ages 2>/dev/null || echo 0\n`);
  return r;
}

function calls(r: Room): string[] {
  const text = fs.existsSync(r.at("host/calls")) ? r.read("host/calls") : "";
  fs.rmSync(r.at("host/calls"), { force: true });
  return text.split("\n").filter(Boolean);
}

/** Sixty seconds are long for a test. */
const IMPATIENT = `eval "$(declare -f wait_for | sed '1s/wait_for/patiently/')"
wait_for() { shift; patiently 1 "$@"; }
`;

/** All units have one file that drains them, below the test's folder. */
const units = (r: Room, script: string): StepDocument =>
  on(r, "ctl1", `drain_file() { echo ${r.at("host/drain")}; }\nDRAIN_SECONDS=0\n${script}`);

const UNIT = (r: Room, more = ""): StepDocument =>
  units(r, `${more}units_running demo.service ${r.at("host/demo.conf")}\n`);

/** One that runs uWSGI, by the name of its file. */
const UWSGI = (r: Room, more = ""): StepDocument =>
  units(
    r,
    `${more}units_running demo.service ${r.at("host/demo.conf")} ${r.at("host/demo-uwsgi.ini")}\n`,
  );

serial(
  "a unit is restarted if a file that it reads has changed, alone in the cluster, between healthy and ready",
  async (t) => {
    const r = serviceManager(clusterHost(t));
    r.write("host/demo.conf", "a\n");
    await r.apply(UNIT(r));
    calls(r);
    r.write("host/demo.conf", "b\n");
    const hooks = `healthy() { echo healthy >>${r.at("host/calls")}; ls ${r.at("cib")} >>${r.at("host/calls")}; }
ready() { echo ready >>${r.at("host/calls")}; }
`;
    t.deepEqual(differences(await r.check(UNIT(r, hooks))), ["restarted demo.service"]);
    t.deepEqual(calls(r), [], "a check takes no lock and restarts nothing");

    t.deepEqual(said(await r.apply(UNIT(r, hooks))), fine("changed: restarted demo.service"));
    t.deepEqual(calls(r), [
      "healthy",
      "openstack-ha-lock-restart",
      "reset-failed demo.service",
      "restart demo.service",
      "ready",
    ]);
    t.deepEqual(said(await r.apply(UNIT(r, hooks))), fine("unchanged"));
    t.deepEqual(calls(r), []);
  },
);

serial("a unit whose file vanished is restarted", async (t) => {
  const r = serviceManager(clusterHost(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNIT(r));
  fs.rmSync(r.at("host/demo.conf"));
  t.deepEqual(said(await r.apply(UNIT(r))), fine("changed: restarted demo.service"));
});

serial("a unit is not restarted while the other hosts are not healthy", async (t) => {
  const r = serviceManager(clusterHost(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNIT(r));
  calls(r);
  r.write("host/demo.conf", "b\n");
  const hooks = `healthy() { echo 'ctl2 is down'; return 1; }\n${IMPATIENT}`;
  const { status, said: line } = said(await r.apply(UNIT(r, hooks)));
  t.is(status, 1);
  t.regex(
    line,
    /expected demo healthy on the other hosts before it restarts here .*, got: ctl2 is down/,
  );
  t.deepEqual(calls(r), []);
  t.deepEqual(fs.readdirSync(r.at("cib")), [], "the lock is given back");
  t.deepEqual(
    said(await r.apply(UNIT(r))),
    fine("changed: restarted demo.service"),
    "it is tried again",
  );
});

serial("a unit that does not start is reported with its last word, and tried again", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  r.write("units/demo.service.broken", "");
  const { status, said: line } = said(await r.apply(UNIT(r, IMPATIENT)));
  t.is(status, 1);
  t.regex(
    line,
    /: expected demo\.service started within 1 s, got: demo\.service: bind: address already in use; log: /,
  );
  fs.rmSync(r.at("units/demo.service.broken"));
  t.deepEqual(said(await r.apply(UNIT(r))), fine("changed: started demo.service"));
});

serial(
  "the service manager reads units again when a file of one has changed, and only then",
  async (t) => {
    const r = serviceManager(room(t));
    r.write("host/demo.conf", "a\n");
    r.write("units/demo.service.edited", "");
    await r.apply(UNIT(r));
    t.deepEqual(calls(r), [
      "enable demo.service",
      "daemon-reload",
      "reset-failed demo.service",
      "start demo.service",
    ]);
  },
);

serial(
  "uWSGI restarts its workers one at a time; all at once, and drained from HAProxy first, for its own file; the unit restarts for the unit's file",
  async (t) => {
    const r = serviceManager(clusterHost(t));
    const drained = (): boolean => fs.existsSync(r.at("host/drain"));
    r.write("host/demo.conf", "a\n");
    r.write("host/demo-uwsgi.ini", "processes = 2\n");
    await r.apply(UWSGI(r));
    calls(r);
    r.write("host/demo.conf", "b\n");
    t.deepEqual(said(await r.apply(UWSGI(r))), fine("changed: restarted demo.service"));
    t.deepEqual(calls(r), ["reload demo.service"]);
    r.write("host/demo-uwsgi.ini", "processes = 3\n");
    r.write("host/demo.conf", "b2\n");
    await r.apply(UWSGI(r));
    t.deepEqual(calls(r), ["kill demo.service (drained)"]);
    t.false(drained());
    r.write("host/demo.conf", "b3\n");
    await r.apply(UWSGI(r));
    t.deepEqual(calls(r), ["reload demo.service"]);
    // One that still has the former configuration.
    r.write("units/ages", "0\n900\n");
    r.write("host/demo.conf", "b4\n");
    t.regex(
      (await r.apply(UWSGI(r, IMPATIENT))).stderr,
      /expected new workers of demo\.service.*a worker of demo\.service still has the old configuration/,
    );
    calls(r);
    r.write("units/ages", "0\n");
    r.write("host/demo-uwsgi.ini", "processes = 4\n");
    r.write("host/demo.conf", "c\n");
    r.write("units/demo.service.edited", "");
    // One that does not come back well is sent nobody, until it has.
    const { stderr } = await r.apply(UWSGI(r, `${IMPATIENT}ready() { echo silent; return 1; }\n`));
    t.regex(stderr, /expected demo ready after its restart within 1 s, got: silent/);
    t.deepEqual(calls(r), [
      "daemon-reload (drained)",
      "reset-failed demo.service (drained)",
      "restart demo.service (drained)",
    ]);
    t.true(drained());
    t.deepEqual(said(await r.apply(UWSGI(r))), fine("changed: restarted demo.service"));
    t.false(drained());
    // Nor is it well when somebody has left it so.
    r.write("host/drain", "");
    t.is((await r.check(UWSGI(r))).status, 3);
    await r.apply(UWSGI(r));
    t.false(drained());
    t.deepEqual(said(await r.apply(UWSGI(r))), fine("unchanged"));
    fs.rmSync(r.at("units/demo.service.active"));
    r.write("host/drain", "");
    await r.apply(UWSGI(r));
    t.false(drained());
  },
);

/** Three units that read the same files. */
const UNITS = (r: Room, more = "", second = "more.conf"): StepDocument =>
  units(
    r,
    `${more}units_running "a.service b.service c.service" ${r.at("host/demo.conf")} ${r.at(`host/${second}`)}\n`,
  );

serial("units that read the same files are enabled and started together", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  t.deepEqual(differences(await r.check(UNITS(r))), [
    "enabled a.service b.service c.service",
    "started a.service b.service c.service",
  ]);
  t.deepEqual(calls(r), []);
  t.deepEqual(
    said(await r.apply(UNITS(r))),
    fine("changed: enabled a.service b.service c.service, started a.service b.service c.service"),
  );
  t.deepEqual(calls(r), [
    "enable a.service b.service c.service",
    "reset-failed a.service b.service c.service",
    "start a.service b.service c.service",
  ]);
  t.deepEqual(said(await r.apply(UNITS(r))), fine("unchanged"));
  t.deepEqual(calls(r), []);
});

serial("units that read the same files restart together, alone in the cluster", async (t) => {
  const r = serviceManager(clusterHost(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNITS(r, "", "b-uwsgi.ini"));
  calls(r);
  // A file that was not there is a change too.
  r.write("host/b-uwsgi.ini", "b\n");
  const hooks = `healthy() { ls ${r.at("cib")} >>${r.at("host/calls")}; }
ready() { echo ready >>${r.at("host/calls")}; }
`;
  t.deepEqual(
    said(await r.apply(UNITS(r, hooks, "b-uwsgi.ini"))),
    fine("changed: restarted a.service b.service c.service"),
  );
  t.deepEqual(calls(r), [
    "openstack-ha-lock-restart",
    "kill b.service (drained)",
    "reset-failed a.service c.service (drained)",
    "restart a.service c.service (drained)",
    "ready",
  ]);
  t.deepEqual(said(await r.apply(UNITS(r, hooks, "b-uwsgi.ini"))), fine("unchanged"));
  t.deepEqual(calls(r), []);
});

serial("what is down starts before anything restarts, which may wait for it", async (t) => {
  const r = serviceManager(clusterHost(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNITS(r));
  r.write("host/demo.conf", "b\n");
  fs.rmSync(r.at("units/c.service.active"));
  calls(r);
  const script = `healthy() { systemctl is-active c.service; }
units_up "a.service c.service" ${r.at("host/demo.conf")}
for unit in a b c; do units_running $unit.service ${r.at("host/demo.conf")}; done
`;
  t.deepEqual(
    said(await r.apply(on(r, "ctl1", script))),
    fine("changed: started c.service, restarted a.service, restarted b.service"),
  );
  t.deepEqual(
    calls(r).filter((call) => !call.startsWith("reset-failed")),
    ["start c.service", "restart a.service", "restart b.service"],
  );
  t.deepEqual(said(await r.apply(on(r, "ctl1", script))), fine("unchanged"));
});

serial(
  "of several units the one that is down is started, and the others are left alone",
  async (t) => {
    const r = serviceManager(room(t));
    r.write("host/demo.conf", "a\n");
    await r.apply(UNITS(r));
    calls(r);
    fs.rmSync(r.at("units/b.service.active"));
    fs.rmSync(r.at("units/c.service.enabled"));
    t.deepEqual(
      said(await r.apply(UNITS(r))),
      fine("changed: enabled c.service, started b.service"),
    );
    t.deepEqual(calls(r), ["enable c.service", "reset-failed b.service", "start b.service"]);
  },
);

serial("units of which one does not come back are restarted again by the next run", async (t) => {
  const r = serviceManager(clusterHost(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNITS(r));
  r.write("host/demo.conf", "b\n");
  r.write("units/b.service.broken", "");
  const { status, said: line } = said(await r.apply(UNITS(r, IMPATIENT)));
  t.is(status, 1);
  t.regex(
    line,
    /: expected a\.service b\.service c\.service restarted within 1 s, got: b\.service: bind: address already in use; log: /,
  );
  t.deepEqual(fs.readdirSync(r.at("cib")), [], "the lock is given back");
  calls(r);
  fs.rmSync(r.at("units/b.service.broken"));
  t.deepEqual(
    said(await r.apply(UNITS(r))),
    fine("changed: started b.service, restarted a.service c.service"),
  );
  t.deepEqual(said(await r.apply(UNITS(r))), fine("unchanged"));
});

serial("of units that start at once, one that first misses another is waited for", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  r.write("units/c.service.late", "");
  t.deepEqual(
    said(await r.apply(UNITS(r))),
    fine("changed: enabled a.service b.service c.service, started a.service b.service c.service"),
  );
});

serial("a unit that somebody has masked is unmasked, enabled and started", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNIT(r));
  calls(r);
  for (const name of ["demo.service.active", "demo.service.enabled"])
    fs.rmSync(r.at(`units/${name}`));
  r.write("units/demo.service.masked", "");
  t.deepEqual(differences(await r.check(UNIT(r))), [
    "unmasked demo.service",
    "enabled demo.service",
    "started demo.service",
  ]);
  t.deepEqual(calls(r), []);
  t.is(said(await r.apply(UNIT(r))).status, 0);
  t.deepEqual(calls(r).slice(0, 2), ["unmask demo.service", "enable demo.service"]);
  t.is((await r.check(UNIT(r))).status, 0);
});

serial(
  "a unit that somebody else started is restarted only if its files are younger than that start",
  async (t) => {
    const r = serviceManager(clusterHost(t));
    const conf = r.write("host/demo.conf", "a\n");
    await r.apply(UNIT(r));
    const at = (file: string, time: number): void => {
      fs.utimesSync(file, time, time);
    };
    const record = r.at("state/started/demo.service");
    // Written, started and noted at 1000; started by itself at 2000.
    at(conf, 1000);
    at(record, 1000);
    r.write("units/demo.service.since", "2000");
    t.deepEqual(differences(await r.check(UNIT(r))), []);
    // Edited, restarted by hand at 2000, put right at 3000.
    at(conf, 3000);
    t.deepEqual(differences(await r.check(UNIT(r))), ["restarted demo.service"]);
    t.deepEqual(said(await r.apply(UNIT(r))), fine("changed: restarted demo.service"));
    // Edited and put right, never used in between.
    at(record, 1000);
    r.write("units/demo.service.since", "1000");
    t.deepEqual(differences(await r.check(UNIT(r))), []);
  },
);

serial("a unit that ends soon after each start is not healthy until it has lasted", async (t) => {
  const r = serviceManager(room(t));
  r.write("units/demo.service.active", "");
  const found = async (...secondsAgo: number[]) => {
    r.write("units/restarts", `${secondsAgo.length}\n`);
    const lines = secondsAgo.map((ago) => `echo ${now() - ago}.25 ctl1 systemd: restart\n`);
    r.program("journalctl", lines.join(""));
    const script = "verify() { units_active demo.service; }\nverified 0\n";
    return differences(await r.check(on(r, "ctl1", script)));
  };
  t.deepEqual(await found(51, 1), [
    "demo.service ends soon after each start. Fix: see ./cloud logs ctl1 demo",
  ]);
  // One restart, two that are far apart, and a loop that has ended.
  for (const restarts of [[1], [900, 1], [70, 60]]) t.deepEqual(await found(...restarts), []);
});

serial("units_active says which unit does not run", async (t) => {
  const r = serviceManager(room(t));
  r.write("units/a.service.active", "");
  const verify = (units: string): StepDocument =>
    on(r, "ctl1", `verify() { units_active ${units}; }\nverified 0\n`);
  t.deepEqual(said(await r.apply(verify("a.service"))), fine("unchanged"));
  t.regex(
    said(await r.apply(verify("a.service b.service"))).said,
    /: expected demo healthy on ctl1 within 0 s, got: b\.service is inactive; log: /,
  );
});

serial(
  "a host outside of the cluster takes no lock: nobody else has what it restarts",
  async (t) => {
    const r = serviceManager(room(t));
    r.write("host/demo.conf", "a\n");
    await r.apply(UNIT(r));
    r.write("host/demo.conf", "b\n");
    t.deepEqual(said(await r.apply(UNIT(r))), fine("changed: restarted demo.service"));
  },
);

// ---- What a service is asked --------------------------------------------------------------------------------------

/** curl that answers with the code in the file `code`, or with nothing, and notes its arguments. */
function web(r: Room): Room {
  r.program(
    "curl",
    `printf '%s\\n' "$@" >>${r.at("host/arguments")}
[[ -e ${r.at("host/code")} ]] || { printf 000; exit 7; }
for ((i = 1; i <= $#; i++)); do
  next=$((i + 1))
  case \${!i} in
  --dump-header) printf 'HTTP/1.1 201\\r\\nX-Subject-Token: t0ken\\r\\n' >"\${!next}" ;;
  --data) cat >${r.at("host/body")} ;;
  --config) cat "\${!next}" >${r.at("host/config")} ;;
  esac
done
printf '%s' "$(<${r.at("host/code")})"
`,
  );
  return r;
}

const ASKED = (r: Room, question: string, more: StepDocument = {}): StepDocument =>
  on(r, "ctl1", `verify() { ${question}; }\nverified 0\n`, more);

serial(
  "answers: 200 is healthy, anything else is reported with its code and address",
  async (t) => {
    const r = web(room(t));
    const document = ASKED(r, "answers http://10.0.0.1:9292/healthcheck");
    r.write("host/code", "200");
    t.deepEqual(said(await r.apply(document)), fine("unchanged"));
    t.false(r.read("host/arguments").includes("--header"));
    for (const code of ["503", "301", "404"]) {
      r.write("host/code", code);
      t.regex(
        said(await r.apply(document)).said,
        new RegExp(
          `got: demo on ctl1 does not answer \\(HTTP ${code} from http://10.0.0.1:9292/healthcheck\\); log: `,
        ),
      );
    }
    fs.rmSync(r.at("host/code"));
    t.regex(
      said(await r.apply(document)).said,
      /got: demo on ctl1 does not answer \(HTTP 000 from /,
    );
  },
);

serial("answers: a header is given as one word, and a wait has an end", async (t) => {
  const r = web(room(t));
  r.write("host/code", "200");
  await r.apply(ASKED(r, "answers http://10.0.0.1:80/ 'Host: 10.0.0.9'"));
  const given = r.read("host/arguments").split("\n");
  t.is(given[given.indexOf("--header") + 1], "Host: 10.0.0.9");
  t.true(Number(given[given.indexOf("--max-time") + 1]) > 0);
});

serial(
  "a token is asked for with the secret, and neither is in the arguments of a program",
  async (t) => {
    const r = web(room(t));
    await r.secrets({ nova: "p4ss-w0rd-of-nova" });
    const document = ASKED(
      r,
      "keystone_token http://10.0.0.1:5000/v3 nova nova service && api http://10.0.0.1:8774/ >/dev/null",
      { secrets: { nova: 1 } },
    );
    r.write("host/code", "201");
    t.deepEqual(said(await r.apply(document)), fine("unchanged"));
    t.deepEqual(JSON.parse(r.read("host/body")), {
      auth: {
        identity: {
          methods: ["password"],
          password: {
            user: { name: "nova", domain: { id: "default" }, password: "p4ss-w0rd-of-nova" },
          },
        },
        scope: { project: { name: "service", domain: { id: "default" } } },
      },
    });
    t.is(r.read("host/config"), 'header = "X-Auth-Token: t0ken"\n');
    t.true(r.read("host/arguments").includes("http://10.0.0.1:5000/v3/auth/tokens\n"));
    t.notRegex(r.read("host/arguments"), /t0ken|p4ss/);
    r.write("host/code", "401");
    t.regex(
      said(await r.apply(document)).said,
      /got: Keystone issues no token for nova \(HTTP 401 from http:\/\/10\.0\.0\.1:5000\/v3\); log: /,
    );
  },
);

/** The database as far as a query of ages needs it: what the file `rows` has. */
function ages(r: Room): Room {
  r.program(
    "mariadb",
    `printf '%s\\n' "$@" >${r.at("host/arguments")}
cat >${r.at("host/query")}
cat ${r.at("host/rows")} 2>/dev/null
`,
  );
  return r;
}

for (const [what, rows, line] of [
  ["both are young", "nova-conductor\t3\nnova-scheduler\t12\n", undefined],
  ["one is as old as it may be", "nova-conductor\t60\nnova-scheduler\t1\n", undefined],
  ["a clock is ahead", "nova-conductor\t-2\nnova-scheduler\t0\n", undefined],
  [
    "one of the same name is young",
    "nova-conductor\t900\nnova-conductor\t4\nnova-scheduler\t4\n",
    undefined,
  ],
  [
    "one is old",
    "nova-conductor\t3\nnova-scheduler\t61\n",
    "nova-scheduler on ctl1 was last seen 61 s ago",
  ],
  ["one is not there", "nova-conductor\t3\n", "nova-scheduler on ctl1 has not been seen yet"],
  [
    "one was never heard of",
    "nova-conductor\tNULL\nnova-scheduler\t1\n",
    "nova-conductor on ctl1 has not been seen yet",
  ],
  [
    "another's name begins alike",
    "nova-conductor-x\t3\nnova-scheduler\t1\n",
    "nova-conductor on ctl1 has not been seen yet",
  ],
  ["there is nothing", "", "nova-conductor on ctl1 has not been seen yet"],
  ["the database does not answer", undefined, "the database does not answer on ctl1"],
] as const) {
  serial(`seen_lately: ${what}`, async (t) => {
    const r = ages(room(t));
    if (rows !== undefined) r.write("host/rows", rows);
    const outcome = said(
      await r.apply(ASKED(r, "seen_lately nova 'SELECT it' nova-conductor nova-scheduler")),
    );
    if (line === undefined) t.deepEqual(outcome, fine("unchanged"));
    else t.true(outcome.said.includes(`within 0 s, got: ${line}; log: `), outcome.said);
    t.is(r.read("host/query"), "SELECT it\n");
    t.true(r.read("host/arguments").includes("--database=nova\n"));
  });
}

// ---- Packages ---------------------------------------------------------------------------------------------------

serial("missing packages are seen in a check, and nothing is installed", async (t) => {
  const r = serviceManager(room(t));
  r.program(
    "dpkg-query",
    'for name in "${@:4}"; do case $name in old) echo "old|rc |1" ;; here) echo "here|ii |1" ;; *) exit 1 ;; esac; done',
  );
  r.program("apt-get", `touch ${r.at("host/apt")}`);
  const script = fs.readFileSync(path.join(LIBRARY, "install-packages.sh"), "utf8");
  const document = (packages: string[]): StepDocument =>
    on(r, "ctl1", script, { params: { packages, units: [], masked: [], disabled: [] } });
  t.deepEqual(differences(await r.check(document(["here", "old", "none"]))), [
    "installed 2 packages (old none...)",
  ]);
  t.false(fs.existsSync(r.at("host/apt")));
  t.deepEqual(said(await r.apply(document(["here"]))), fine("unchanged"));
});

serial(
  "units that are not to start by themselves are disabled, and masked ones masked",
  async (t) => {
    const r = serviceManager(room(t));
    r.program("dpkg-query", 'echo "here|ii |1"');
    r.program("readlink", `[[ -e ${r.at("units")}/masked ]] && echo /dev/null`);
    r.write("units/on.service.enabled", "");
    const script = fs.readFileSync(path.join(LIBRARY, "install-packages.sh"), "utf8");
    const params = {
      packages: ["here"],
      // Debian enabled it at its installation, which was not now.
      units: ["on.service"],
      masked: ["never.service"],
      disabled: ["off.service"],
    };
    r.write("units/off.service.enabled", "");
    t.deepEqual(
      said(await r.apply(on(r, "ctl1", script, { params }))),
      fine("changed: masked never.service, disabled off.service"),
    );
    t.deepEqual(calls(r), ["mask never.service", "disable off.service"]);
  },
);

/** Packages as far as versions need them: what is here, and what the package source has, are files. */
function packages(r: Room): Room {
  for (const folder of ["installed", "source"]) fs.mkdirSync(r.at(folder));
  r.program(
    "dpkg-query",
    `format=$3
shift 3
for name in "$@"; do
  [[ -e ${r.at("installed")}/$name ]] || continue
  version=$(<${r.at("installed")}/$name)
  case $format in
  *Status*) echo "$name|ii |$version" ;;
  *Package*) echo "$name $version" ;;
  *) printf %s "$version" ;;
  esac
done
`,
  );
  r.program("dpkg", "[[ $1 == --compare-versions && $3 == lt && $2 < $4 ]]\n");
  r.program(
    "apt-get",
    `for name in "$@"; do
  [[ ! -e ${r.at("source")}/$name ]] || cp ${r.at("source")}/$name ${r.at("installed")}/$name
done
`,
  );
  return r;
}

const INSTALL = (r: Room, units: string[]): StepDocument => {
  const script = fs.readFileSync(path.join(LIBRARY, "install-packages.sh"), "utf8");
  return on(r, "ctl1", script, { params: { packages: ["demo"], units, masked: [], disabled: [] } });
};

serial("a downgraded package is upgraded again, and its services restart", async (t) => {
  const r = packages(serviceManager(room(t)));
  const document = INSTALL(r, ["demo.service"]);
  r.write("source/demo", "1.2");
  t.deepEqual(said(await r.apply(document)), fine("changed: installed 1 packages (demo...)"));
  r.write("units/demo.service.enabled", "");
  r.write("state/started/demo.service", "x");

  // A newer one is what somebody wanted, and is remembered.
  r.write("installed/demo", "1.3");
  t.is((await r.check(document)).status, 0);
  t.deepEqual(said(await r.apply(document)), fine("unchanged"));
  r.write("installed/demo", "1.1");
  t.deepEqual(differences(await r.check(document)), ["newer demo"]);
  t.regex(
    said(await r.apply(document)).said,
    /: expected demo 1\.3 or newer, got 1\.2, the newest in this host's package source\. Fix: .*; log: /,
  );
  r.write("source/demo", "1.3");
  t.deepEqual(said(await r.apply(document)), fine("changed: newer demo"));
  t.true(fs.existsSync(r.at("units/demo.service.enabled")), "it stays enabled");
  t.false(fs.existsSync(r.at("state/started/demo.service")));
  t.is((await r.check(document)).status, 0);
});

serial("a package that was removed comes back, and its unit stays enabled", async (t) => {
  const r = packages(serviceManager(room(t)));
  const document = INSTALL(r, ["demo.service", "new.service"]);
  r.write("source/demo", "1.2");
  r.write("units/demo.service.enabled", "");
  t.deepEqual(differences(await r.check(document)), ["installed 1 packages (demo...)"]);
  t.deepEqual(said(await r.apply(document)), fine("changed: installed 1 packages (demo...)"));
  t.deepEqual(calls(r), ["daemon-reload"]);
});

// ---- Databases and their accounts -------------------------------------------------------------------------------

/**
 * The database as far as accounts need it: databases and what an account may enter are files, and it lets in who has the
 * password that the account was given last.
 */
function accounts(r: Room): Room {
  fs.mkdirSync(r.at("databases"), { recursive: true });
  r.program(
    "mariadb",
    `printf '%s\\n' "$@" >>${r.at("host/arguments")}
case $1 in
--defaults-file=*)
  login="$(sed -n 's/^user=//p' "\${1#*=}") $(sed -n 's/^password=//p' "\${1#*=}")"
  [[ -e ${r.at("databases")}/\${!#} ]] && grep -qxF "$login" "${r.at("databases")}/\${!#}"
  exit
  ;;
esac
sql=$(cat)
echo "$sql" >>${r.at("host/sql")}
sql=\${sql#"SET SESSION wsrep_sync_wait = 1; "}
case $sql in
"SELECT COUNT(*) FROM information_schema.schemata"*)
  name=\${sql##*= ?} && name=\${name%?}
  [[ -e ${r.at("databases")}/$name ]] && echo 1 || echo 0
  ;;
"CREATE DATABASE IF NOT EXISTS"*)
  name=\${sql#*\\\`} && touch "${r.at("databases")}/\${name%%\\\`*}"
  ;;
"CREATE USER"*)
  account=$(sed -n "s/.*ALTER USER '\\([^']*\\)'.*/\\1/p" <<<"$sql")
  password=$(sed -n "s/.*IDENTIFIED BY '\\([^']*\\)'.*/\\1/p" <<<"$sql")
  grep -o 'GRANT ALL ON \`[^\`]*' <<<"$sql" | sed 's/.*\`//' | while read -r name; do
    echo "$account $password" >"${r.at("databases")}/$name"
  done
  ;;
esac
`,
  );
  return r;
}

const DATABASES = (r: Room, names: string, version = 1): StepDocument =>
  on(r, "ctl1", `database_ready nova nova-db ${names}\n`, { secrets: { "nova-db": version } });

serial(
  "a service's databases and its one account are made, and are then as they are",
  async (t) => {
    const r = accounts(clusterHost(t));
    await r.secrets({ "nova-db": "p4ss-w0rd" });
    const names = "nova nova_api nova_cell0";
    t.deepEqual(differences(await r.check(DATABASES(r, names))), [
      "database nova",
      "database nova_api",
      "database nova_cell0",
      "account nova",
    ]);
    t.deepEqual(fs.readdirSync(r.at("databases")), []);
    t.deepEqual(
      said(await r.apply(DATABASES(r, names))),
      fine("changed: database nova, database nova_api, database nova_cell0, account nova"),
    );
    t.deepEqual(fs.readdirSync(r.at("databases")), ["nova", "nova_api", "nova_cell0"]);
    t.deepEqual(said(await r.apply(DATABASES(r, names))), fine("unchanged"));
    t.is((await r.check(DATABASES(r, names))).status, 0);
    t.notRegex(r.read("host/arguments"), /p4ss/);
    t.is(r.read("host/sql").match(/CREATE USER IF/g)!.length, 1);
    t.deepEqual(fs.readdirSync(r.at("cib")), [], "the lock is given back");
  },
);

serial("a database that does not answer is no drift of all that is in it", async (t) => {
  const r = clusterHost(t);
  r.program("mariadb", "echo 'cannot connect' >&2; exit 1");
  await r.secrets({ "nova-db": "p4ss-w0rd" });
  t.deepEqual(differences(await r.check(DATABASES(r, "nova nova_api"))), [
    "demo configure on ctl1: cannot check the database of nova: MariaDB does not answer on ctl1",
  ]);
});

serial("without a list the database has the account's name", async (t) => {
  const r = accounts(clusterHost(t));
  await r.secrets({ "nova-db": "p4ss-w0rd" });
  t.deepEqual(said(await r.apply(DATABASES(r, ""))), fine("changed: database nova, account nova"));
  t.deepEqual(fs.readdirSync(r.at("databases")), ["nova"]);
});

serial("a database more is made, and the account may enter it", async (t) => {
  const r = accounts(clusterHost(t));
  await r.secrets({ "nova-db": "p4ss-w0rd" });
  await r.apply(DATABASES(r, "nova"));
  t.deepEqual(
    said(await r.apply(DATABASES(r, "nova nova_api"))),
    fine("changed: database nova_api, account nova"),
  );
  t.deepEqual(said(await r.apply(DATABASES(r, "nova nova_api"))), fine("unchanged"));
});

serial("a rotated password is given to the account, for all of its databases", async (t) => {
  const r = accounts(clusterHost(t));
  await r.secrets({ "nova-db": "p4ss-w0rd" });
  await r.apply(DATABASES(r, "nova nova_api"));
  await r.secrets({ "nova-db": "an0ther-one" }, 2);
  t.deepEqual(said(await r.apply(DATABASES(r, "nova nova_api", 2))), fine("changed: account nova"));
  t.is(r.read("databases/nova_api"), "nova an0ther-one\n");
  t.deepEqual(said(await r.apply(DATABASES(r, "nova nova_api", 2))), fine("unchanged"));
});

// ---- Once for a cluster -----------------------------------------------------------------------------------------

/** The database as far as the record of bootstraps needs it. A database is a folder, and a table a file in it. */
function database(r: Room): Room {
  r.program(
    "mariadb",
    `sql=$(cat)
[[ ! -e ${r.at("host/silent")} ]] || { cat ${r.at("host/silent")} >&2; exit 1; }
mkdir -p ${r.at("databases")} && cd ${r.at("databases")}
while IFS= read -r -d ';' statement; do
  name=$(sed -n 's/.*\`\\(.*\\)\`.*/\\1/p' <<<"$statement")
  table=$(sed -n 's/.*\`\\.\\([a-z_]*\\).*/\\1/p' <<<"$statement")
  case $statement in
  *"SELECT fingerprint"*) cat ${r.at("host/record")} 2>/dev/null ;;
  *REPLACE*) sed -n "s/.*REPLACE.*, '\\(.*\\)')/\\1/p" <<<"$statement" >${r.at("host/record")} ;;
  *information_schema.tables*)
    name=$(sed -n "s/.*table_schema = '\\(.*\\)'/\\1/p" <<<"$statement")
    if [[ -z $(ls "$name") ]]; then echo empty; elif [[ -e $name/openstack_ha_unfinished ]]; then echo unfinished; else echo used; fi
    ;;
  *"DROP DATABASE"*) rm -r "$name" ;;
  *'CREATE DATABASE \`'*) mkdir "$name" ;;
  *'CREATE TABLE IF NOT EXISTS \`'*) touch "$name/$table" ;;
  *"DROP TABLE"*) rm -f "$name/$table" ;;
  esac
done <<<"$sql;"
true
`,
  );
  r.program("mariadb-dump", `ls ${r.at("databases")}/"\${@: -1}"`);
  return r;
}

/** Every table of every database. */
const tables = (r: Room): string[] =>
  (fs.readdirSync(r.at("databases"), { recursive: true }) as string[])
    .filter((name) => name.includes("/"))
    .sort();

/** Nova's bootstrap in such databases, on one of two controllers. */
const bootstrapNova = (r: Room, host: string, work: string): StepDocument =>
  on(
    r,
    host,
    `work() { cd ${r.at("databases")}; ${work}; }\nbootstrapped a work nova nova_api nova_cell0\n`,
  );

serial(
  "a restored database is never dropped, although the record of bootstraps is lost",
  async (t) => {
    const r = database(clusterHost(t));
    r.write("databases/nova/instances", "");
    r.write("databases/nova_api/flavors", "");
    fs.mkdirSync(r.at("databases/nova_cell0"));
    for (const host of ["ctl1", "ctl2", "ctl1"]) {
      t.is((await r.apply(bootstrapNova(r, host, "touch nova_cell0/half; false"))).status, 1);
    }
    t.deepEqual(tables(r), [
      "nova/instances",
      "nova_api/flavors",
      "nova_cell0/half",
      "nova_cell0/openstack_ha_unfinished",
    ]);
    const { status } = await r.apply(bootstrapNova(r, "ctl2", "touch nova_cell0/whole"));
    t.is(status, 0);
    t.deepEqual(tables(r), ["nova/instances", "nova_api/flavors", "nova_cell0/whole"]);
  },
);

serial("a first schema that was interrupted is made again in an empty database", async (t) => {
  const r = database(clusterHost(t));
  for (const name of ["nova", "nova_api", "nova_cell0"]) r.write(`databases/${name}/x`, "");
  for (const name of ["nova", "nova_api", "nova_cell0"]) fs.rmSync(r.at(`databases/${name}/x`));
  t.is((await r.check(bootstrapNova(r, "ctl1", "false"))).status, 3);
  t.deepEqual(tables(r), [], "a check marks nothing");
  t.is((await r.apply(bootstrapNova(r, "ctl1", "touch nova_api/half; false"))).status, 1);
  const before = tables(r);
  t.is((await r.check(bootstrapNova(r, "ctl1", "false"))).status, 3);
  t.deepEqual(tables(r), before, "a check empties nothing");
  const { status, said: text } = said(await r.apply(bootstrapNova(r, "ctl2", "touch nova/whole")));
  t.is(status, 0);
  t.regex(text, /emptied nova_api, whose schema was half made \(copy: \S+nova_api-\S+\.sql\)/);
  const copy = /\S+nova_api-\S+\.sql/.exec(text)![0];
  t.regex(fs.readFileSync(copy, "utf8"), /^half$/m);
  t.is(fs.statSync(copy).mode & 0o777, 0o600);
  t.deepEqual(tables(r), ["nova/whole"]);
  t.deepEqual(said(await r.apply(bootstrapNova(r, "ctl1", "false"))), fine("unchanged"));
});

serial(
  "a mark that was restored with the data drops nothing once a bootstrap has ended",
  async (t) => {
    const r = database(clusterHost(t));
    r.write("host/record", "another fingerprint\n");
    for (const name of ["nova", "nova_api", "nova_cell0"]) {
      r.write(`databases/${name}/data`, "");
      r.write(`databases/${name}/openstack_ha_unfinished`, "");
    }
    t.is((await r.apply(bootstrapNova(r, "ctl1", "true"))).status, 0);
    t.deepEqual(tables(r), ["nova/data", "nova_api/data", "nova_cell0/data"]);
  },
);

serial(
  "what is done once for the cluster is done again when its fingerprint changes, or when it failed",
  async (t) => {
    const r = database(clusterHost(t));
    const document = (fingerprint: string, work: string): StepDocument =>
      on(r, "ctl1", `work() { ${work}; }\nbootstrapped '${fingerprint}' work\n`);
    t.is((await r.check(document("a", "true"))).status, 3);
    t.is(said(await r.apply(document("a", "false"))).status, 1);
    t.deepEqual(said(await r.apply(document("a", "true"))), fine("changed: bootstrapped demo"));
    t.deepEqual(said(await r.apply(document("a", "false"))), fine("unchanged"));
    t.is((await r.check(document("a", "false"))).status, 0);
    t.deepEqual(said(await r.apply(document("b", "true"))), fine("changed: bootstrapped demo"));
    t.deepEqual(fs.readdirSync(r.at("cib")), []);
  },
);

serial(
  "work that is done once does not run again because the database does not answer",
  async (t) => {
    const r = database(clusterHost(t));
    const document = on(r, "ctl1", `work() { touch ${r.at("host/ran")}; }\nbootstrapped a work\n`);
    r.write("host/silent", "ERROR 1047 (08S01) at line 1: WSREP has not yet prepared node\n");
    const { status, said: text } = said(await r.apply(document));
    t.is(status, 1);
    t.regex(text, /cannot read whether demo is bootstrapped from MariaDB on ctl1: ERROR 1047 /);
    t.false(fs.existsSync(r.at("host/ran")));
    fs.rmSync(r.at("host/silent"));
    t.deepEqual(said(await r.apply(document)), fine("changed: bootstrapped demo"));
    t.true(fs.existsSync(r.at("host/ran")));
  },
);

/** A database that takes statements back so many times, as Galera does with what collides. */
function colliding(r: Room, times: number): Room {
  r.program(
    "mariadb",
    `cat >/dev/null
printf '%s\\n' "$@" >>${r.at("host/arguments")}
tried=$(($(cat ${r.at("host/tried")} 2>/dev/null || echo 0) + 1))
echo $tried >${r.at("host/tried")}
((tried > ${times})) || { echo "ERROR 1213 (40001) at line 3: Deadlock found when trying to get lock" >&2; exit 1; }
`,
  );
  return r;
}

const AGAIN = `change "row" retry_transient_sql sql "REPLACE INTO a.b VALUES ('p4ss')"\n`;

serial("what collides with another host in Galera is made again, and not for ever", async (t) => {
  const r = colliding(clusterHost(t), 2);
  t.deepEqual(said(await r.apply(on(r, "ctl1", AGAIN))), fine("changed: row"));
  t.is(r.read("host/tried").trim(), "3");
  const never = colliding(clusterHost(t), 99);
  const { status, said: text } = said(await never.apply(on(never, "ctl1", AGAIN)));
  t.is(status, 1);
  t.regex(text, /ERROR 1213/);
  t.is(never.read("host/tried").trim(), "10");
});

serial("a service's own tool that collides is run again, with its environment", async (t) => {
  const r = clusterHost(t);
  r.program(
    "demo-manage",
    `echo "$GIVEN" >>${r.at("host/given")}
(($(wc -l <${r.at("host/given")}) > 1)) || { echo "oslo_db.exception.DBDeadlock: (1213, 'Deadlock found')" >&2; exit 1; }
`,
  );
  const document = on(r, "ctl1", `GIVEN=this change "row" retry_transient_sql demo-manage\n`);
  t.deepEqual(said(await r.apply(document)), fine("changed: row"));
  t.is(r.read("host/given"), "this\nthis\n");
});

serial(
  "another error of the database is not tried again, and no log has the statement",
  async (t) => {
    const r = clusterHost(t);
    r.program(
      "mariadb",
      `printf '%s\\n' "$@" >>${r.at("host/arguments")}; cat >/dev/null; echo "ERROR 1045 (28000): no" >&2; exit 1`,
    );
    const { status, said: text } = said(await r.apply(on(r, "ctl1", AGAIN)));
    t.is(status, 1);
    t.notRegex(text, /p4ss/);
    t.is(r.read("host/arguments").match(/--skip-print-query-on-error/g)!.length, 1);
  },
);

serial("a lock whose holder died is taken over when it has expired, and not before", async (t) => {
  const r = clusterHost(t);
  const expiry = now() + 3;
  leaveLock(r, "demo", "demo on ctl2", expiry);
  const outcome = await r.apply(
    on(r, "ctl1", "with_cluster_lock demo eval 'changed \"at $(date +%s)\"'\n"),
  );
  const { status, said: line } = said(outcome);
  t.is(status, 0, line);
  t.true(Number(/at (\d+)/.exec(line)![1]) > expiry, line);
});

serial("a unit's first start needs no cluster; once it runs, nothing is done", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  t.deepEqual(said(await r.check(UNIT(r))).status, 3);
  t.deepEqual(calls(r), []);
  t.deepEqual(
    said(await r.apply(UNIT(r))),
    fine("changed: enabled demo.service, started demo.service"),
  );
  t.deepEqual(calls(r), ["enable demo.service", "reset-failed demo.service", "start demo.service"]);
  t.deepEqual(said(await r.apply(UNIT(r))), fine("unchanged"));
  t.is((await r.check(UNIT(r))).status, 0);
  t.deepEqual(calls(r), []);
});

serial("a unit that was stopped is started, not restarted", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  await r.apply(UNIT(r));
  fs.rmSync(r.at("units/demo.service.active"));
  t.deepEqual(said(await r.apply(UNIT(r))), fine("changed: started demo.service"));
});

serial("of units that start at once, the one that does not come up is named", async (t) => {
  const r = serviceManager(room(t));
  r.write("host/demo.conf", "a\n");
  r.write("units/b.service.broken", "");
  const { status, said: line } = said(await r.apply(UNITS(r, IMPATIENT)));
  t.is(status, 1);
  t.regex(line, /, got: b\.service: bind: address already in use; log: /);
});
