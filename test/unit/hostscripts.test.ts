import { execFileSync, spawnSync, type SpawnSyncReturns } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import test, { type ExecutionContext } from "ava";
import { readScript } from "../../components/core/document";
import { development } from "./support/clouds";
import { planOf } from "./support/plan";
import { filesOn } from "./support/rendered";
import { room as emptyRoom, type Room, step } from "./support/runner";

// The scripts that make others forget a host, and that drain one, through the runner. RabbitMQ, OVN, Nova and systemd are doubles:
// small programs that keep what they are told in files.

const serial = test.serial;

function room(t: ExecutionContext): Room {
  const made = emptyRoom(t);
  // Every unit runs and is enabled until it is stopped.
  made.program(
    "systemctl",
    `case $1 in
is-active | is-enabled) [[ ! -e ${made.at("host")}/stopped-\${*: -1} ]] ;;
disable) shift; for each in "$@"; do [[ $each == -* ]] || : >${made.at("host")}/stopped-$each; done ;;
is-failed) [[ -e ${made.at("host")}/stopped-\${*: -1} && -e ${made.at("host")}/fails-\${*: -1} ]] ;;
reset-failed) rm -f ${made.at("host")}/fails-\${*: -1} ;;
show) echo no ;;
esac
`,
  );
  return made;
}

const said = ({ stdout, stderr }: { stdout: string; stderr: string }): string =>
  (stdout + stderr).trimEnd();

serial("the check of volumeBackends fails on a controller that lacks a unit", async (t) => {
  const r = room(t);
  r.program("systemctl", "echo not-found");
  const script = `${r.usePrograms}${readScript("cinder-backends/verify.sh")}\nverified 0`;
  const check = (backends: string[]) =>
    r.apply(step({ params: { backends, helpers: ["tgt.service"] }, script }));
  t.regex(said(await check(["controllers@lvm"])), /expected tgt.service, .* no such unit/);
  t.is((await check([])).status, 0);
});

// ---- OVN --------------------------------------------------------------------------------------------------------

const SERVERS = (...lines: string[]): string =>
  [
    "Name: OVN",
    "Status: cluster member",
    "Role: follower",
    "Leader: aaaa",
    "Servers:",
    ...lines,
    "",
  ].join("\n");

serial(
  "a member of OVN's databases dismisses who had its address, and who is not planned, and no other",
  async (t) => {
    const r = room(t);
    r.write(
      "host/servers",
      SERVERS(
        "    aaaa (aaaa at tcp:10.0.0.11:6643) last msg 12 ms ago",
        "    bbbb (bbbb at tcp:10.0.0.12:6643)",
        "    cccc (cccc at tcp:10.0.0.12:6643) (self)",
        "    dddd (dddd at tcp:10.0.0.13:6643) last msg 9 ms ago",
        "    eeee (eeee at tcp:10.0.0.19:6643)",
      ),
    );
    r.program(
      "ovn-appctl",
      `case "$*" in
*northd*) echo "Status: standby" ;;
*cluster/status*) cat ${r.at("host/servers")} ;;
*cluster/kick*) echo "$4 $5" >>${r.at("host/kicked")}; sed -i "/^ *$5 /d" ${r.at("host/servers")} ;;
esac
`,
    );
    r.program("ovn-nbctl", `echo '"500"'`);
    const script = `units_running() { :; }\nwith_cluster_lock() { shift; "$@"; }\n${readScript("ovn/verify.sh")}\n${readScript("ovn/start.sh")}`;
    const document = step({
      step: { service: "ovn", stage: "start", host: "ctl2" },
      params: {
        address: "10.0.0.12",
        bfd_ms: 500,
        election_ms: 1000,
        files: [],
        members: ["10.0.0.11", "10.0.0.12", "10.0.0.13"],
        units: ["ovn-northd.service"],
      },
      script: r.usePrograms + script,
    });
    const checked = await r.check(document);
    t.regex(checked.stdout, /removed members of nb: bbbb eeee/);
    t.false(fs.existsSync(r.at("host/kicked")));
    t.regex(said(await r.apply(document)), /^changed: removed members of nb: bbbb eeee/);
    t.is(r.read("host/kicked"), "OVN_Northbound bbbb\nOVN_Northbound eeee\n");
    t.regex(said(await r.apply(document)), /^unchanged/);
  },
);

serial(
  "the leader of OVN's databases raises the election timer, which OVN doubles at most",
  async (t) => {
    const r = room(t);
    r.write("host/nb", "1000\n");
    r.write("host/sb", "10000\n");
    r.write("host/role", "leader\n");
    r.program(
      "ovn-appctl",
      `db=\${2##*/ovn} db=${r.at("host")}/\${db%_db.ctl}
case "$*" in
*northd*) echo "Status: standby" ;;
*cluster/status*) printf '%s\n' "Status: cluster member" "Role: $(<${r.at("host/role")})" "Leader: aaaa" "Election timer: $(<$db)" ;;
*change-election-timer*) (($5 <= 2 * $(<$db))) || exit 2; echo "$5" | tee -a $db.steps >$db ;;
esac
`,
    );
    r.program(
      "ovn-nbctl",
      `case "$*" in *" set "*) echo '"500"' >${r.at("host/bfd")} ;; *) cat ${r.at("host/bfd")} ;; esac`,
    );
    r.write("host/bfd", "\n");
    const script = `units_running() { :; }\n${readScript("ovn/verify.sh")}\n${readScript("ovn/start.sh")}`;
    const document = step({
      step: { service: "ovn", stage: "start", host: "ctl2" },
      params: {
        address: "10.0.0.12",
        bfd_ms: 500,
        election_ms: 10000,
        files: [],
        members: ["10.0.0.12"],
        units: ["ovn-northd.service"],
      },
      script: r.usePrograms + script,
    });
    t.regex((await r.check(document)).stdout, /election timer of nb from 1000 to 10000 ms/);
    t.regex(
      said(await r.apply(document)),
      /^changed: election timer of nb from 1000 to 10000 ms, gateways are checked every 500 ms/,
    );
    t.is(r.read("host/nb.steps"), "2000\n4000\n8000\n10000\n");
    t.false(fs.existsSync(r.at("host/sb.steps")));
    t.regex(said(await r.apply(document)), /^unchanged/);
    // OVN takes it from the leader only.
    r.write("host/nb", "1000\n");
    r.write("host/role", "follower\n");
    t.regex(said(await r.apply(document)), /^unchanged/);
    // An interval that can't be set is an error, not a change.
    r.program("ovn-nbctl", `case "$*" in *" set "*) exit 1 ;; esac`);
    const { status, stderr } = await r.apply(document);
    t.not(status, 0);
    t.regex(stderr, /got an error from ovn-nbctl/);
  },
);

