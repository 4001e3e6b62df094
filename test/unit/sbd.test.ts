import test, { type ExecutionContext } from "ava";
import { readScript } from "../../components/core/document";
import { judgeWatchdog } from "../../components/guards/precheck/watchdog";
import { readStackFile, set } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";
import { documentsOn } from "./support/rendered";
import { type Outcome, room, type Room, step } from "./support/runner";

// The switch to SBD and back, against a simulated systemd and cluster. /dev/null stands for the watchdog.

const COMPLETE = `<current_dc with_quorum="true"/>
<node name="ctl2" online="true" unclean="false"/>
<resource id="galera" role="Promoted" failed="false">`;

const HOST = `
systemctl() {
  case "$*" in
    "is-active sbd.service") if [[ -e $2 ]]; then echo active; else echo inactive; fi ;;
    is-active*) [[ -e $3 ]] ;;
    is-enabled*) [[ -e enabled ]] ;;
    enable*) touch enabled; echo enable >>calls ;;
    disable*) rm enabled; echo disable >>calls ;;
    stop*) rm -f "$2" sbd.service; echo "$*" >>calls ;;
  esac
}
start_units() { [[ ! -e interrupt ]] || { rm interrupt; exit 1; }; touch "$@"; [[ ! -e enabled ]] || touch sbd.service; echo start >>calls; }
with_restart_lock() { LOCK=mine; echo lock >>calls; "$@"; }
release_lock() { echo "release $3" >>calls; }
wait_for() { local said; said=$("\${@:3}") || fail "$said"; }
packages_installed() { false; }
systemd-detect-virt() { [[ -e container ]]; }
sbd_trusted_after() { cat trusted; }
crm_attribute() { echo "trust \${*: -1}" >>calls; }
crm_mon() { cat cluster; }
SBD_PLANNED=planned SBD_IN_USE=in-use
: >calls
finish_restart
if sbd_chosen; then sbd_on; else sbd_off; fi`;

function controller(t: ExecutionContext, files: Record<string, string> = {}): Room {
  const r = room(t);
  const all = { cluster: COMPLETE, "pacemaker.service": "", planned: "15", trusted: "0", ...files };
  for (const [name, content] of Object.entries(all)) r.write(`host/${name}`, content);
  return r;
}

function use(r: Room, fencing: string, device = "/dev/null", ...flags: string[]): Promise<Outcome> {
  const script = [
    `cd ${r.at("host")}`,
    readScript("sbd/device.sh").replace("/sys/class/watchdog/$name", "."),
    readScript("sbd/switch.sh"),
    HOST,
  ].join("\n");
  const params = { fencing, reset_seconds: 30, watchdog_device: device, watchdog_seconds: 15 };
  return r.apply(step({ params, script }), ...flags);
}

const restart = (how: string): string =>
  `stop pacemaker.service\nstop corosync.service\n${how}\nstart\nrelease mine\n`;

test("a controller switches to SBD and back under the restart lock, once", async (t) => {
  const r = controller(t);
  for (const [method, how] of [
    ["sbd", "enable"],
    ["power", "disable"],
  ] as const) {
    t.is((await use(r, method, "/dev/null", "--check")).status, 3);
    t.is(r.read("host/calls"), "");
    t.is((await use(r, method)).status, 0);
    t.is(r.read("host/calls"), `lock\n${restart(how)}`);
    t.is((await use(r, method)).stdout, "unchanged\n");
  }
});

test("the cluster waits longer before a watchdog does, and never less", async (t) => {
  for (const [trusted, first] of [
    ["20", "trust 30s\n"],
    ["60", ""],
  ] as const) {
    const r = controller(t, { enabled: "", "in-use": "other", "sbd.service": "", trusted });
    await use(r, "sbd");
    t.is(r.read("host/calls"), `lock\n${first}${restart("enable")}`);
  }
});

test("the next run finishes an interrupted switch", async (t) => {
  const r = controller(t, { interrupt: "" });
  t.is((await use(r, "sbd")).status, 1);
  t.is((await use(r, "sbd")).status, 0);
  t.is(r.read("host/calls"), "start\nrelease mine\n");
});

test("nothing stops without a usable watchdog and a complete cluster", async (t) => {
  const cases: [Record<string, string>, RegExp, string?][] = [
    [{ container: "" }, /is a container/],
    [{}, /no watchdog device/, "missing"],
    [{ nowayout: "1" }, /can't be stopped/],
    [{ max_timeout: "12" }, /waits 12 s at most/],
    [{ state: "active" }, /another program uses/],
    [{ cluster: COMPLETE.replace('online="true"', 'online="false"') }, /not online: ctl2/],
    [{ cluster: COMPLETE.replace("Promoted", "Unpromoted") }, /Galera does not run/],
  ];
  for (const [files, error, device] of cases) {
    const r = controller(t, files);
    t.regex((await use(r, "sbd", device)).stderr, error);
    t.notRegex(r.read("host/calls"), /stop|enable/);
  }
});

test("the precheck refuses an unusable watchdog, and warns of softdog", (t) => {
  const judged = (driver: string, problem: string): unknown[] => {
    const found: unknown[] = [];
    judgeWatchdog({ watchdog: { driver, problem } }, (...finding) => found.push(...finding));
    return found;
  };
  t.deepEqual(judged("iTCO_wdt", ""), []);
  t.deepEqual(judged("", "there is none. Fix: add one"), ["there is none", "add one"]);
  t.is(judged("Software Watchdog", "")[2], "warning");
});

test("controllers need no BMC, and the cluster relies on SBD only after all have started it", async (t) => {
  const options = structuredClone(readStackFile("Pulumi.production.example.yaml"));
  set(options, "fencing.method", "sbd");
  const hosts = (options.hosts as { bmc?: unknown }[]).slice(0, 3);
  for (const host of hosts) delete host.bmc;
  const plan = await planOf({ ...options, hosts });
  const params = (stage: string): string =>
    JSON.stringify(
      documentsOn(plan, "ctl1").find(
        ({ step }) => step.service === "pacemaker" && step.stage === stage,
      )!.params,
    );
  t.notRegex(params("start"), /stonith-watchdog-timeout/);
  t.regex(params("bootstrap"), /stonith-watchdog-timeout=45s/);
  t.notRegex(params("bootstrap"), /fence-(ctl|silent)/);
  t.true(plan.named("pacemaker-bootstrap-ctl1").dependsOn.includes("pacemaker-start-ctl3"));
});
