import { type ChildProcess, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { ownEnvironment } from "../../cli/project/room";
import { PACKAGE } from "../../components/util/paths";
import { finish, until } from "../unit/support/runner";
import { keyOf, Machines } from "./support/machines";
import type { HostPlan, Plan } from "./support/steps";

// Hosts that hang or die during a step, under plain `pulumi up` with the real plugin, sshd and runner.

/** 15 s for a login, and 30 s of silence. */
const IMPATIENT = 0.5;
const SECONDS = 600;

class Site {
  private constructor(
    private readonly folder: string,
    readonly machines: Machines,
  ) {}

  static async open(t: ExecutionContext, ...names: readonly string[]): Promise<Site> {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-watch-"));
    const site = new Site(folder, await Machines.open(path.join(folder, "machines")));
    t.teardown(() => {
      site.machines.close();
      fs.rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    });
    const project = fs.readFileSync(path.join(PACKAGE, "Pulumi.yaml"), "utf8");
    const register = path.join(PACKAGE, "components/register.js");
    fs.writeFileSync(site.at("Pulumi.yaml"), project.replace("openstack-ha/register", register));
    fs.writeFileSync(site.at("package.json"), "{}");
    fs.symlinkSync(path.join(PACKAGE, "node_modules"), site.at("node_modules"));
    fs.writeFileSync(site.at("index.ts"), `require("${path.join(__dirname, "support/steps")}");`);
    await Promise.all(names.map((name) => site.machines.powerOn(name)));
    const { status, stderr } = await finish(site.pulumi("stack", "init", "test"));
    if (status !== 0) throw new Error(stderr);
    return site;
  }

  at(name: string): string {
    return path.join(this.folder, name);
  }

  has(name: string): boolean {
    return fs.existsSync(this.at(name));
  }

  /** A script that leaves a mark. */
  mark(name: string): string {
    return `echo >>${this.at(name)}\n`;
  }

  /** The same, and then it waits for `release`. */
  held(name: string): string {
    return `${this.mark(name)}until [[ -e ${this.at(`${name}.go`)} ]]; do sleep 0.5; done\n`;
  }

  release(...names: readonly string[]): void {
    for (const name of names) fs.writeFileSync(this.at(`${name}.go`), "");
  }

  host(name: string, steps: HostPlan["steps"], bastion?: string): Record<string, HostPlan> {
    return { [name]: { connection: this.machines.connection(name, bastion), steps } };
  }

  up(plan: Plan, ...flags: readonly string[]) {
    fs.writeFileSync(this.at("steps.json"), JSON.stringify(plan));
    const engine = this.pulumi("up", "--yes", "--skip-preview", "--parallel=64", ...flags);
    const ended = finish(engine).then(({ status, stderr, stdout }) => ({
      status,
      said: stdout + stderr,
      errors: stdout.split(/^Diagnostics:$/m)[1] ?? "",
    }));
    let said = "";
    engine.stdout!.on("data", (text: string) => (said += text));
    const during = (what: string, isTrue: () => boolean) => {
      const check = (): boolean => {
        if (isTrue()) return true;
        if (engine.exitCode === null) return false;
        throw new Error(`expected ${what}, got the end of the update:\n${said}`);
      };
      return until(what, check, SECONDS);
    };
    const says = (text: string) => during(text, () => said.includes(text));
    const reached = (...names: readonly string[]) =>
      during(names.join(), () => names.every((name) => this.has(name)));
    return { engine, ended, reached, says };
  }

  /** The next update needs neither `pulumi cancel` nor a refresh. */
  async repairs(t: ExecutionContext, hosts: Plan["hosts"]): Promise<void> {
    const { said, status } = await this.up({ timeFactor: 1, hosts }).ended;
    t.is(status, 0, said);
    t.notRegex(said, /pending operation/);
  }

  private pulumi(...args: readonly string[]): ChildProcess {
    const env = ownEnvironment({ backend: this.folder, labState: this.folder, passphrase: "test" });
    const command = ["--pdeathsig", "KILL", ...this.machines.enter, "pulumi", ...args];
    return spawn("setpriv", command, { cwd: this.folder, env, stdio: ["ignore", "pipe", "pipe"] });
  }
}

test("hosts that hang or die are named, the others finish, and up repairs", async (t) => {
  const lost = ["frozen", "off", "farfrozen", "faroff", "rebooted"];
  const site = await Site.open(t, ...lost, "silent", "farsilent", "good", "bastion");
  const { machines } = site;
  const via = (name: string) => (/^far|rebooted/.test(name) ? "bastion" : undefined);
  const hosts = Object.assign(
    site.host("good", [site.held("good"), site.mark("good-last")]),
    ...[...lost, "silent", "farsilent"].map((name) =>
      site.host(name, [site.held(name), site.mark(`${name}-last`)], via(name)),
    ),
  ) as Plan["hosts"];
  for (const name of ["silent", "farsilent"]) machines.freeze(name);
  const { ended, reached, says } = site.up({ timeFactor: IMPATIENT, hosts }, "--continue-on-error");
  await reached(...lost, "good");
  for (const name of ["frozen", "farfrozen"]) machines.freeze(name);
  for (const name of ["off", "faroff", "rebooted"]) await machines.powerOff(name);
  await machines.powerOn("rebooted");
  for (const name of lost.slice(0, -1)) await says(` ${name} has stopped answering during a step`);
  site.release("good");

  const { errors, said, status } = await ended;
  t.not(status, 0);
  t.true(site.has("good-last"), said);
  for (const name of [...lost.slice(0, -1), "silent", "farsilent"])
    t.is(
      errors.split(` ${name} does not answer on ${machines.address(name)}:22 (`).length,
      2,
      said,
    );
  t.regex(errors, /rebooted no longer runs step0-rebooted, and its result never arrived\. Fix: /);

  for (const name of ["silent", "farsilent", "frozen", "farfrozen"]) machines.thaw(name);
  for (const name of ["off", "faroff"]) await machines.powerOn(name);
  site.release(...Object.keys(hosts));
  await site.repairs(t, hosts);
  for (const name of Object.keys(hosts))
    t.is(fs.readFileSync(site.at(`${name}-last`), "utf8"), "\n", `the last step of ${name}`);
});

test("a machine that hangs while it boots ends the update at its time limit", async (t) => {
  const site = await Site.open(t, "new");
  site.machines.freeze("new");
  const hosts = { new: { ...site.host("new", []).new!, boot: { command: "true", seconds: 20 } } };
  const { errors, status } = await site.up({ timeFactor: IMPATIENT, hosts }).ended;
  t.not(status, 0);
  t.regex(errors, /expected new to end boot-new within 20 s, got no result\. Fix: /);
  site.machines.thaw("new");
  await site.repairs(t, hosts);
});

test("after another step has failed, a hung host still ends the update", async (t) => {
  const site = await Site.open(t, "frozen", "slow", "failing");
  const hosts = {
    ...site.host("frozen", [site.held("frozen")]),
    ...site.host("failing", [`${site.held("failing")}fail "it broke"`]),
    // It answers, and its runner doesn't end the step within the 10 s that this comes to.
    slow: { ...site.host("slow", [site.held("slow")]).slow!, timeout: -115 },
  };
  const { ended, reached } = site.up({ timeFactor: IMPATIENT, hosts });
  await reached("frozen", "slow", "failing");
  site.machines.freeze("frozen");
  site.release("failing");
  const { errors, said, status } = await ended;
  t.not(status, 0);
  t.regex(errors, /demo0 start on failing: it broke/, said);
  t.regex(errors, /frozen does not answer on \S+ \(no answer within 15 s\)\. Fix: /);
  t.regex(errors, /expected slow to end step0-slow within 10 s, got no result\. Fix: /);
});

test("a host that pauses or restarts is used, and keeps no connection", async (t) => {
  const site = await Site.open(t, "paused", "rebooted", "other", "bastion");
  const { machines } = site;
  await machines.powerOff("bastion");
  await machines.powerOn("bastion", "UnusedConnectionTimeout 5");
  const hosts = {
    ...site.host("paused", [site.held("paused"), "changed it"]),
    ...site.host("rebooted", [site.held("rebooted")]),
    ...site.host("other", ["changed a", "changed b", site.held("other")], "bastion"),
  };
  const { ended, reached, says } = site.up({ timeFactor: IMPATIENT, hosts });
  await reached("paused", "rebooted", "other");
  machines.freeze("paused");
  await machines.powerOff("rebooted");
  await machines.powerOn("rebooted");
  await says("paused has stopped answering");
  machines.thaw("paused");
  site.release("paused", "rebooted");
  await says("step1-paused created");
  await says("step0-rebooted created");
  const open = () =>
    ["paused", "rebooted", "other", "bastion"].map((each) => machines.connections(each));
  await until("only the running step has a connection", () => open().join() === "0,0,1,1", SECONDS);
  site.release("other");
  const { errors, said, status } = await ended;
  t.is(status, 0, said);
  t.is(errors.split("retrying").length, 2, "only the step of the restarted host ran twice");
});

test("behind a bastion, the error says who refuses what", async (t) => {
  const site = await Site.open(t, "host", "bastion");
  const { machines } = site;
  const usual = machines.connection("host", "bastion");
  const [hostKey, privateKey] = [keyOf("stranger").publicKey, keyOf("stranger").privateKey];
  const connections = {
    a: { ...usual, hostKey },
    b: { ...usual, privateKey },
    c: { ...usual, proxy: { ...usual.proxy!, hostKey } },
    d: { ...usual, proxy: { ...usual.proxy!, privateKey } },
    e: { ...usual, proxy: { ...usual.proxy!, port: 23 } },
    f: { ...usual, port: 23 },
  };
  const hosts = Object.fromEntries(
    Object.entries(connections).map(([name, connection]) => [name, { connection, steps: [] }]),
  );
  const { errors } = await site.up({ timeFactor: IMPATIENT, hosts }, "--continue-on-error").ended;
  const [host, bastion] = [machines.address("host"), machines.address("bastion")];
  for (const line of [
    `a has another host key on ${host}:22, SHA256:`,
    `b refuses the login of root on ${host}:22. Fix: `,
    `the bastion of c has another host key on ${bastion}:22, SHA256:`,
    `the bastion of d refuses the login of root on ${bastion}:22. Fix: `,
    `the bastion of e does not answer on ${bastion}:23 (connection refused). Fix: `,
    `f does not answer on ${host}:23 (connection refused). Fix: `,
  ])
    t.true(errors.includes(`error: ${line}`), `expected ${line}, got ${errors}`);
});

test("Ctrl-C ends the update, and a bundle stops after its running step", async (t) => {
  const site = await Site.open(t, "host");
  const hosts = site.host("host", [[site.held("first"), site.mark("second")]]);
  const { ended, engine, reached } = site.up({ timeFactor: 1, hosts });
  await reached("first");
  engine.kill("SIGINT");
  t.not((await ended).status, 0);
  await until("the host sees it", () => site.machines.connections("host") === 0, SECONDS);
  site.release("first");
  await until("the bundle ends", () => !site.machines.runs("host", "openstack-ha-st"), SECONDS);
  t.regex(fs.readFileSync(site.at("machines/host/LOG/demo0-start.log"), "utf8"), /unchanged/);
  t.false(site.has("second"));
  await site.repairs(t, hosts);
  t.true(site.has("second"));
});