// ---- Galera -----------------------------------------------------------------------------------------------------

serial("a member gets the time for a copy of the database only while one runs", async (t) => {
  const waits = async (copies: boolean): Promise<string> => {
    const r = room(t);
    r.program("pgrep", copies ? "exit 0\n" : "exit 1\n");
    const start = readScript("mariadb/start.sh");
    // Until the member is there; what comes after is another matter.
    const joins = start.slice(0, start.indexOf("# Running members know"));
    const document = step({
      step: { service: "mariadb", stage: "start", host: "ctl2" },
      params: { copy_seconds: 2400, members: [] },
      script: `${r.usePrograms}verify() { return 1; }
wait_for() {
  local seconds=$1
  shift 2
  "$@" || fail "waited $seconds s"
}
${joins}`,
    });
    return said(await r.apply(document));
  };
  t.regex(await waits(true), /waited 2400 s/);
  t.regex(await waits(false), /waited 600 s/);
});

// ---- RabbitMQ ---------------------------------------------------------------------------------------------------

/** A cluster of three, seen from ctl2, which doesn't run until it has joined. `others` run. The node `new` is a cluster of its own. */
function broker(t: ExecutionContext, data: boolean, others = ["ctl1", "ctl3"]): Room {
  const r = room(t);
  fs.mkdirSync(r.at("host/mnesia"));
  if (data) r.write("host/mnesia/rabbit@ctl2/x", "");
  const up = ["rabbit@ctl1", "rabbit@ctl2", "rabbit@ctl3"];
  const status = (running: string[]): string =>
    JSON.stringify({ disk_nodes: up, running_nodes: running, partitions: 0, alarms: 0 });
  r.program("erl_call", `echo '${status(up)}'`);
  r.write(
    "host/queues",
    JSON.stringify([{ name: "q", type: "quorum", members: ["rabbit@ctl1", "rabbit@ctl3"] }]),
  );
  r.write("host/definitions", JSON.stringify({ queues: [{}], policies: [] }));
  r.program(
    "rabbitmqctl",
    `busy=${r.at("host/busy-at-")}$2
if [[ -e $busy ]]; then rm "$busy"; echo " * Erlang cookie hash: x" >&2; exit 69; fi
case "$*" in
*"--node rabbit@ctl1"*cluster_status*) echo '${status(others.map((name) => `rabbit@${name}`))}' ;;
*"--node rabbit@new"*cluster_status*) echo '{"disk_nodes": ["rabbit@new"], "running_nodes": ["rabbit@new"]}' ;;
*forget_cluster_node*) echo "$*" >>${r.at("host/forgot")} ;;
*cluster_status*) echo '${status(up)}' ;;
*export_definitions*) cat ${r.at("host/definitions")} ;;
*clear_policy*) echo "Parameter does not exist" >&2; exit 70 ;;
*list_policies*) cat ${r.at("host/policies")} ;;
*list_vhosts*) echo / ;;
*list_queues*) cat ${r.at("host/queues")} ;;
esac
`,
  );
  r.program(
    "rabbitmq-queues",
    `echo "$*" >>${r.at("host/grown")}\necho '[{"name": "q", "type": "quorum", "members": ["rabbit@ctl1", "rabbit@ctl2"]}]' >${r.at("host/queues")}\n`,
  );
  r.write("host/free", "10000\n");
  r.write("host/stopped-rabbitmq-copy-queues.service", "");
  r.program("df", `cat ${r.at("host/free")}`);
  r.program("logger", 'echo "$3"');
  r.program("runuser", 'shift 3; "$@"');
  r.program("systemd-run", '"${@: -3}"');
  const script = readScript("rabbitmq/rejoin.sh")
    .replace("/var/lib/rabbitmq/mnesia", r.at("host/mnesia"))
    .replace("/var/lib/openstack-ha", r.at("host"))
    .replace(/^accepts\(\).*$/m, "accepts() { [[ $1 != ctl3 ]]; }");
  r.program("rejoin", r.usePrograms + script);
  return r;
}

/** What runs before RabbitMQ starts on ctl2. */
const prepare = (r: Room, others = ["ctl1", "ctl3"]): SpawnSyncReturns<string> =>
  spawnSync(r.at("bin/rejoin"), ["prepare", "ctl2", ...others], { encoding: "utf8" });

