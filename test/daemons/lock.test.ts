import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { parse } from "yaml";
import { projectFiles } from "../../cli/operations/site";
import { parseLock } from "../../components/config/release";
import { scriptPath } from "../../components/util/paths";
import { added, edited, EXAMPLE } from "../fixtures/config/spellings";
import { Site } from "../unit/support/site";

// Lock files, with the real uv and an index on loopback.

interface Release {
  readonly day?: string;
  readonly files?: Record<string, string>;
  /** The answer of PyPI's JSON API. */
  readonly json?: object | null;
  readonly requires?: string[];
}

const PATCH = "--- a/heat/api.py\n+++ b/heat/api.py\n@@ -1 +1 @@\n-unsafe\n+safe\n";

const advisory = (number: number, ...fixes: string[]) => ({
  aliases: [`CVE-2099-${number}`],
  fixed_in: fixes,
  id: `PYSEC-2099-${number}`,
  source: "osv",
  withdrawn: null,
});
const having = (...vulnerabilities: object[]): Release => ({ json: { vulnerabilities } });

async function siteWith(t: ExecutionContext, releases: Record<string, Release>): Promise<Site> {
  const index = spawn("python3", [path.join(__dirname, "support/index.py")], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  t.teardown(() => index.kill());
  index.stdin.end(JSON.stringify(releases));
  const url = `http://me:se%40cret@127.0.0.1:${String(await once(index.stdout, "data")).trim()}/simple/`;
  const site = new Site(t, "");
  site.env = {
    ...process.env,
    no_proxy: "127.0.0.1",
    PIP_INDEX_URL: url,
    UV_DEFAULT_INDEX: url,
    UV_NO_CACHE: "1",
    UV_NO_CONFIG: "1",
  };
  site.write(PATCH, "CVE-2099-9.patch");
  return site;
}

/** Both texts have a word for each line of their file. */
async function relock(site: Site, wanted: string, locked: string, ...options: string[]) {
  site.write(wanted.replaceAll(" ", "\n"), "demo.in");
  site.write(locked.replaceAll(" ", "\n"), "demo.txt");
  const args = [`${site.folder}/demo`, "--fixes=demo.txt", ...options];
  const { status, stderr, stdout } = await site.run(scriptPath("release/lock.py"), args);
  if (status !== 0) throw new Error(stderr);
  return {
    comments: stdout.match(/^#.*/gm)!.slice(1),
    pins: stdout.match(/^\w\S+/gm)!.join(" "),
    stderr,
  };
}

// uv itself comes from the machine's own index.
test.before(() => {
  execFileSync("python3", ["-Bc", "import installer; installer.uv_pip('--help')"], {
    cwd: scriptPath("release"),
  });
});

test.serial("a library leaves its series only for a known fix", async (t) => {
  const site = await siteWith(t, {
    "heat==32.1.0": {
      requires: ["capped<2", "plain", "weak"],
      ...having(advisory(1), advisory(9)),
    },
    "heat==33.0.0": {},
    "capped==1.0.0": having(advisory(2, "2.0.0")),
    "capped==2.0.0": {},
    "floor==2.0.1": {},
    "floor==2.1.0": {},
    "plain==1.0.1": having({ ...advisory(3, "1.1.0"), withdrawn: "2026-06-28T16:39:06Z" }),
    "plain==1.1.0": {},
    "weak==1.0.0": having(advisory(4, "0.9.9", "1.2.0", "2.0.0"), { ...advisory(4), id: "GHSA-a" }),
    "weak==1.2.1": having({ ...advisory(5), aliases: [] }),
    "weak==2.0.0": {},
  });
  const locked = "capped==1.0.0 floor==1.0.0 heat==32.0.0 plain==1.0.0 weak==1.0.0";
  const { comments, pins, stderr } = await relock(
    site,
    "heat==32.* floor>=2",
    locked,
    "--patched=CVE-2099-9",
  );
  t.is(pins, "capped==1.0.0 floor==2.0.1 heat==32.1.0 plain==1.0.1 weak==1.2.1");
  t.deepEqual(comments, [
    "# Open: capped 1.0.0 has CVE-2099-2",
    "# Open: heat 32.1.0 has CVE-2099-1",
    "# Open: weak 1.2.1 has PYSEC-2099-5",
  ]);
  t.regex(
    stderr,
    /capped 2.0.0 has a fix, and doesn't fit[^]*CVE-2099-1. Fix: see "Carry a patch"/,
  );
});

for (const [json, got] of [
  [null, "HTTP 404"],
  [{ info: {} }, "an answer without them"],
] as const)
  test.serial(`a mirror that gives ${got} for advisories doesn't count as a check`, async (t) => {
    const site = await siteWith(t, { "heat==32.1.0": { json } });
    const { stderr, ...lock } = await relock(site, "heat==32.*", "heat==32.0.0");
    t.deepEqual(lock, {
      comments: ["# Not checked against advisories."],
      pins: "heat==32.1.0",
    });
    t.regex(stderr, new RegExp(`^warning: .*not checked.* got ${got}\\. Fix: `));
    t.notRegex(stderr, /cret/);
  });

for (const [code, version, warning] of [
  ["other", "32.0.0", /heat stays at 32.0.0. With 32.1.0, CVE-2099-9.patch doesn't fit/],
  ["safe", "32.1.0", /has CVE-2099-9.patch already/],
  ["unsafe", "32.1.0", /^warning: nova .*\n$/],
] as const)
  test.serial(`patches hold back only what they don't fit: ${code} code in Heat`, async (t) => {
    const site = await siteWith(t, {
      "cinder==28.1.1": {},
      "heat==32.0.0": {},
      "heat==32.1.0": { files: { "heat/api.py": `${code}\n` } },
      "nova==33.0.2": {},
      "nova==33.1.0": { files: { "nova/service.py": "" } },
    });
    const { pins, stderr } = await relock(
      site,
      "cinder==28.* heat==32.* nova==33.*",
      "cinder==28.0.0 heat==32.0.0 nova==33.0.2",
      "--patch=CVE-2099-9.patch",
    );
    t.is(pins, `cinder==28.1.1 heat==${version} nova==33.0.2`);
    t.regex(stderr, /nova stays at 33.0.2. With 33.1.0, the patch fail_builds expected/);
    t.regex(stderr, warning);
  });

test.serial("a time limits the versions, unless the lock file is newer", async (t) => {
  const site = await siteWith(t, {
    "heat==32.1.0": {},
    "heat==32.2.0": { day: "2026-09-01" },
  });
  const from = (locked: string) => relock(site, "heat==32.*", locked, "--until=20260601T000000Z");
  t.like(await from("heat==32.0.0"), { pins: "heat==32.1.0", stderr: "" });
  const { pins, stderr } = await from("heat==32.2.0");
  t.is(pins, "heat==32.2.0");
  t.regex(stderr, /move to today's versions/);
});

test.serial(
  "a site's lock file is checked against the shipped ranges, also without PyPI's",
  async (t) => {
    const site = await siteWith(t, {
      "cinder==28.0.0": { json: null },
      "glance-store==5.4.1": { json: null },
      "oslo-utils==10.1.0": { json: null },
      "oslo-utils==10.3.0": { json: null },
    });
    const { comments, pins, stderr } = await relock(
      site,
      "cinder==28.* glance-store oslo-utils",
      "cinder==28.0.0 glance-store==5.4.1 oslo-utils==10.1.0",
      "--patched=CVE-2026-131920",
    );
    t.is(pins, "cinder==28.0.0 glance-store==5.4.1 oslo-utils==10.3.0");
    t.deepEqual(comments, [
      "# Not checked against advisories.",
      "# Open: cinder 28.0.0 has OSSA-2026-045",
    ]);
    t.regex(stderr, /cinder 28.0.0 has OSSA-2026-045. Fix: /);
  },
);

test.serial("PyPI's entry for an advisory that openstack-ha closes is not open", async (t) => {
  const closed = { ...advisory(1), aliases: ["CVE-2026-145740"] };
  const site = await siteWith(t, { "glance==32.0.0": having(closed, advisory(2)) });
  const { comments } = await relock(site, "glance==32.*", "glance==32.0.0");
  t.deepEqual(comments, ["# Open: glance 32.0.0 has CVE-2099-2"]);
});

/** What an index needs for the shipped lock file, without the libraries that those bring. */
function shipped(): Record<string, Release> {
  const { versions } = parseLock(fs.readFileSync(scriptPath("release/2026.1.txt"), "utf8"));
  const wanted = fs.readFileSync(scriptPath("release/2026.1.in"), "utf8").match(/^[\w-]+/gm)!;
  return Object.fromEntries(wanted.map((name) => [`${name}==${versions[name]!}`, {}]));
}

const CLI = ["--require", require.resolve("tsx/cjs"), path.join(__dirname, "../../cli/main.ts")];

test.serial("the daily workflow opens one pull request, and leaves it alone", async (t) => {
  const site = await siteWith(t, { ...shipped(), "barbican==22.9.0": {} });
  const files = projectFiles({ backend: "lab", keystoneOnly: false, name: "site", stack: "north" });
  const { jobs } = parse(files[".github/workflows/update.yml"]!) as {
    jobs: Record<string, { steps: { name?: string; run: string }[]; strategy: object }>;
  };
  site.write(files["Pulumi.north.yaml"]!, "Pulumi.north.yaml");
  site.write(`#!/bin/sh\nexec ${[process.execPath, ...CLI].join(" ")} "$@"\n`, "cloud");
  // It knows the pull request once it is created.
  site.write(
    '#!/bin/sh\nif [ "$2" = list ]; then ! [ -e ../asked ] || echo 7; else echo "$1 $2 $3" >>../asked; fi\n',
    "gh",
  );
  const shell = async (script: string) => {
    const { status, stderr, stdout } = await site.run("bash", ["-euo", "pipefail", "-c", script]);
    t.is(status, 0, stdout + stderr);
    return stdout;
  };
  await shell(`chmod +x cloud gh; git init -qb main; git add .; git -c user.name=a -c user.email=a@example.org commit -qm init
git clone -q --bare . origin`);
  const day = async () => {
    await shell("rm -rf temp; mkdir temp");
    for (const { steps, strategy } of Object.values(jobs)) {
      t.like(strategy, { matrix: { stack: ["north"] } });
      await shell(`export PATH=$PWD:$PATH RUNNER_TEMP=$PWD/temp STACK=north
rm -rf job; git clone -q origin job; cd job\n${steps.find(({ name }) => name)!.run}`);
    }
    return shell("git -C origin log --format=%H --name-only main..update-north");
  };

  const proposed = await day();
  t.regex(proposed, /^\w+\n\nPulumi.north.yaml\nupdates\/north-2026.1.txt\n$/);
  t.regex(site.read("temp/body"), /^ {4}OpenStack 2026.1\n/m);
  t.is(await day(), proposed);
  await shell("git -C origin branch -f main update-north");
  t.is(await day(), "");
  t.is(site.read("asked"), "pr create --head\npr edit 7\n");
});

test.serial("update --lock adds a driver's library, without any host", async (t) => {
  const { versions } = parseLock(fs.readFileSync(scriptPath("release/2026.1.txt"), "utf8"));
  const site = await siteWith(t, {
    ...shipped(),
    [`glance==${versions.glance!}`]: having(advisory(1), advisory(9)),
    "array-client==1.0": {},
  });
  const update = (release: string, library: string) => {
    site.write(
      edited(
        EXAMPLE.replace(/^ {2}openstack-ha:release:.*\n/m, ""),
        added(`release: "${release}"`),
        added("updates: {patches: [CVE-2099-9.patch]}"),
        added(
          `volumeBackends: [{name: array, driver: cinder.volume.drivers.pure.PureISCSIDriver, pythonPackages: [${library}]}]`,
        ),
      ),
    );
    return again();
  };
  const again = () => site.run(process.execPath, [...CLI, "update", "--lock"]);

  t.regex((await update("2025.1", "")).stderr, /--lock: OpenStack 2025.1 comes from Debian's/);
  t.regex(
    (await update("2026.1", "misspelt")).stderr,
    /^error: [^]*misspelt was not found[^]*Fix: /m,
  );
  const { status, stderr } = await update("2026.1", "Array_Client");
  t.is(status, 0, stderr);
  t.regex(site.read(), /lock: updates\/dev-2026.1.txt/);
  const lock = site.read("updates/dev-2026.1.txt");
  t.is(parseLock(lock).versions["array-client"], "1.0");
  t.deepEqual(lock.match(/CVE-.*/g), ["CVE-2099-1"]);
  t.regex((await again()).stdout, /There is nothing to update/);
});

test.serial("update --list names fixes and open advisories, and writes nothing", async (t) => {
  const { versions } = parseLock(fs.readFileSync(scriptPath("release/2026.1.txt"), "utf8"));
  const from = versions.requests!;
  const to = from.replace(/\d+$/, "99");
  const site = await siteWith(t, {
    ...shipped(),
    [`requests==${from}`]: having(advisory(1), advisory(2, to), advisory(9)),
    [`requests==${to}`]: having(advisory(1), advisory(9)),
  });
  site.write(edited(EXAMPLE, added("updates: {patches: [CVE-2099-9.patch]}")));
  const files = () => [site.read(), ...fs.readdirSync(site.folder)];
  const before = files();
  const { status, stderr, stdout } = await site.run(process.execPath, [
    ...CLI,
    "update",
    "--lock",
    "--json",
  ]);
  t.is(status, 0, stderr);
  const open = { package: "requests", source: "openstack", version: from };
  t.deepEqual(JSON.parse(stdout), {
    debian: null,
    openstack: {
      release: "2026.1",
      packages: { requests: { from, to } },
      checkedAgainstPypi: true,
    },
    advisories: [
      { ...open, name: "CVE-2099-1", closedByUpdate: false },
      { ...open, name: "CVE-2099-2", closedByUpdate: true },
    ],
  });
  t.deepEqual(files(), before);
});
