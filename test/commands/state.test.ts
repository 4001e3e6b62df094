import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import test from "ava";
import { endOrphans } from "../../components/procedures/orphans";
import { Clone, hasStack } from "./support/clone";

// Which state ./cloud works on, and when it creates one.

/** The folder `shared`, by a relative URL. */
function nameBackend(clone: Clone): string {
  const folder = path.join(clone.outside, "shared");
  fs.mkdirSync(folder);
  clone.write(`${clone.read("Pulumi.yaml")}backend: {url: "file://../shared"}\n`, "Pulumi.yaml");
  return folder;
}

const SET_SEED = "./cloud config set seed --secret";
const SEED = "a-seed-of-this-test-0123456789-0123456789-0123456789";

test.serial("commands that only read create nothing in a fresh clone", async (t) => {
  const clone = new Clone(t);
  for (const [line, status, said] of [
    ["preview", 0, /\+ keystone-start {2}ctl1$/m],
    ["preview --report", 0, /^## `dev`/m],
    ["config get backend", 0, /^lab$/m],
    ["destroy", 0, /^done/m],
    ["status", 2, /there are no credentials/],
    ["credentials", 2, /has no cloud yet/],
    ["precheck", 2, /precheck is for bare metal/],
    ["secret rotate --all --yes", 2, /has no cloud yet/],
  ] as const) {
    const typed = await clone.attempt(`./cloud ${line}`);
    t.is(typed.status, status, typed.said);
    t.regex(typed.said, said);
    t.false(fs.existsSync(path.dirname(clone.own)), line);
    t.true(clone.isClean, line);
  }
});

test.serial("the backend of Pulumi.yaml and that of a login are used", async (t) => {
  const named = new Clone(t);
  const shared = nameBackend(named);
  await named.run(SET_SEED, SEED);
  t.true(hasStack(shared));
  t.notRegex((await named.run("./cloud env")).stdout, /PULUMI_BACKEND_URL/);

  const loggedIn = new Clone(t);
  await loggedIn.run(`pulumi login file://${loggedIn.outside}`);
  await loggedIn.run(SET_SEED, SEED);
  t.true(hasStack(loggedIn.outside));
  for (const { own } of [named, loggedIn]) t.deepEqual(fs.readdirSync(own), ["passphrase"]);
});

test.serial("a cloud in the default folder is found until it has moved", async (t) => {
  const clone = new Clone(t);
  await clone.run("./cloud up");
  const shared = nameBackend(clone);
  const { said } = await clone.run("./cloud preview");
  t.regex(
    said,
    /^warning: the state of dev is in file:\S+\/backend, so this .*file:..\.\.\/shared/m,
  );
  t.regex(said, /^0 changes$/m);
  t.false(hasStack(shared));

  // As docs/state.md says.
  await clone.run(`./cloud pulumi stack export --file state.json
    export PULUMI_BACKEND_URL=file://../shared
    ./cloud pulumi stack init dev
    ./cloud pulumi stack import --file state.json`);
  t.regex((await clone.run("./cloud env")).said, /and also in file:..\.\.\/shared, which Pulumi/);
  await clone.run(
    `PULUMI_BACKEND_URL=file://${clone.own}/backend ./cloud pulumi stack rm --force --preserve-config --yes`,
  );
  const moved = await clone.run("./cloud preview");
  t.regex(moved.said, /^0 changes$/m);
  t.notRegex(moved.said, /the state of dev/);
});

test.serial("a stack whose file has a seed is created only on request", async (t) => {
  const clone = new Clone(t);
  await clone.run(SET_SEED, SEED);
  const [shared, text] = [nameBackend(clone), clone.read()];
  const missing = /Pulumi\.dev\.yaml has a seed, but file:..\.\.\/shared has no stack dev/;

  const unasked = await clone.attempt("./cloud up --yes");
  t.is(unasked.status, 2);
  t.regex(unasked.said, missing);
  t.regex(unasked.said, /Fix: for a new cloud, run \.\/cloud up --create-stack/);
  const declined = await clone.attempt("script -qec './cloud up --yes' /dev/null", "n\n");
  t.is(declined.status, 2);
  t.regex(declined.said, /Create the stack, for a new cloud\? \[y\/N\]/);
  t.regex((await clone.run("./cloud preview")).said, missing);
  t.is((await clone.run("./cloud config get seed")).stdout, `${SEED}\n`);
  t.regex((await clone.run("./cloud backup --password")).stdout, /^\w{32,}\n$/);
  t.is(clone.read(), text);
  await clone.run("./cloud config set secrets.keystone-db --secret", SEED);
  t.regex(clone.read(), /keystone-db:\s+\{?\s*secure: /);
  t.false(hasStack(shared));

  await clone.run("./cloud up --create-stack");
  t.true(hasStack(shared));
  t.is((await clone.run("./cloud config get seed")).stdout, `${SEED}\n`);
});

test.serial(
  "a stack of an organization keeps its file, and Pulumi gets its full name",
  async (t) => {
    const clone = new Clone(t);
    const asked: string[] = [];
    // As much of Pulumi Cloud as it takes to read an empty stack.
    const answers: Readonly<Record<string, unknown>> = {
      "/api/user": { githubLogin: "me", organizations: [{ githubLogin: "acme" }] },
      "/api/capabilities": {},
      "/api/stacks/acme/openstack-ha/dev": {
        orgName: "acme",
        projectName: "openstack-ha",
        stackName: "dev",
      },
      "/api/stacks/acme/openstack-ha/dev/export": { version: 3, deployment: {} },
    };
    const server = http.createServer(({ method, url = "" }, response) => {
      // Pulumi tells its audit log when it shows secrets.
      if (!url.includes("/decrypt/log-")) asked.push(`${method!} ${url}`);
      response.statusCode = url in answers ? 200 : 404;
      response.end(JSON.stringify(answers[url] ?? { code: 404 }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => server.close());
    clone.env.PULUMI_BACKEND_URL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    clone.env.PULUMI_ACCESS_TOKEN = "of-a-test";

    t.is((await clone.run("./cloud config get backend -s acme/dev")).stdout, "lab\n");
    const { said } = await clone.attempt("STACK=acme/openstack-ha/dev ./cloud credentials");
    t.regex(said, /no cloud yet in .* Fix: \.\/cloud up -s acme\/openstack-ha\/dev/);
    // Its temporary backend has no organizations.
    await clone.run("./cloud explain keystone -s acme/dev");
    t.deepEqual(
      [...new Set(asked.filter((each) => each.includes("/api/stacks/")))],
      ["GET /api/stacks/acme/openstack-ha/dev", "GET /api/stacks/acme/openstack-ha/dev/export"],
    );
    t.regex(
      (await clone.attempt("./cloud status -s acme/other/dev")).said,
      /expected the project openstack-ha, got other/,
    );
  },
);

test.serial("plain up saves the state by the stack's full name", async (t) => {
  const clone = new Clone(t);
  await clone.run(SET_SEED, SEED);
  await clone.run("./cloud config set backup.repository /mnt/backup");
  const log = path.join(clone.outside, "calls");
  const real = (await clone.run("./cloud run sh -c 'command -v pulumi'")).stdout.trim();
  clone.program("pulumi", `echo "$*" >>${log}; exec ${real} "$@"`);
  const { said } = await clone.attempt(`eval "$(./cloud env)"; PATH=${clone.programs}:$PATH
    OPENSTACK_HA_SKIP= OPENSTACK_HA_HEALTH_SECONDS=0 ${real} up --yes --skip-preview --stack dev`);
  // No host answers.
  t.regex(said, /the stack's state is not backed up/);
  t.deepEqual(
    fs.readFileSync(log, "utf8").match(/export --stack \S+/g),
    Array<string>(2).fill("export --stack organization/openstack-ha/dev"),
  );
});

function lives(pid: number): boolean {
  const file = `/proc/${pid}/stat`;
  return fs.existsSync(file) && !fs.readFileSync(file, "utf8").includes(") Z ");
}

test.serial("the plugins of a killed engine end before its lock is freed", async (t) => {
  const clone = new Clone(t);
  nameBackend(clone);
  await clone.run(SET_SEED, SEED);
  const [plugin, pids] = ["pulumi-resource-command", path.join(clone.outside, "pids")];
  const usual = fs.readFileSync(path.join(clone.programs, plugin));
  // It keeps the engine waiting. One of its commands opens a process group.
  clone.program(
    plugin,
    `sleep 3000 & first=$!; timeout 3000 sleep 3000 & echo $$ $first $! >${pids}.new; mv ${pids}.new ${pids}; wait`,
  );
  const up = 'eval "$(./cloud env)"; exec pulumi up --yes --skip-preview --stack dev';
  const engine = spawn("bash", ["-c", up], { cwd: clone.folder, env: clone.env, stdio: "ignore" });
  t.teardown(async () => {
    engine.kill("SIGKILL");
    await endOrphans(clone.folder);
  });
  while (!fs.existsSync(pids) && engine.exitCode === null) await setTimeout(100);
  const left = fs.readFileSync(pids, "utf8").split(" ").map(Number);
  t.is(await endOrphans(clone.folder), undefined, "its engine still runs");

  engine.kill("SIGKILL");
  await once(engine, "exit");
  t.is(await endOrphans(clone.outside), undefined, "they are another project's");
  t.deepEqual(left.map(lives), [true, true, true]);
  fs.rmSync(path.join(clone.programs, plugin));
  fs.writeFileSync(path.join(clone.programs, plugin), usual, { mode: 0o755 });
  const { said } = await clone.run("./cloud up");
  t.regex(said, /^ended the plugins and commands of a killed pulumi$/m);
  t.deepEqual(left.map(lives), [false, false, false]);
});

test.serial("a half-written state is named, with a way out that works", async (t) => {
  const clone = new Clone(t);
  await clone.run(SET_SEED, SEED);
  const file = path.join(clone.own, "backend/.pulumi/stacks/openstack-ha/dev.json");
  fs.copyFileSync(file, `${file}.bak`);
  let said = "";
  for (const [bytes, command] of [
    [40, "credentials"],
    [0, "preview"],
  ] as const) {
    fs.truncateSync(file, bytes);
    const typed = await clone.attempt(`./cloud ${command}`);
    ({ said } = typed);
    t.is(typed.status, 2);
    t.true(said.includes(`the state of dev is only half written: ${file}.`), said);
  }
  await clone.run(/Fix: (cp .*), then/.exec(said)![1]!);
  t.regex((await clone.attempt("./cloud credentials")).said, /has no cloud yet/);
});

test.serial("secrets and options that are set at once are all in the file", async (t) => {
  const clone = new Clone(t);
  fs.chmodSync(path.join(clone.folder, "Pulumi.dev.yaml"), 0o664);
  const values = {
    "secrets.keystone-db": SEED,
    "secrets.keystone-admin": `${SEED}-2`,
    "haproxy.fall": "3",
    "site:size": "1.5",
  };
  await Promise.all(
    Object.entries(values).map(([key, value]) => clone.run(`./cloud config set ${key}`, value)),
  );
  for (const [key, value] of Object.entries(values))
    t.is((await clone.run(`./cloud config get ${key}`)).stdout, `${value}\n`);
  t.is(fs.statSync(path.join(clone.folder, "Pulumi.dev.yaml")).mode & 0o777, 0o664);
});

test.serial("an interrupted support leaves no archive and no key", async (t) => {
  const clone = new Clone(t);
  await clone.run(SET_SEED, SEED);
  const archive = path.join(clone.outside, "support.tar.gz");
  const temporary = (clone.env.TMPDIR = path.join(clone.outside, "tmp"));
  fs.mkdirSync(temporary);
  const left = () => fs.readdirSync(temporary).filter((name) => name.startsWith("openstack-ha"));
  // It ends the command when the archive is half written.
  clone.program("tar", 'echo half >"$2"; kill $PPID; while kill -0 $PPID; do sleep 1; done');
  t.not((await clone.attempt(`./cloud support --output ${archive}`)).status, 0);
  t.false(fs.existsSync(archive));
  t.deepEqual(left(), []);

  fs.rmSync(path.join(clone.programs, "tar"));
  fs.writeFileSync(archive, "a former one", { mode: 0o644 });
  await clone.run(`./cloud support --output ${archive}`);
  t.is(fs.statSync(archive).mode & 0o777, 0o600);
  t.regex((await clone.run(`tar -tzf ${archive}`)).stdout, /versions\.txt/);
  t.deepEqual(left(), []);
});