function brokerStep(r: Room, certificates: string[] = []): unknown {
  const script = readScript("rabbitmq/start.sh")
    .replace(/^units_running .*$/m, `change "started" touch ${r.at("host/started")}`)
    .replace(/^accounts_ready$/m, "");
  return step({
    step: { service: "rabbitmq", stage: "start", host: "ctl2" },
    params: {
      members: ["ctl1", "ctl2", "ctl3"],
      agreed: [],
      certificates,
      files: [],
      rejoin: r.at("bin/rejoin"),
    },
    script: `${r.usePrograms}${readScript("rabbitmq/verify.sh")}\n${readScript("rabbitmq/accounts.sh")}\n${script}`,
  });
}

serial(
  "a broker without data is forgotten by another before it starts, and gets its copies",
  (t) => {
    const r = broker(t, false);
    t.is(said(prepare(r)), "ctl1 forgot the former node of ctl2");
    t.is(r.read("host/forgot"), "--quiet --node rabbit@ctl1 forget_cluster_node rabbit@ctl2\n");
    t.is(r.read("host/grown"), "grow rabbit@ctl2 all\n");
  },
);

serial("timeFactor stretches the time that a broker has to join", (t) => {
  const r = broker(t, false);
  r.program("timeout", `echo "$1" >>${r.at("host/limits")}; shift; "$@"`);
  const env = { ...process.env, TIME_FACTOR: "10" };
  t.is(spawnSync(r.at("bin/rejoin"), ["prepare", "ctl2", "ctl1"], { env }).status, 0);
  const limits = new Set(r.read("host/limits").trim().split("\n").map(Number));
  t.deepEqual([...limits], [300, 1200, 600, 3000]);
});

serial("a broker without data asks the next controller if one doesn't know it", (t) => {
  const r = broker(t, false);
  t.like(prepare(r, ["new"]), { status: 0, stdout: "" });
  t.false(fs.existsSync(r.at("host/grown")), "a first start has nothing to copy");
  t.is(said(prepare(r, ["new", "ctl1"])), "ctl1 forgot the former node of ctl2");
});

serial("a broker that has its data is not forgotten, and `up` copies what it lacks", async (t) => {
  const r = broker(t, true);
  t.like(prepare(r), { status: 0, stdout: "" });
  t.false(fs.existsSync(r.at("host/forgot")));
  t.is(said(await r.apply(brokerStep(r))), "changed: started, copies of 1 queues");
});

for (const [what, others, keeps] of [
  ["joins as a new node", ["ctl1", "ctl3"], false],
  ["keeps its data if the others have no majority", ["ctl1"], true],
] as const)
  serial(`a broker with a full disk waits for room, and then ${what}`, (t) => {
    const r = broker(t, true, [...others]);
    const has = (file: string): boolean => fs.existsSync(r.at(`host/${file}`));
    r.write("host/free", "3\n");
    const refused = prepare(r);
    t.is(refused.status, 1);
    t.regex(said(refused), /^expected 512 MiB free .* Fix: make room/);
    t.true(has("mnesia/rabbit@ctl2/x"));
    r.write("host/free", "10000\n");
    t.is(prepare(r).status, 0);
    t.is(has("mnesia/rabbit@ctl2/x"), keeps);
    t.is(has("forgot"), !keeps);
    t.is(has("rabbitmq-disk-was-full"), keeps, "a later start repairs it");
  });

serial("a broker that is too busy for rabbitmqctl is asked again", async (t) => {
  const r = broker(t, true);
  r.write(
    "host/definitions",
    JSON.stringify({ queues: [], policies: [{ vhost: "/", name: "a" }] }),
  );
  r.write("host/policies", "[]");
  r.write("host/certificate", "");
  for (const command of ["eval", "export_definitions"]) r.write(`host/busy-at-${command}`, "");
  t.is(
    said(await r.apply(brokerStep(r, [r.at("host/certificate")]))),
    "changed: started, reloaded rabbitmq-certificate, no policy a",
  );
});

serial("a check reports a broker that is down, and nothing of its accounts", async (t) => {
  const r = broker(t, true);
  r.program("erl_call", "exit 1");
  r.program("rabbitmqctl", "exit 69");
  const { differences } = JSON.parse((await r.check(brokerStep(r))).stdout) as {
    differences: { found: string }[];
  };
  t.deepEqual(
    differences.map(({ found }) => found),
    ["started", "RabbitMQ does not answer on ctl2"],
  );
});

serial("a broker that is too busy to answer is not down, but one that hangs is", async (t) => {
  const r = broker(t, true);
  r.program("erl_call", "exit 124");
  const verify = step({
    step: { service: "rabbitmq", stage: "verify", host: "ctl2" },
    script: `${r.usePrograms}${readScript("rabbitmq/verify.sh")}\n${readScript("lib/verify.sh")}`,
  });
  r.program("systemctl", "date +%N");
  t.like(JSON.parse((await r.check(verify)).stdout), {
    differences: [],
    facts: ["warning: too busy to answer in time"],
  });
  r.program("systemctl", "echo 7");
  t.like(JSON.parse((await r.check(verify)).stdout), {
    differences: [{ found: "RabbitMQ does not answer on ctl2" }],
  });
});

serial("a policy that another host's step takes away first is gone, and no error", async (t) => {
  const r = broker(t, true);
  const policies = [{ vhost: "/", name: "mine" }];
  r.write("host/definitions", JSON.stringify({ queues: [], policies }));
  r.write("host/policies", "[]");
  t.is(said(await r.apply(brokerStep(r))), "changed: started, no policy mine");
  r.write("host/policies", JSON.stringify(policies));
  const outcome = await r.apply(brokerStep(r));
  t.not(outcome.status, 0);
  t.regex(
    said(outcome),
    /expected RabbitMQ to delete the policy mine, got an error from rabbitmqctl clear_policy/,
  );
});

