import { createHash } from "node:crypto";
import test, { type ExecutionContext } from "ava";
import { RUNNER } from "../../components/core/document";
import { keyParams } from "../../components/openstack/keystone/keys";
import { prefix } from "../../components/release/environment";
import { COMMON_NAMESPACES } from "../../components/release/validator";
import { newCloud } from "../daemons/support/new-cloud";
import { filesOnly, hostImage, secretOf } from "../daemons/support/planned";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development, five, type SnapshotCloud } from "./support/clouds";
import type { Image, Said } from "./support/image";
import { planOf, stepsOf, type Document, type Planned } from "./support/plan";
import { documentsOn, filesOn } from "./support/rendered";

// The daemons' own word on what is rendered for them: a host's files are put into a baked image by the steps themselves,
// and each daemon's parser, or the daemon, is asked about them there. To each checker a broken file is shown too.
//
// Without an image these tests fail. OPENSTACK_HA_SKIP_CHECKERS=1 leaves them out.

const skip = process.env.OPENSTACK_HA_SKIP_CHECKERS === "1";
const checked = skip ? test.serial.skip : test.serial;

/** A host of a cloud, as far as an image can be one. */
interface Subject {
  readonly plan: Planned;
  readonly host: string;
  readonly image: Image;
  /** Where its release has `python3` and `oslo-config-validator`. */
  readonly bin: string;
}

type Place = readonly [SnapshotCloud, string];

/** Controllers, which are network and storage hosts too. */
const HOSTS: readonly Place[] = [
  [development, "ctl1"],
  // It runs 2025.1, and its addresses do not follow from its number.
  [five, "echo"],
];
const COMPUTES: readonly Place[] = [
  [development, "cmp1"],
  [five, "foxtrot"],
];
const subjects = new Map<string, Subject>();

function subjectOf([{ name }, host]: Place): Subject {
  return subjects.get(`${name} ${host}`)!;
}

test.before(async () => {
  if (skip) return;
  const plans = new Map<string, Planned>();
  const baked = packagesOf(documentsOn(await newCloud(), "ctl1"));
  for (const [{ name, stack, options }, host] of [...HOSTS, ...COMPUTES]) {
    // The other optional services take long to install. The suite tenants runs those.
    const services = options.services ? ["barbican", "heat"] : [];
    const fewer = { ...options, services, octavia: {} };
    const plan = plans.get(name) ?? (await planOf(fewer, { stack }));
    plans.set(name, plan);
    const image = await hostImage(plan, host);
    subjects.set(`${name} ${host}`, {
      plan,
      host,
      image,
      bin: `${prefix(parsedCloud(fewer, stack))}/bin`,
    });
    // What only some clouds have, such as monitoring, is in no image.
    const further = packagesOf(documentsOn(plan, host)).filter((each) => !baked.includes(each));
    if (further.length > 0) image.install(further);
  }
});

test.after.always(() => {
  for (const { image } of subjects.values()) image.close();
});

function packagesOf(documents: readonly Document[]): string[] {
  return documents
    .filter(({ step }) => step.stage === "install")
    .flatMap(({ params }) => params!.packages as string[]);
}

// ---- The steps themselves ---------------------------------------------------------------------------------------

for (const place of [...HOSTS, ...COMPUTES]) {
  const [{ name }, host] = place;
  checked(`${name} ${host}: the image has the packages of the catalogue`, (t) => {
    const { plan, image } = subjectOf(place);
    const missing = packagesOf(documentsOn(plan, host)).filter(
      (each) =>
        image.run(`dpkg-query -W -f '\${db:Status-Abbrev}' ${each} | grep -q ^ii`).status !== 0,
    );
    t.deepEqual(missing, [], "the image is older than the catalogue: bake it again");
  });

  checked(
    `${name} ${host}: every file is installed with its owner, accepted by its daemon, and left alone the second time`,
    (t) => {
      const { plan, image } = subjectOf(place);
      const documents = documentsOn(plan, host).filter(({ files }) => files !== undefined);
      t.true(documents.length >= 5);
      for (const document of documents) {
        const what = `${document.step.service}-${document.step.stage}`;
        const first = image.run(RUNNER, filesOnly(document));
        t.is(first.status, 0, `${what}: ${first.output}`);
        t.regex(first.output, /^changed: /, what);
        t.is(image.run(RUNNER, filesOnly(document)).output, "unchanged\n", what);
        t.is(image.run(`${RUNNER} --check`, filesOnly(document)).status, 0, what);
      }
      for (const [path, { mode = "0644", owner = "root", group = "root" }] of filesOn(plan, host)) {
        t.is(image.must(`stat -c '%04a %U:%G' '${path}'`), `${mode} ${owner}:${group}\n`, path);
      }
    },
  );
}

