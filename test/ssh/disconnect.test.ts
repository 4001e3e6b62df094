import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { collect } from "../../components/util/process";
import { finish, LIBRARY, step, temporaryFolder, until } from "../unit/support/runner";
import { keyOf, Machines } from "./support/machines";

// What the runner does to the connection that started it. OpenSSH's client keeps it open here, as Pulumi's plugin does.

const RUNNER = `env OPENSTACK_HA_LIB=${LIBRARY} /usr/bin/python3 ${LIBRARY}/step.py`;

async function connected(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const at = (name: string): string => path.join(folder, name);
  const machines = await Machines.open(folder);
  t.teardown(() => {
    machines.close();
  });
  await machines.powerOn("host");
  fs.writeFileSync(at("key"), keyOf("deployer").privateKey, { mode: 0o600 });
  fs.writeFileSync(at("known"), `${machines.address("host")} ${keyOf("host").publicKey}\n`);
  const own = ["-Fnone", `-i${at("key")}`, `-oUserKnownHostsFile=${at("known")}`];
  const client = [...machines.enter, "ssh", ...own];
  const ssh = (more: readonly string[], command = "") => {
    const line = [...client, `-S${at("s")}`, ...more, machines.address("host"), command];
    const child = spawn("setpriv", ["--pdeathsig", "KILL", ...line]);
    t.teardown(() => child.kill());
    return child;
  };
  ssh(["-MN"]);
  await until("the login", () => fs.existsSync(at("s")));
  const run = (script: string, command = RUNNER) => {
    const child = ssh([], command);
    child.stdin.end(JSON.stringify(step({ script })));
    return finish(child);
  };
  const isWaiting = (): boolean => machines.runs("host", "disconnect.py");
  return { at, client, isWaiting, machines, run, ssh };
}

test("the result arrives whole, also of a step that fails, and then the connection ends", async (t) => {
  const { machines, run } = await connected(t);
  const large = await run(`for i in {1..2000}; do output "line$i ${"x".repeat(200)}"; done`);
  t.is(large.stdout.split("\n").length, 2002, large.stderr);
  await until("the end of the connection", () => machines.connections("host") === 0);
  const other = await connected(t);
  t.like(await other.run(`fail "it broke"`), { status: 1 });
  await until("the end of the connection", () => other.machines.connections("host") === 0);
});

test("a connection stays while it serves another command", async (t) => {
  const { at, machines, run, ssh } = await connected(t);
  const shell = ssh([], `touch ${at("started")}; cat`);
  const ended = finish(shell);
  await until("the other command", () => fs.existsSync(at("started")));
  await run("changed it");
  // This one, on a connection that began later, shows that the time has passed.
  const later = await connected(t);
  await later.run("changed it");
  await until("the end of the later connection", () => later.machines.connections("host") === 0);
  t.is(machines.connections("host"), 1);
  shell.stdin.end("still there");
  t.like(await ended, { status: 0, stdout: "still there" });
});

test("a connection stays if the runner is only a part of its command", async (t) => {
  const { isWaiting, machines, run } = await connected(t);
  t.like(await run("changed it", `${RUNNER}; echo more`), { stdout: "changed: it\nmore\n" });
  t.false(isWaiting());
  t.is(machines.connections("host"), 1);
});

test("a command that takes too long doesn't look like a host that wasn't reached", async (t) => {
  const { client, machines } = await connected(t);
  const [program, ...args] = [...client, machines.address("host"), "echo here; sleep 600"];
  t.like(await collect(program, args, { timeout: 40_000 }), { status: null, stdout: "here\n" });
});