// ---- Nova -------------------------------------------------------------------------------------------------------

const NOVA = "http://nova";

/**
 * Keystone and Nova's API by curl: a record of the service of cmp2 and guests in files, and a guest that is told to move or is
 * evacuated is gone at once.
 */
function nova(
  t: ExecutionContext,
  guests: readonly (readonly [id: string, status: string])[],
): Room {
  const r = room(t);
  r.write(
    "host/service",
    JSON.stringify({
      id: "s2",
      host: "cmp2",
      status: "enabled",
      state: "up",
      disabled_reason: null,
    }),
  );
  for (const [id, status] of guests)
    r.write(
      `host/guests/${id}`,
      JSON.stringify({
        id,
        status,
        image: { id: "debian" },
        flavor: { ephemeral: 0 },
        "OS-EXT-SRV-ATTR:root_device_name": "/dev/vda",
        "OS-EXT-STS:power_state": status === "ACTIVE" ? 1 : 4,
        "OS-EXT-STS:task_state": null,
        "OS-EXT-STS:vm_state": status === "SHUTOFF" ? "stopped" : status.toLowerCase(),
      }),
    );
  fs.mkdirSync(r.at("host/guests"), { recursive: true });
  r.program(
    "curl",
    `host=${r.at("host")}
args="$*"; url=\${*: -1}
method=GET data= version=
while (($#)); do
  case $1 in
  --request) method=$2; shift ;;
  --data) data=$2; shift ;;
  --header) [[ $2 != OpenStack-API* ]] || version=" \${2##* }"; shift ;;
  --dump-header) printf 'X-Subject-Token: t\\r\\n' >"$2"; shift ;;
  esac
  shift
done
case "$method $url" in
*auth/tokens) if rm $host/busy 2>/dev/null; then printf 502; else printf 201; fi; exit ;;
"GET "*binary=nova-compute) cat $host/service $host/peers 2>/dev/null | jq -cs '{services: .}' ;;
"GET "*os-services*) jq -c '{services: [.]}' $host/service 2>/dev/null || echo '{"services": []}' ;;
"GET "*servers/detail*) cat $host/guests/* 2>/dev/null | jq -cs '{servers: .}' ;;
"GET "*os-volume_attachments) id=\${url#*servers/}; cat $host/devices-\${id%/*} 2>/dev/null | jq -Rn '{volumeAttachments: [{device: inputs}]}' ;;
"GET "*os-migrations*) echo '{"migrations": [{"id": 7, "status": "'"$(cat $host/migration 2>/dev/null || echo completed)"'"}, {"id": 3, "status": "completed"}]}' ;;
"GET "*agents*) echo '{"agents": [{"id": "g1"}, {"id": "g2"}]}' ;;
"GET "*os-hypervisors*) echo '{"hypervisors": [{"id": "h20", "service": {"host": "cmp20"}}, {"id": "h2", "host_ip": "address-of-cmp2", "service": {"host": "cmp2"}}]}' ;;
"PUT "*os-services*)
  echo "PUT $data" >>$host/asked
  jq -c --argjson new "$data" '. + $new' $host/service >$host/service.new && mv $host/service.new $host/service ;;
"POST "*)
  echo "POST \${url##*servers/} $data$version" >>$host/asked
  id=\${url#*servers/}; [[ -e $host/stay ]] || rm -f "$host/guests/\${id%/action}" ;;
"DELETE "*) echo "DELETE \${url##*/}" >>$host/asked; rm -f $host/service ;;
esac
[[ $args != *write-out* ]] || printf '\\n202'
`,
  );
  r.program("virsh", `[[ ! -e ${r.at("host/alive")} ]] || cat ${r.at("host/alive")}\n`);
  r.program("runuser", `shift 3; exec "$@"`);
  // It has found something.
  r.program("nova-manage", `echo "nova-manage $*" >>${r.at("host/asked")}; exit 4`);
  r.program("ovn-sbctl", `echo "ovn-sbctl $*" >>${r.at("host/asked")}\n`);
  return r;
}

async function drainStep(r: Room): Promise<unknown> {
  await r.secrets({ "nova-compute": "its-password" });
  r.write("host/service", JSON.stringify({ id: "s2", host: "cmp2", status: "disabled" }));
  return step({
    step: { service: "nova-compute", stage: "drain", host: "cmp2", timeout: 240 },
    params: {
      account: "nova-compute",
      compute: NOVA,
      identity: "http://keystone",
      state: "drained",
      units: ["nova-compute.service", "ovn-controller.service"],
    },
    secrets: { "nova-compute": 1 },
    script: `${r.usePrograms}${readScript("nova-compute/verify.sh")}\n${readScript("nova-compute/drain.sh")}`,
  });
}

serial("a drained host has no failed unit, also if nova-compute ends by a signal", async (t) => {
  const r = nova(t, []);
  r.write("host/fails-nova-compute.service", "");
  const document = await drainStep(r);
  t.regex(
    said(await r.apply(document)),
    /stopped nova-compute.service, reset nova-compute.service/,
  );
  t.false(fs.existsSync(r.at("host/fails-nova-compute.service")));
  t.regex(said(await r.apply(document)), /^unchanged/);
});

serial("a guest that somebody starts while its host is drained is not started twice", async (t) => {
  const r = nova(t, [["b2", "ERROR"]]);
  r.write("host/alive", "b2\n");
  t.regex(
    said(await r.apply(await drainStep(r))),
    /expected no running server on cmp2, got b2\. Fix: /,
  );
  t.false(fs.existsSync(r.at("host/stopped-ovn-controller.service")));
});