checked("a database of OVN loses what follows a gap in its log, and nothing else", (t) => {
  const { image } = subjectOf(HOSTS[0]!);
  const repair = "/usr/local/lib/openstack-ha/ovn-repair.sh /tmp/gap.db";
  t.is(image.must(`${repair} true`), "", "without a file");
  image.must(
    "ovsdb-tool create-cluster /tmp/gap.db /usr/share/ovn/ovn-nb.ovsschema tcp:127.0.0.1:1",
  );
  const append = (record: object): void => {
    const text = `${JSON.stringify(record)}\n`;
    const hash = createHash("sha1").update(text).digest("hex");
    image.must("cat >>/tmp/gap.db", `OVSDB CLUSTER ${text.length} ${hash}\n${text}`);
  };
  append({ index: 2, term: 1 });
  const good = image.read("/tmp/gap.db");
  t.is(image.must(`${repair} true`), "");
  for (const afterGap of [{ commit_index: 3 }, { index: 4, term: 1 }]) {
    append(afterGap);
    const damaged = image.read("/tmp/gap.db");
    t.is(image.run(`${repair} false`).status, 1, "without a leader");
    t.is(image.read("/tmp/gap.db"), damaged);
    t.regex(image.must(`${repair} true`), /removed all from record 2 on/);
    t.is(image.read("/tmp/gap.db"), good);
    t.is(image.read("/tmp/gap.db.damaged"), damaged);
  }
});

// ---- A file and its daemon --------------------------------------------------------------------------------------

interface Checker {
  readonly file: string;
  /** Says what the daemon says; good is exit 0. */
  readonly ask: (subject: Subject) => Said;
  /** What a slip of the pen makes of the file, and what the daemon has to say of it. */
  readonly slips: readonly [from: RegExp | string, to: string, answer: RegExp][];
}