const PEERS = ["cmp1", "cmp3"]
  .map((host) => JSON.stringify({ host, state: "up", status: "enabled" }))
  .join("\n");

async function novaStep(r: Room, computes: readonly string[]): Promise<unknown> {
  await r.secrets({ nova: "password-of-nova" });
  return step({
    step: { service: "nova", stage: "start", host: "ctl1", timeout: 60 },
    params: {
      compute: NOVA,
      computes,
      disks: computes.map((name) => (name === "cmp3" ? "qcow2" : "rbd:vms")),
      files: [],
      identity: "http://keystone",
      network: "http://neutron",
      southbound: "tcp:1:6642",
      units: [],
    },
    secrets: { nova: 1 },
    script: `${r.usePrograms}verify() { :; }\nunits_running() { :; }\nwith_cluster_lock() { shift; "$@"; }\n${readScript("nova/start.sh")}`,
  });
}

serial("Nova forgets a host that has only just been switched off", async (t) => {
  const r = nova(t, []);
  r.program("fping", `sed -i 's/"up"/"down"/' ${r.at("host/service")}; false`);
  t.regex(said(await r.apply(await novaStep(r, ["cmp1"]))), /^changed: forgot compute host cmp2/);
});

serial("Nova forgets a drained host that is not in the plan any more, once", async (t) => {
  const r = nova(t, []);
  r.program("fping", "true");
  t.regex(said(await r.apply(await novaStep(r, ["cmp1", "cmp2"]))), /^unchanged/);
  t.regex(
    said(await r.apply(await novaStep(r, ["cmp1"]))),
    /expected cmp2 to be drained .* got it in service/,
  );
  t.false(fs.existsSync(r.at("host/asked")));
  r.write(
    "host/service",
    JSON.stringify({ id: "s2", host: "cmp2", status: "disabled", state: "down" }),
  );
  t.regex((await r.check(await novaStep(r, ["cmp1"]))).stdout, /forgot compute host cmp2/);
  t.regex(said(await r.apply(await novaStep(r, ["cmp1"]))), /^changed: forgot compute host cmp2/);
  t.regex(
    r.read("host/asked"),
    /^nova-manage placement audit --delete --resource_provider h2\novn-sbctl .*chassis-del cmp2.*\nDELETE g1\nDELETE g2\nDELETE s2\n/,
  );
  t.regex(said(await r.apply(await novaStep(r, ["cmp1"]))), /^unchanged/);
});

serial("Nova's start waits for a Keystone that is busy", async (t) => {
  const r = nova(t, []);
  r.write("host/busy", "");
  t.regex(said(await r.apply(await novaStep(r, ["cmp1", "cmp2"]))), /^unchanged/);
});

serial(
  "Nova does not forget a host that has guests, whatever the state of its service",
  async (t) => {
    const r = nova(t, [["a1", "ACTIVE"]]);
    r.write(
      "host/service",
      JSON.stringify({ id: "s2", host: "cmp2", status: "disabled", state: "down" }),
    );
    t.regex(
      said(await r.apply(await novaStep(r, ["cmp1"]))),
      /expected cmp2 to be drained .* got 1 servers on it/,
    );
    t.false(fs.existsSync(r.at("host/asked")));
  },
);

serial(
  "the guests of a removed host move only if it is off, and their disks are in Ceph and closed",
  async (t) => {
    const r = nova(t, [
      ["a1", "ACTIVE"],
      ["b2", "SHUTOFF"],
    ]);
    const { script, ...rest } = (await novaStep(r, ["cmp1", "cmp3"])) as { script: string };
    const document = {
      ...rest,
      script: script.replace('wait_for 60 "the disk', 'wait_for 0 "the disk'),
    };
    const markDown = (reason: string | null): string =>
      r.write(
        "host/service",
        JSON.stringify({
          id: "s2",
          host: "cmp2",
          status: "disabled",
          state: "down",
          forced_down: true,
          disabled_reason: reason,
        }),
      );
    const refuses = async (why: RegExp): Promise<void> => {
      t.regex(said(await r.apply(document)), why);
      t.false(fs.existsSync(r.at("host/asked")));
    };
    r.write("host/peers", PEERS);
    r.program("fping", "true");
    markDown("openstack-ha: evacuated");
    await refuses(/got 2 servers on it. Fix: if it is dead, cut its power/);
    markDown(null);
    await refuses(/expected cmp2 to be off, got an answer from address-of-cmp2/);
    r.program("fping", "false");
    r.program("rbd", `[[ $* != *b2_disk ]] && echo '{"watchers": []}'`);
    await refuses(/expected the disk of server b2 in Ceph/);
    r.program("rbd", `echo '{"watchers": [{"address": "qemu"}]}'`);
    await refuses(/qemu has it open/);
    r.program("rbd", `echo '{"watchers": []}'`);
    t.regex(
      said(await r.apply(document)),
      /^changed: evacuated 2 servers of cmp2, forgot compute host cmp2/,
    );
    t.deepEqual(r.read("host/asked").match(/POST.*/g), [
      'POST a1/action {"evacuate":{"host":"cmp1"}} 2.94',
      'POST b2/action {"evacuate":{"host":"cmp1"}} 2.95',
    ]);
  },
);

serial("a guest on a volume needs no disk in Ceph, also if it has an image's id", async (t) => {
  const r = nova(t, [["a1", "ACTIVE"]]);
  const service = { id: "s2", host: "cmp2", status: "disabled", state: "down", forced_down: true };
  r.write("host/service", JSON.stringify(service));
  r.write("host/peers", PEERS);
  r.program("fping", "false");
  r.program("rbd", "false");
  const document = await novaStep(r, ["cmp1", "cmp3"]);
  r.write("host/devices-a1", "/dev/vdb\n");
  t.regex(said(await r.apply(document)), /expected the disk of server a1 in Ceph/);
  r.write("host/devices-a1", "/dev/vdb\n/dev/vda\n");
  t.regex(said(await r.apply(document)), /^changed: evacuated 1 servers of cmp2/);
  t.deepEqual(r.read("host/asked").match(/POST.*/g), ['POST a1/action {"evacuate":{}} 2.94']);
});

// ---- What status reports ----------------------------------------------------------------------------------------

const status = (r: Room, service: string, params: Record<string, unknown> = {}, before = "") =>
  r.check(
    step({
      step: { service },
      params,
      script: `${r.usePrograms}${before}${readScript(`${service}/verify.sh`)}\n${readScript("lib/verify.sh")}`,
    }),
  );

test("status names what is wrong with a host: a failed unit's cause, a full disk, the clock", async (t) => {
  const r = room(t);
  r.program("systemctl", `[[ $1 != list-units ]] || cat ${r.at("host/failed")}`);
  r.program("journalctl", 'echo "no such device"');
  r.program("df", `printf 'Use%% Mounted on\\n%s /\\n' "$(<${r.at("host/used")})"`);
  r.program("timedatectl", `cat ${r.at("host/clock")}`);
  r.program("nft", `[[ ! -e ${r.at("host/flushed")} ]]`);
  const reported = async (failed: string, used: string, clock: string): Promise<string> => {
    r.write("host/failed", failed);
    r.write("host/used", used);
    r.write("host/clock", clock);
    return (await status(r, "base", { own_units: r.at("host/units") })).stdout;
  };
  t.regex(
    await reported("x.service loaded failed\n", "10%", "yes\nyes"),
    /x\.service failed: no such device/,
  );
  r.write("host/units", "ceph-osd@*.service\n");
  const foreign = "smartmontools.service loaded failed\n";
  const warned = await reported(foreign, "10%", "yes\nyes");
  t.regex(warned, /"differences": \[\]/);
  t.regex(warned, /warning: smartmontools\.service failed/);
  t.regex(
    await reported(`${foreign}ceph-osd@1.service loaded failed\n`, "10%", "yes\nyes"),
    /ceph-osd@1\.service failed: no such device/,
  );
  t.regex(await reported("", "91%", "yes\nyes"), /\/ is 91% full/);
  r.program("chronyc", "echo 00000000,,0");
  t.regex(await reported("", "10%", "yes\nno"), /the clock is not synchronized/);
  t.regex(await reported("", "10%", "no\nno"), /"differences": \[\]/);
  r.program("chronyc", "echo 7F7F0101,,10");
  t.regex(await reported("", "10%", "yes\nno"), /"differences": \[\]/, "it gives the time itself");
  r.write("host/flushed", "");
  t.regex(await reported("", "10%", "no\nno"), /the firewall is not loaded/);
});

test("status names what Ceph warns of, and an object whose copies differ", async (t) => {
  const r = room(t);
  r.program(
    "python3",
    `case "\${*:3}" in
*"osd tree"*) echo '{"nodes": [{"id": -2, "type": "host", "name": "ctl1", "children": [0]}, {"id": 0, "type": "osd", "status": "up"}]}' ;;
*status*) cat ${r.at("host/status")} ;;
esac`,
  );
  const reported = async (group: string, checks: Record<string, string> = {}): Promise<string> => {
    r.write(
      "host/status",
      JSON.stringify({
        health: {
          checks: Object.fromEntries(
            Object.entries(checks).map(([code, message]) => [code, { summary: { message } }]),
          ),
        },
        mgrmap: { available: true },
        osdmap: { num_up_osds: 3 },
        pgmap: { pgs_by_state: [{ state_name: group, count: 1 }] },
        quorum: [0, 1, 2],
      }),
    );
    const params = { disks: 3, monitor: false, state: "active" };
    return (await status(r, "ceph", params, readScript("ceph/client.sh"))).stdout;
  };
  t.regex(
    await reported("active+clean+inconsistent"),
    /1 placement groups lack copies, are inconsistent/,
  );
  t.regex(
    await reported("active+clean", { OSD_NEARFULL: "1 nearfull osd(s)" }),
    /Ceph: 1 nearfull osd/,
  );
  t.regex(await reported("active+clean", { OSD_FULL: "1 full osd(s)" }), /All writes wait\. Fix: /);
  t.regex(
    await reported("active+clean+scrubbing", { RECENT_CRASH: "1 crash" }),
    /"differences": \[\]/,
  );
});

// ---- Nova's home ------------------------------------------------------------------------------------------------

serial("root writes nothing in the home of nova: the account could put a link there", async (t) => {
  const r = room(t);
  r.write("home/.ssh/other", "");
  r.write("host/shadow", "root's\n");
  fs.symlinkSync(r.at("host/shadow"), r.at("home/.ssh/authorized_keys.new"));
  r.program("ssh-keygen", "echo ssh-ed25519 AAAA comment");
  r.program("getent", "echo nova:x:1:1::/home:/bin/sh");
  // Stands for the account, which may not write what is root's.
  r.program(
    "runuser",
    `rm -f ${r.at("home/.ssh/authorized_keys.new")}; echo "$2" >${r.at("host/as")}; shift 3; exec "$@"`,
  );
  await r.secrets({ "ssh-nova": "private" });
  const script = readScript("nova-compute/configure.sh").replaceAll("/var/lib/nova", r.at("home"));
  const document = step({ secrets: { "ssh-nova": 1 }, script: `${r.usePrograms}${script}` });
  const outcome = await r.apply(document);
  t.is(r.read("host/shadow"), "root's\n");
  t.is(said(outcome), "changed: key of the other compute hosts");
  t.is(r.read("host/as"), "nova\n");
  t.is(r.read("home/.ssh/authorized_keys"), "restrict ssh-ed25519 AAAA\n");
  t.is(r.mode("home/.ssh/authorized_keys"), "600");
  t.is(said(await r.apply(document)), "unchanged");
});