const CHECKERS: Readonly<Record<string, Checker>> = {
  "haproxy, without a warning": {
    file: "/etc/haproxy/haproxy.cfg",
    ask: ({ image }) => image.run("haproxy -c -dW -f /etc/haproxy/haproxy.cfg"),
    slips: [
      ["mode tcp", "mode tpc", /unknown proxy mode 'tpc'/],
      [
        "http-check expect status 200",
        "http-check expect status maybe",
        /invalid character 'm' in the list of status codes/,
      ],
      [/ {4}timeout client .*\n/g, "", /missing timeouts/],
    ],
  },
  corosync: {
    file: "/etc/corosync/corosync.conf",
    ask: ({ image }) => image.run("corosync -t -c /etc/corosync/corosync.conf"),
    slips: [
      ["transport: knet", "transport: pigeon", /Invalid transport type/],
      [/nodeid: 12/, "nodeid: 11", /Nodeid 11 appears twice/],
      [/ring0_addr: (\S+)/, "ring0_addr: $1.9", /failed to parse (node|bindnet) address/],
    ],
  },
  mariadbd: {
    file: "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf",
    ask: askMariadb,
    slips: [
      ["[mariadb]\n", "[mariadb]\nno_such_option = 1\n", /unknown variable 'no_such_option=1'/],
      ["binlog_format = row", "binlog_format = rows", /Error while setting value 'rows'/],
      // These two it takes, as a prefix and as 10.
      ["wsrep_node_name", "wsrep_node_nam", /wsrep_node_nam is not an option/],
      [/max_connections = .*/, "max_connections = many", /max_connections = many is taken as 10/],
    ],
  },
  memcached: {
    file: "/etc/memcached.conf",
    ask: ({ image, plan, host }) => {
      const address = listenAddress(filesOn(plan, host).get("/etc/memcached.conf")!.content);
      return image.run(`
/usr/share/memcached/scripts/systemd-memcached-wrapper /etc/memcached.conf & pid=$!
for i in {1..50}; do
  kill -0 $pid 2>/dev/null || exit 1
  answer=$(printf 'stats settings\\r\\nquit\\r\\n' | socat -t 1 - TCP:${address}:11211 2>/dev/null) && break
  sleep 0.1
done
kill $pid; wait $pid
grep -q '^STAT maxconns ' <<<"$answer"`);
    },
    slips: [
      [/^-m .*$/m, "-m lots", /memory|lots|invalid/i],
      ["-U 0", "--no-udp-please", /unrecognized option|invalid option/],
    ],
  },
  "rabbitmq.conf, by RabbitMQ's schema": {
    file: "/etc/rabbitmq/rabbitmq.conf",
    ask: ({ image }) =>
      image.run(String.raw`
cd /usr/lib/rabbitmq/lib/rabbitmq_server-*/plugins
erl -noshell -pa */ebin -eval '
  Schema = cuttlefish_schema:files(filelib:wildcard("{rabbit,rabbitmq_prometheus}-*/priv/schema/*.schema")),
  Result = cuttlefish_generator:map(Schema, cuttlefish_conf:file("/etc/rabbitmq/rabbitmq.conf")),
  case Result of
    {error, Phase, {errorlist, Errors}} ->
      [io:format("~s: ~s~n", [Phase, cuttlefish_error:xlate(Error)]) || {error, Error} <- Errors], halt(1);
    {error, Error} -> io:format("~p~n", [Error]), halt(1);
    _ -> halt(0)
  end.'`),
    slips: [
      ["cluster_partition_handling = autoheal", "cluster_partition_handling = heal", /heal/],
      ["default_queue_type", "default_queu_type", /default_queu_type/],
      [/listeners\.ssl\.1 = .*/, "listeners.ssl.1 = here", /listeners\.ssl/],
    ],
  },
  "rabbitmq-env.conf, by Erlang": {
    file: "/etc/rabbitmq/rabbitmq-env.conf",
    ask: ({ image, host }) =>
      image.run(String.raw`
set -e
. /etc/rabbitmq/rabbitmq-env.conf
[ "$NODENAME" = rabbit@${host} ]
erl $RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS -noshell -eval '
  {ok, Ticks} = application:get_env(kernel, net_ticktime),
  true = is_integer(Ticks),
  {ok, {_, _, _, _}} = application:get_env(kernel, inet_dist_use_interface),
  halt(0).'`),
    slips: [
      ["+sbwt none", "+sbwt nothing", /bad scheduler busy wait threshold: nothing/],
      [/\{(\d+),(\d+),(\d+),(\d+)\}/, "{$1,$2,$3}", /badmatch|bad/],
      [/NODENAME=rabbit@/, "NODENAME=rabbit-", /^$/],
    ],
  },
  "enabled_plugins, by Erlang": {
    file: "/etc/rabbitmq/enabled_plugins",
    ask: ({ image }) =>
      image.run(
        `erl -noshell -eval '{ok, [Names]} = file:consult("/etc/rabbitmq/enabled_plugins"), true = is_list(Names), halt(0).'`,
      ),
    slips: [["[].", "[]", /badmatch/]],
  },
  "keystone.conf, by oslo.config": {
    file: "/etc/keystone/keystone.conf",
    // 2026.1 takes memcache_socket_timeout as the former name of socket_timeout, which 2025.1 lacks.
    ask: ({ bin, image }) =>
      image.run(
        `${bin}/oslo-config-validator --fatal-warnings --input-file <(grep -v ^memcache_socket_timeout /etc/keystone/keystone.conf) ${OSLO_NAMESPACES.map((name) => `--namespace ${name}`).join(" ")} && ${bin}/${keystoneValues}`,
      ),
    slips: [
      [
        "max_active_keys",
        "max_activ_keys",
        /fernet_tokens\/max_activ_keys is not part of the sample config/,
      ],
      [/max_active_keys = \d+/, "max_active_keys = some", /max_active_keys|some/],
      [/max_pool_size = \d+/, "max_pool_size = several", /max_pool_size|several/],
    ],
  },
  "keystone-uwsgi.ini, by uWSGI": {
    file: "/etc/keystone/keystone-uwsgi.ini",
    ask: ({ image }) =>
      image.run(
        "timeout 60 uwsgi_python3 --strict --no-server --ini /etc/keystone/keystone-uwsgi.ini",
      ),
    slips: [["thunder-lock", "thunderlock", /unknown config directive: thunderlock/]],
  },
  "galera-check.service, by systemd": {
    file: "/etc/systemd/system/galera-check.service",
    ask: ({ image }) => verifyUnit(image, "galera-check.service"),
    slips: [
      ["Restart=always", "Restart=allways", /Failed to parse Restart=allways/],
      ["RestartSec=1", "RestratSec=1", /Unknown key/],
      ["galera-check.py", "galera-czech.py", /galera-czech\.py is not executable|No such file/],
    ],
  },
  "keystone's drop-in, by systemd": {
    file: "/etc/systemd/system/keystone.service.d/openstack-ha.conf",
    ask: ({ image }) => verifyUnit(image, "keystone.service"),
    slips: [
      ["ExecStart=\n", "", /more than one ExecStart=/],
      ["/usr/bin/uwsgi_python3", "/usr/bin/uwsgi_python9", /uwsgi_python9/],
    ],
  },
  "the kernel's settings, by the kernel": {
    file: "/etc/sysctl.d/90-openstack-ha.conf",
    // In a network namespace of its own, and nothing but what belongs to one.
    ask: ({ image }) =>
      image.run(String.raw`
set -e
while IFS=' =' read -r key value; do
  [[ $key == [a-z]* ]] || continue
  [[ $key == net.ipv4.* ]] || { echo "$key is not the network's: have it checked in another way"; exit 1; }
  sysctl --write "$key=$value" >/dev/null
  [[ $(sysctl -n "$key") == "$value" ]]
done </etc/sysctl.d/90-openstack-ha.conf`),
    slips: [
      ["tcp_retries2", "tcp_retries3", /cannot stat|No such file/],
      [/tcp_syn_retries = \d+/, "tcp_syn_retries = 999", /Invalid argument|tcp_syn_retries/],
      ["net.ipv4.ip_nonlocal_bind", "vm.swappiness", /is not the network's/],
    ],
  },
  "/etc/hosts, by the resolver": {
    file: "/etc/hosts",
    ask: ({ image, plan, host }) => {
      const wanted = new Map<string, string>();
      for (const line of filesOn(plan, host).get("/etc/hosts")!.content.split("\n")) {
        const [address, ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
        for (const name of names) if (!address!.includes(":")) wanted.set(name, address!);
      }
      return image.run(
        [...wanted]
          .map(
            ([name, address]) =>
              `getent ahostsv4 ${name} | grep -q '^${address} ' || { echo "${name}?"; exit 1; }`,
          )
          .join("\n"),
      );
    },
    slips: [[/^(\d+\.\d+\.\d+)\.(\d+) internal/m, "$1.999 internal", /internal/]],
  },
  "the BMC's password": {
    file: "/etc/openstack-ha/bmc-password",
    ask: ({ image, plan, host }) => {
      const value = secretOf(plan, host, "pacemaker-bmc");
      return image.run(
        `[[ $(</etc/openstack-ha/bmc-password) == ${value} ]] || { echo "another password"; exit 1; }`,
      );
    },
    slips: [[/^./, "~", /another password/]],
  },
};

for (const [what, { file, ask, slips }] of Object.entries(CHECKERS)) {
  for (const place of HOSTS) {
    checked(`${place[0].name}: ${what}: the file is accepted`, (t) => {
      const { status, output } = ask(subjectOf(place));
      t.is(status, 0, `${file}: ${output}`);
    });
  }

  checked(`${what}: a slip of the pen is refused`, (t) => {
    const subject = subjectOf(HOSTS[0]!);
    const { image } = subject;
    const good = image.read(file);
    for (const [from, to, answer] of slips) {
      const broken = good.replace(from, to);
      t.not(broken, good, `${from.toString()} is not in ${file} any more`);
      // In place, so that owner and mode stay.
      image.must(`cat >'${file}'`, broken);
      const refused = ask(subject);
      image.must(`cat >'${file}'`, good);
      t.not(refused.status, 0, `${file} with ${to} is accepted: ${refused.output}`);
      t.regex(refused.output, answer);
    }
  });
}

// ---- OpenStack's files and systemd's ----------------------------------------------------------------------------

/** Options that a service looks up by the name of a plugin, and so are in nobody's list. */
const AUTH =
  /^(?:nova|placement|service_user)\/(?:auth_type|auth_url|password|project_domain_name|project_name|region_name|user_domain_name|username)$/;

interface OsloFile {
  readonly file: string;
  readonly places: readonly Place[];
  readonly namespaces: readonly string[];
  readonly unlisted?: RegExp;
}

const OSLO_FILES: readonly OsloFile[] = [
  {
    file: "/etc/cinder/cinder.conf",
    places: HOSTS,
    namespaces: ["cinder"],
    unlisted: new RegExp(`${AUTH.source}|^ceph/(?:rbd_\\w+|report_discard_supported|volume_\\w+)$`),
  },
  {
    file: "/etc/glance/glance-api.conf",
    places: HOSTS,
    namespaces: ["glance.api"],
    unlisted: /^(?:glance_store|image_import_opts|os_glance_\w+|rbd)\//,
  },
  {
    file: "/etc/keystone/keystone.conf",
    places: HOSTS,
    namespaces: ["keystone"],
  },
  {
    file: "/etc/neutron/neutron.conf",
    places: HOSTS,
    namespaces: ["neutron"],
    unlisted: AUTH,
  },
  {
    file: "/etc/neutron/plugins/ml2/ml2_conf.ini",
    places: HOSTS,
    namespaces: ["neutron.ml2", "neutron.ml2.ovn"],
  },
  {
    file: "/etc/neutron/neutron_ovn_metadata_agent.ini",
    places: COMPUTES,
    namespaces: ["neutron.metadata.agent", "neutron.ml2.ovn", "neutron.ovn.metadata.agent"],
    // What all of Neutron's agents have.
    unlisted: /^(?:DEFAULT\/state_path|agent\/root_helper)$/,
  },
  {
    file: "/etc/nova/nova.conf",
    places: [...HOSTS, ...COMPUTES],
    namespaces: ["nova.conf"],
    unlisted: /^(?:cinder|service_user)\/region_name$/,
  },
  {
    file: "/etc/placement/placement.conf",
    places: HOSTS,
    namespaces: ["placement.conf"],
  },
];

/** Options that no reader of the file has. */
function unknownOptions(
  { bin, image }: Subject,
  { file, namespaces, unlisted }: OsloFile,
): string[] {
  const names = [...COMMON_NAMESPACES, ...namespaces].map((each) => `--namespace ${each}`);
  const { output } = image.run(
    `${bin}/oslo-config-validator --input-file ${file} ${names.join(" ")}`,
  );
  // It has read the file if it says something of it, or nothing at all is wrong.
  if (output.includes("Traceback")) throw new Error(output);
  return [...output.matchAll(/^ERROR:root:(\S+) is not part of the sample config$/gm)]
    .map(([, option]) => option!)
    .filter((option) => !unlisted?.test(option));
}

for (const each of OSLO_FILES) {
  for (const place of each.places) {
    checked(`${place[0].name} ${place[1]}: ${each.file} has only options that there are`, (t) => {
      t.deepEqual(unknownOptions(subjectOf(place), each), []);
    });
  }
}

for (const [file, from, to] of [
  ["/etc/cinder/cinder.conf", "rabbit_quorum_queue", "rabbit_quorum_queues"],
  ["/etc/glance/glance-api.conf", "enabled_import_methods", "enabled_import_method"],
  ["/etc/neutron/neutron.conf", "global_physnet_mtu", "global_physical_mtu"],
  ["/etc/neutron/plugins/ml2/ml2_conf.ini", "ovn_sb_connection", "ovn_sb_conection"],
  ["/etc/neutron/neutron_ovn_metadata_agent.ini", "nova_metadata_host", "nova_metadata_hosts"],
  ["/etc/nova/nova.conf", "rabbit_stream_fanout", "rabbit_stream_fan_out"],
  ["/etc/placement/placement.conf", "max_pool_size", "max_poolsize"],
] as const) {
  const each = OSLO_FILES.find((entry) => entry.file === file)!;
  checked(`${each.file}: an option that there is not is found`, (t) => {
    const subject = subjectOf(each.places[0]!);
    const { image } = subject;
    const good = image.read(each.file);
    const broken = good.replace(`\n${from} = `, `\n${to} = `);
    t.not(broken, good, from);
    image.must(`cat >'${each.file}'`, broken);
    const found = unknownOptions(subject, each);
    image.must(`cat >'${each.file}'`, good);
    t.is(found.length, 1, found.join());
    t.true(found[0]!.endsWith(`/${to}`), found.join());
  });
}

for (const place of [...HOSTS, ...COMPUTES]) {
  checked(`${place[0].name} ${place[1]}: systemd takes every unit and drop-in as it is`, (t) => {
    const { image, plan, host } = subjectOf(place);
    const units = [...filesOn(plan, host).keys()].flatMap((file) => {
      // `ceph-.service.d` is for all units that begin so.
      const [, unit] =
        /^\/etc\/systemd\/system\/([^/]*[^-/]\.service)(?:\.d\/.*)?$/.exec(file) ?? [];
      return unit === undefined ? [] : [unit];
    });
    t.true(units.length >= 2);
    for (const unit of units) {
      const { output, status } = verifyUnit(image, unit);
      t.deepEqual({ output, status }, { output: "", status: 0 }, unit);
    }
  });
}

for (const place of HOSTS) {
  checked(`${place[0].name}: Apache takes the dashboard's site`, (t) => {
    const { image } = subjectOf(place);
    const { status, output } = image.run("apache2ctl configtest");
    t.is(status, 0, output);
    t.regex(output, /^Syntax OK$/m);
  });

  checked(`${place[0].name}: Ceph reads its configuration as it is meant`, (t) => {
    const { image, plan, host } = subjectOf(place);
    const text = filesOn(plan, host).get("/etc/ceph/ceph.conf")!.content;
    const options = [...text.matchAll(/^(\w+) = (.*)$/gm)];
    t.true(options.length >= 15);
    for (const { 1: name, 2: value, index } of options) {
      const section = text
        .slice(0, index)
        .match(/(?<=^\[)\w+/gm)!
        .at(-1)!;
      t.is(image.must(`ceph-conf --section ${section} --lookup ${name!}`), `${value!}\n`, name);
    }
    // Known ones: what it does not know it ignores without a word.
    const known = image.must("ceph-conf --show-config | sed 's/ = .*//'").split("\n");
    const unknown = options.map(([, name]) => name!).filter((name) => !known.includes(name));
    t.deepEqual(unknown, []);
  });
}

function verifyUnit(image: Image, unit: string): Said {
  const said = image.run(`systemd-analyze verify --man=no --recursive-errors=one ${unit}`);
  const { status } = said;
  // Debian's Keystone wants to be started after itself.
  const output = said.output.replace(/^.*After=keystone\.service is dropped\.\n/gm, "");
  // It warns of what it ignores, and is content.
  return { status: status === 0 && output.trim() !== "" ? 1 : status, output };
}

/** It refuses what it does not know, but takes prefixes and wrong numbers: so what it made of each option is compared. */
function askMariadb({ image }: Subject): Said {
  const file = "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf";
  const said = image.run(`mariadbd --defaults-file=${file} --help --verbose`);
  if (said.status !== 0) return said;
  const rows = said.output
    .split(/^-+ -+$/m)[1]!
    .split("\n")
    .map((line) => line.split(/\s+(.*)/))
    .map(([name, value]) => [name!.replaceAll("-", "_"), (value ?? "").trim()] as const);
  const wrong = image
    .read(file)
    .split("\n")
    .flatMap((line) => {
      const [, name, wanted] = /^(\w+) = "?(.*?)"?$/.exec(line) ?? [];
      if (name === undefined) return [];
      // wsrep_provider is also a plugin's switch, before or after the option.
      const taken = rows.filter(([each]) => each === name).map(([, value]) => value);
      if (taken.length === 0) return [`${name} is not an option`];
      // It does not show what is secret.
      if (taken.some((value) => /^\*+$/.test(value) || same(wanted!, value))) return [];
      return [`${name} = ${wanted!} is taken as ${taken.join(" and ")}`];
    });
  return { status: wrong.length, output: wrong.join("\n") };
}

/** Whether the two mean the same option value: `256M` and its bytes, `ON` and `TRUE`, `OFF` and `FALSE`, names in any case. */
function same(wanted: string, taken: string): boolean {
  const plain = (text: string): string =>
    text.replace(/^ON$/, "TRUE").replace(/^OFF$/, "FALSE").toLowerCase();
  const mebibytes = /^(\d+)M$/.exec(wanted);
  return plain(mebibytes ? String(Number(mebibytes[1]) * 2 ** 20) : wanted) === plain(taken);
}

// ---- The cluster's configuration --------------------------------------------------------------------------------

/** The step that loads it, with Pacemaker's own tools on a file where a running cluster would be. */
function bootstrap({ plan, host }: Subject): Document {
  const { document } = stepsOf(plan).find(
    ({ document: { step } }) =>
      step.service === "pacemaker" && step.stage === "bootstrap" && step.host === host,
  )!;
  const script = `export CIB_file=/tmp/cib.xml\nverified() { :; }\nwait_for() { :; }\n${document.script!}`;
  return { ...document, script };
}

function emptyCluster({ image }: Subject): void {
  image.must(
    "rm -f /tmp/cib.xml; cibadmin --empty >/tmp/empty.xml && cp /tmp/empty.xml /tmp/cib.xml",
  );
}

/** What Pacemaker says of the cluster's configuration as it is. */
function verifyCluster(image: Image): Said {
  const { status, output } = image.run("crm_verify -V --xml-file /tmp/cib.xml");
  return { status: status === 0 && output.trim() !== "" ? 1 : status, output };
}

for (const place of HOSTS) {
  const [{ name }] = place;
  checked(
    `${name}: the cluster's configuration is loaded, valid without a warning, and loaded once`,
    (t) => {
      const subject = subjectOf(place);
      const { image } = subject;
      const document = JSON.stringify(bootstrap(subject));
      emptyCluster(subject);
      const planned = image.run(`${RUNNER} --check`, document);
      t.is(planned.status, 3, planned.output);

      const first = image.run(RUNNER, document);
      t.is(first.status, 0, first.output);
      t.regex(
        first.output,
        /^changed: cluster configuration \(.*rsc_defaults resources constraints fencing-topology\)\n$/,
      );
      t.deepEqual(verifyCluster(image), { status: 0, output: "" });

      t.deepEqual(image.run(RUNNER, document), { status: 0, output: "unchanged\n" });
      t.is(image.run(`${RUNNER} --check`, document).status, 0);
      t.notRegex(image.read("/tmp/cib.xml"), /openstack-ha-lock/, "the lock is given back");
    },
  );

  checked(
    `${name}: what somebody changed in the cluster is seen and put right, and nothing else is touched`,
    (t) => {
      const subject = subjectOf(place);
      const { image } = subject;
      const document = JSON.stringify(bootstrap(subject));
      const state = (): string =>
        image.must("CIB_file=/tmp/cib.xml cibadmin --query --scope configuration");
      const before = state();
      image.must(`export CIB_file=/tmp/cib.xml
cibadmin --delete --xml-text '<rsc_order id="haproxy-then-vip-public"/>'
crm_attribute --type crm_config --name stonith-enabled --update false
cibadmin --create --scope crm_config --xml-text '<cluster_property_set id="by-hand"><nvpair id="by-hand-1" name="maintenance-mode" value="false"/></cluster_property_set>'`);
      const seen = image.run(`${RUNNER} --check`, document);
      t.regex(seen.output, /cluster configuration \(stonith-enabled=true constraints\)/);
      const put = image.run(RUNNER, document);
      t.is(put.output, "changed: cluster configuration (stonith-enabled=true constraints)\n");
      image.must(
        `CIB_file=/tmp/cib.xml cibadmin --delete --xml-text '<cluster_property_set id="by-hand"/>'`,
      );
      t.is(state(), before);
    },
  );

  checked(`${name}: a configuration that Pacemaker refuses is not loaded`, (t) => {
    const subject = subjectOf(place);
    const { image } = subject;
    const document = bootstrap(subject);
    const { resources, constraints } = document.params as Record<string, string>;
    for (const params of [
      { ...document.params, resources: resources!.replace("<primitive", "<primtive") },
      { ...document.params, resources: resources!.replace(/id="vip-public"/, 'id="vip-internal"') },
      {
        ...document.params,
        constraints: constraints!.replace('with-rsc="haproxy-clone"', 'with-rsc="nobody"'),
      },
    ]) {
      emptyCluster(subject);
      const before = image.read("/tmp/cib.xml");
      const said = image.run(RUNNER, JSON.stringify({ ...document, params }));
      t.is(said.status, 1, said.output);
      t.regex(said.output, /^pacemaker bootstrap on \S+: [^\n]+\n$/);
      const bare = (xml: string): string =>
        xml
          .replace(/(epoch|num_updates|admin_epoch|cib-last-written|update-\w+)="[^"]*"/g, "")
          .replace(/\s+/g, "");
      t.is(bare(image.read("/tmp/cib.xml")), bare(before));
    }
  });

  checked(`${name}: every parameter of a resource is one that its agent knows`, (t) => {
    const subject = subjectOf(place);
    const { resources } = bootstrap(subject).params as { resources: string };
    t.deepEqual(unknownParameters(subject.image, resources), []);
    t.deepEqual(
      unknownParameters(
        subject.image,
        resources.replace('name="cluster_host_map"', 'name="cluster_hosts"'),
      ),
      ["galera: cluster_hosts"],
    );
    t.deepEqual(
      unknownParameters(subject.image, resources.replaceAll('name="cipher"', 'name="cypher"'))
        .length > 2,
      true,
    );
  });
}

/** `<resource>: <parameter>` of those that its agent's metadata does not have. Pacemaker itself does not ask. */
function unknownParameters(image: Image, resources: string): string[] {
  const primitive =
    /<primitive id="([^"]+)" class="(\w+)"(?: provider="(\w+)")? type="([^"]+)">(.*?)<\/primitive>/gs;
  return [...resources.matchAll(primitive)].flatMap(([, id, kind, provider, type, body]) => {
    const parameters = body!.replace(/<meta_attributes.*?<\/meta_attributes>/gs, "");
    const names = [...parameters.matchAll(/<nvpair id="[^"]*" name="([^"]+)"/g)].map(
      (match) => match[1]!,
    );
    if (kind === "systemd") return names.map((each) => `${id!}: ${each}`);
    const metadata = image.must(
      kind === "stonith"
        ? `${type!} -o metadata`
        : `OCF_ROOT=/usr/lib/ocf /usr/lib/ocf/resource.d/${provider!}/${type!} meta-data`,
    );
    const known = [...metadata.matchAll(/<parameter name="([^"]+)"/g)].map((match) => match[1]!);
    if (known.length === 0) throw new Error(`${type!} names no parameters: ${metadata}`);
    return names
      .filter((each) => !known.includes(each) && !(kind === "stonith" && each.startsWith("pcmk_")))
      .map((each) => `${id!}: ${each}`);
  });
}

checked("the lock cannot be made twice: Pacemaker refuses the second", (t) => {
  const subject = subjectOf(HOSTS[0]!);
  const { image } = subject;
  emptyCluster(subject);
  const held = (host: string, script: string): Said =>
    image.run(
      RUNNER,
      JSON.stringify({
        step: { service: "demo", stage: "start", host, timeout: 30 },
        script: `export CIB_file=/tmp/cib.xml\n${script}`,
      }),
    );
  t.is(held("ctl1", "take_lock cluster demo").output, "unchanged\n");
  t.regex(image.read("/tmp/cib.xml"), /openstack-ha-lock-demo-holder/);
  t.regex(
    held("ctl2", "LOCK_SECONDS=-28\ntake_lock cluster demo\n").output,
    /cannot take the cluster lock demo: demo on ctl1 holds it. Fix: wait for the step there to end/,
  );
  t.is(
    held("ctl1", 'take_lock cluster demo; release_lock cluster demo "$LOCK"').output,
    "unchanged\n",
  );
  t.notRegex(image.read("/tmp/cib.xml"), /openstack-ha-lock/);
  t.is(held("ctl2", "with_cluster_lock demo changed done").output, "changed: done\n");
});

// ---- Daemons that are started -----------------------------------------------------------------------------------

for (const place of HOSTS) {
  const [{ name }] = place;
  checked(
    `${name}: a Galera node starts with its file, and the health check sees it come and go`,
    (t) => {
      const { image, plan, host } = subjectOf(place);
      const text = filesOn(plan, host).get(
        "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf",
      )!.content;
      const unit = filesOn(plan, host).get("/etc/systemd/system/galera-check.service")!.content;
      const [, check, address, port] = /^ExecStart=(\S+ (\S+) (\d+) .*)$/m.exec(unit)!;
      const ask = `curl --silent --max-time 5 --write-out ' %{http_code}' http://${address!}:${port!}/`;

      // Detached, and without this command's output, which it would keep open.
      image.must(`install -d -o mysql /run/mysqld
setsid setpriv --reuid mysql --clear-groups ${check!} </dev/null >/tmp/check.log 2>&1 &
for i in {1..50}; do ${ask} >/dev/null && break; sleep 0.1; done`);
      t.regex(image.must(ask), /^no answer from the server: .*\n 503$/s);

      // The daemon reuses its last answer for a moment.
      const answer = (status: number): string =>
        image.must(`until ${ask} | grep -q ' ${status}$'; do sleep 0.1; done; ${ask}`);
      start(t, image);
      t.is(answer(200), "Synced\n 200");

      const variables = image.must(
        `mariadb --batch --skip-column-names -e "SHOW GLOBAL VARIABLES LIKE 'wsrep_provider_options'"`,
      );
      const planned = /^wsrep_provider_options = "(.*)"$/m.exec(text)![1]!.split("; ");
      t.true(planned.length >= 6);
      for (const option of planned) {
        const [key, value] = option.replace(/=ON$/, "=YES").split("=");
        t.true(variables.includes(`${key!} = ${value!};`), `${option}: ${variables}`);
      }

      image.must("mariadb-admin shutdown");
      t.regex(answer(503), /^no answer from the server: .*\n 503$/s);
    },
  );
}

function start(t: ExecutionContext, image: Image): void {
  const said =
    image.run(`setsid mariadbd-safe --wsrep-new-cluster --user=mysql </dev/null >/tmp/mariadb.log 2>&1 &
for i in {1..150}; do
  mariadb -e 'SELECT 1' >/dev/null 2>&1 && exit 0
  sleep 0.2
done
cat /tmp/mariadb.log /var/log/mysql/error.log; exit 1`);
  t.is(said.status, 0, said.output);
}

checked(
  "a database, its account and the record of a bootstrap are made once, in a real server",
  (t) => {
    const subject = subjectOf(HOSTS[0]!);
    const { image } = subject;
    emptyCluster(subject);
    start(t, image);
    const run = (script: string, option = ""): Said =>
      image.run(
        `${RUNNER} ${option}`,
        JSON.stringify({
          step: { service: "demo", stage: "bootstrap", host: "ctl1", timeout: 60 },
          secrets: { "keystone-db": 1 },
          script: `export CIB_file=/tmp/cib.xml\n${script}`,
        }),
      );
    const both = (work: string, fingerprint: string): string =>
      `work() { ${work}; }\ndatabase_ready demo keystone-db\nbootstrapped '${fingerprint}' work\n`;

    t.is(run(both("true", "a"), "--check").status, 3);
    t.is(
      run(both("true", "a")).output,
      "changed: database demo, account demo, bootstrapped demo\n",
    );
    t.is(run(both("false", "a")).output, "unchanged\n");
    t.is(run(both("false", "a"), "--check").status, 0);

    // Somebody changed the account's password; the plan's is set again.
    image.must(`mariadb -e "ALTER USER demo@'%' IDENTIFIED BY 'other'"`);
    t.is(run(both("true", "a")).output, "changed: account demo\n");

    // Work that fails is not recorded as done.
    t.is(run(both("false", "b")).status, 1);
    t.is(run(both("true", "b")).output, "changed: bootstrapped demo\n");
    image.must("mariadb -e 'DROP DATABASE demo; DROP USER demo; DROP DATABASE openstack_ha'");
    image.must("mariadb-admin shutdown");
  },
);

checked(
  "Keystone starts with its files, and answers HAProxy's health check until it is about to go",
  (t) => {
    const { image, plan, host } = subjectOf(HOSTS[0]!);
    const unit = filesOn(plan, host).get(
      "/etc/systemd/system/keystone.service.d/openstack-ha.conf",
    )!;
    const [, command, socket] = /^ExecStart=(\/.* --http-socket (\S+) .*)$/m.exec(unit.content)!;
    const [, uri, agent] = /uri (\/healthcheck) hdr User-Agent (\S+)$/m.exec(
      filesOn(plan, host).get("/etc/haproxy/haproxy.cfg")!.content,
    )!;
    image.must((keyParams("stage").token_keys as string[]).join(" "));
    // One worker is as good as many, and starts sooner.
    const said =
      image.run(`setsid ${command!} --processes 1 --cheaper 0 </dev/null >/tmp/uwsgi.log 2>&1 & pid=$!
asked() { curl --silent --max-time 60 --output /tmp/body --write-out '%{http_code}' --user-agent "$1" http://${socket!}${uri!}; }
for i in {1..120}; do
  code=$(asked ${agent!}) && break
  kill -0 $pid 2>/dev/null || break
  sleep 0.2
done
touch /run/keystone.drain
code="$code $(asked ${agent!}) $(asked curl)"
rm /run/keystone.drain
code="$code $(asked ${agent!})"
kill -QUIT $pid
[[ $code == "200 404 200 200" ]] || { echo "HTTP $code"; cat /tmp/uwsgi.log; tail -n 30 /var/log/keystone/keystone.log; exit 1; }`);
    t.is(said.status, 0, said.output);
  },
);

for (const place of [...HOSTS, ...COMPUTES]) {
  const [{ name }, host] = place;
  checked(`${name} ${host}: every script is one that the host's shell can read`, (t) => {
    const { plan, image } = subjectOf(place);
    const scripts = stepsOf(plan).filter(
      ({ document }) => document.step.host === host && document.script,
    );
    for (const { resource, document } of scripts) {
      t.deepEqual(image.run("bash -n", document.script), { status: 0, output: "" }, resource.name);
    }
  });
}

/** What may stand in keystone.conf. */
const OSLO_NAMESPACES = [
  "keystone",
  "oslo.cache",
  "oslo.concurrency",
  "oslo.db",
  "oslo.log",
  "oslo.messaging",
  "oslo.middleware",
  "oslo.policy",
  "osprofiler",
];

/** The validator knows names; values are looked at when they are read. */
const keystoneValues = `python3 - <<'END'
import configparser, sys
import keystone.conf
from oslo_db import options
keystone.conf.configure()
keystone.conf.set_config_defaults()
conf = keystone.conf.CONF
options.set_defaults(conf)
from oslo_middleware import http_proxy_to_wsgi
conf([], project="keystone", default_config_files=["/etc/keystone/keystone.conf"])
text = configparser.RawConfigParser(default_section="none")
text.read("/etc/keystone/keystone.conf")
for section in text.sections():
    group = conf if section == "DEFAULT" else conf[section] if section in conf else None
    for option in text[section] if group is not None else []:
        if option in group:
            getattr(group, option)
END`;

function listenAddress(conf: string): string {
  return /^-l (\S+)$/m.exec(conf)![1]!;
}