// ---- Databases --------------------------------------------------------------------------------------------------

for (const script of ["keystone/bootstrap.sh", "nova/bootstrap.sh", "lib/bootstrap-database.sh"]) {
  test(`hosts with different versions of a package agree on the schema: ${script}`, (t) => {
    const fingerprint = (version: string): string => {
      const doubles = `
        param() { [[ $1 == brokers ]] && echo 3 || echo "the $1"; }
        jq() { echo 1; }
        package_version() { echo ${version}; }
        database_ready() { :; }
        bootstrapped() { echo "$1"; exit; }
      `;
      return execFileSync("bash", ["-c", doubles + readScript(script)], {
        encoding: "utf8",
        env: { ...process.env, STEP_DIR: "/none", STEP_SERVICE: "demo" },
      });
    };
    t.regex(fingerprint("1"), /the release/);
    t.is(fingerprint("1"), fingerprint("2"));
  });
}

// ---- Restarts, one host after the other -------------------------------------------------------------------------

/** What a start step says if it asks whether a restart may begin, and nothing else. */
async function restarts(r: Room, service: string, params: object): Promise<string> {
  const script = readScript(`${service}/start.sh`).replace(
    /^units_running [^]*$/m,
    'why=$(healthy) || fail "$why"',
  );
  const document = { step: { service }, params: { files: [], units: [], ...params } };
  return said(await r.apply(step({ ...document, script: r.usePrograms + script })));
}

test("a RabbitMQ node restarts while the others have the majority of the cluster that runs", async (t) => {
  const r = room(t);
  r.program("rabbitmqctl", `cat ${r.at("host/status")}`);
  const members = ["ctl1", "ctl2", "ctl3", "ctl4", "ctl5"];
  const may = (known: number, ...running: string[]): Promise<string> => {
    const nodes = (names: readonly string[]): string[] => names.map((name) => `rabbit@${name}`);
    const status = { disk_nodes: nodes(members.slice(0, known)), running_nodes: nodes(running) };
    r.write("host/status", JSON.stringify(status));
    return restarts(r, "rabbitmq", { agreed: [], members });
  };
  t.regex(await may(1, "ctl1"), /^unchanged/);
  t.regex(await may(3, "ctl1", "ctl2", "ctl3"), /^unchanged/);
  t.regex(await may(3, "ctl1", "ctl2"), /1 of 2 other nodes run/);
  t.regex(await may(5, "ctl1", "ctl2", "ctl3", "ctl4"), /^unchanged/);
});

test("a RabbitMQ node that is down restarts, and one that is too slow to answer doesn't", async (t) => {
  const r = room(t);
  const may = (status: number): Promise<string> => {
    r.program("rabbitmqctl", `exit ${status}`);
    return restarts(r, "rabbitmq", { agreed: [], members: ["ctl1", "ctl2", "ctl3"] });
  };
  t.regex(await may(69), /^unchanged/);
  t.regex(await may(124), /no answer from rabbitmqctl cluster_status/);
});

test("OVN's databases restart while those of the others have the majority", async (t) => {
  const server = net.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  t.teardown(() => server.close());
  const { port } = server.address() as net.AddressInfo;
  const r = room(t);
  r.program("ovn-appctl", `cat ${r.at("host/servers")}`);
  r.program("ovn-nbctl", `echo '"500"'`);
  const may = (...addresses: string[]): Promise<string> => {
    const lines = addresses.map((address, i) => `    aaa${i} (aaa${i} at tcp:${address}:${port})`);
    r.write("host/servers", SERVERS(...lines));
    return restarts(r, "ovn", { address: "127.0.0.3", members: addresses, sb_probe_port: port });
  };
  t.regex(await may("127.0.0.3"), /^unchanged/);
  t.regex(await may("127.0.0.1", "127.0.0.1", "127.0.0.3"), /^unchanged/);
  t.regex(await may("127.0.0.1", "127.0.0.2", "127.0.0.3"), /OVN_Northbound runs on 1 of 2 other/);
});

test("an API restarts while another controller's answers, or where it doesn't work anyway", async (t) => {
  const r = room(t);
  r.program("curl", `grep -qxF "\${*: -1}" ${r.at("host/answering")} && printf 200`);
  const url = (end: number): string => `http://10.0.0.${end}:9292/healthcheck`;
  const restart = async (...answering: number[]): Promise<string> => {
    r.write("host/answering", answering.map((end) => `${url(end)}\n`).join(""));
    const document = step({
      step: { service: "glance" },
      params: {
        others: [url(12), url(13)],
        units: ["glance-api.service"],
        urls: [url(11)],
      },
      script: `${r.usePrograms}${readScript("lib/verify-api.sh")}
why=$(leaves_one) || fail "$why"`,
    });
    return said(await r.apply(document));
  };
  t.regex(await restart(11, 13), /^unchanged/);
  t.regex(await restart(11), /glance answers on no other controller/);
  t.regex(await restart(), /^unchanged/);
});

// ---- Servers when their host shuts down -------------------------------------------------------------------------

test("libvirt-guests is started and never restarted: its stop shuts down the servers", (t) => {
  const doubles = `
    param() {
      case $1 in
        files) printf '%s\\n' /etc/libvirt/qemu.conf /etc/nova/nova.conf ;;
        *) printf '%s\\n' libvirt-guests.service libvirtd.service nova-compute.service virtlogd.socket ;;
      esac
    }
    units_running() { echo "running $*"; }
    units_up() { echo "up $*"; exit; }
  `;
  const script = doubles + readScript("nova-compute/start.sh");
  t.is(
    execFileSync("bash", ["-c", script], { encoding: "utf8" }),
    "running libvirtd.service /etc/libvirt/qemu.conf\nup libvirt-guests.service virtlogd.socket\n",
  );
});

test("a server that starts has its ports opened again on the switch in userspace, and no other event does that", async (t) => {
  const r = room(t);
  for (const program of ["ovs-appctl", "ip"]) r.program(program, 'echo "$@"');
  const files = filesOn(await planOf(development.options), "cmp1");
  r.write("hook", files.get("/etc/libvirt/hooks/qemu")!.content);
  const input = "<target dev='vda' bus='virtio'/>\n<target dev='tap1'/>\n<target dev='tap2'/>\n";
  const opened = (event: string, input: string): string =>
    execFileSync("sh", [r.at("hook"), "instance-1", event, "end", "-"], {
      encoding: "utf8",
      env: { ...process.env, PATH: `${r.at("bin")}:${process.env.PATH}` },
      input,
    });
  const again = (tap: string): string =>
    `dpctl/del-if netdev@ovs-netdev ${tap}\nlink set ${tap} alias started\n`;
  t.is(opened("started", input), again("tap1") + again("tap2"));
  // It doesn't read what it isn't for.
  t.is(opened("stopped", ""), "");
});

// ---- Fencing ----------------------------------------------------------------------------------------------------

test("a host that answers on one of its networks doesn't count as off, a silent one does", (t) => {
  const r = room(t);
  r.program("fping", `cat ${r.at("host")}/answering; exit 1`);
  r.write("host/answering", "10.0.2.11\n");
  const fence = (input: string): { status: number | null; stderr: string } =>
    spawnSync("bash", ["-c", `${r.usePrograms}\n${readScript("pacemaker/fence_silent")}`], {
      encoding: "utf8",
      input,
    });
  const request = "action=reboot\nnodename=ctl1\nplug=10.0.0.11,10.0.2.11\n";
  const refused = fence(request);
  t.is(refused.status, 1);
  t.regex(refused.stderr, /got an answer from 10\.0\.2\.11\. The host may still run/);
  r.write("host/answering", "");
  t.is(fence(request).status, 0);
});

// ---- Failover ---------------------------------------------------------------------------------------------------

test("Pacemaker hears when the external network is silent, has no link, and answers again", (t) => {
  const r = room(t);
  const [rounds, calls] = [r.at("host/rounds"), r.at("host/calls")];
  // The carrier, and fping's exit status.
  r.write("host/rounds", "1 0\n1 0\n1 1\n1 1\n0 1\n1 0\n1 0\n1 0\n");
  // Pacemaker misses the first good news.
  r.program("attrd_updater", `echo "\${4-$3}" >>${calls}; (($(wc -l <${calls}) != 5))`);
  const script = `${r.usePrograms}
    exec 3<${rounds}
    next_round() { builtin read -r link status <&3 || exit 0; echo "$link" >${r.at("host/carrier")}; }
    read() { if [[ $2 == -t ]]; then next_round; else builtin read "$@"; fi; }
    fping() { return "$status"; }
    next_round
    ${readScript("pacemaker/watch-external.sh").replace("/sys/class/net/$interface", r.at("host"))}`;
  const log = execFileSync("bash", ["-c", script, "watch", "cut", "eth0", "500", "10.0.3.1"]);
  t.is(r.read("host/calls"), "--delete\nno-answer\nno-answer\nno-link\n--delete\n--delete\n");
  t.deepEqual(String(log).match(/\S+$/gm), ["ok", "no-answer", "no-link", "ok"]);
});

test("Galera's monitor waits for a member that loses the others after the monitor began, but not for ever", (t) => {
  const r = room(t);
  const states = r.at("host/states");
  r.program("mariadb", `head -n 1 ${states}; sed -i 1d ${states}`);
  const monitor = (later: string): string => {
    r.write("host/states", "Primary\n");
    const agent = `${r.usePrograms}
      __OCF_ACTION=monitor MYSQL=mariadb
      sleep() { :; }
      ${readScript("mariadb/galera-monitor.sh")}
      cat >${states}
      $MYSQL -e "show status like 'wsrep_cluster_status'"`;
    return execFileSync("sh", ["-c", agent], { encoding: "utf8", input: later });
  };
  t.is(monitor("non-Primary\nnon-Primary\nPrimary\n"), "Primary\n");
  t.is(monitor(`${"non-Primary\n".repeat(20)}Primary\n`), "non-Primary\n");
});

test("a promotion ends as soon as Galera asks for a restart, but not for what an earlier start logged", (t) => {
  const r = room(t);
  const line = "[ERROR] WSREP: Receiving IST failed, node restart required";
  r.write("host/error.log", `${line}\n`);
  const agent = `__OCF_ACTION=promote OCF_ERR_GENERIC=1 OCF_RESKEY_log=${r.at("host/error.log")}
    ocf_exit_reason() { echo "$1"; }
    ${readScript("mariadb/galera-monitor.sh")}
    sleep 0; echo waits
    echo "${line}" >>$OCF_RESKEY_log
    sleep 0; echo still waits`;
  t.like(
    t.throws(() => execFileSync("sh", ["-c", agent], { encoding: "utf8" })),
    { status: 1, stdout: "waits\nGalera could not catch up, and asks for a restart\n" },
  );
});
