import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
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

const PATCH = "--- a/glance/api.py\n+++ b/glance/api.py\n@@ -1 +1 @@\n-unsafe\n+safe\n";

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
    "glance==32.1.0": {
      requires: ["capped<2", "plain", "weak"],
      ...having(advisory(1), advisory(9)),
    },
    "glance==33.0.0": {},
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
  const locked = "capped==1.0.0 floor==1.0.0 glance==32.0.0 plain==1.0.0 weak==1.0.0";
  const { comments, pins, stderr } = await relock(
    site,
    "glance==32.* floor>=2",
    locked,
    "--patched=CVE-2099-9",
  );
  t.is(pins, "capped==1.0.0 floor==2.0.1 glance==32.1.0 plain==1.0.1 weak==1.2.1");
  t.deepEqual(comments, [
    "# Open: capped 1.0.0 has CVE-2099-2",
    "# Open: glance 32.1.0 has CVE-2099-1",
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
    const site = await siteWith(t, { "glance==32.1.0": { json } });
    const { stderr, ...lock } = await relock(site, "glance==32.*", "glance==32.0.0");
    t.deepEqual(lock, { comments: ["# Not checked against advisories."], pins: "glance==32.1.0" });
    t.regex(stderr, new RegExp(`^warning: .*not checked.* got ${got}\\. Fix: `));
    t.notRegex(stderr, /cret/);
  });

for (const [code, version, warning] of [
  ["other", "32.0.0", /glance stays at 32.0.0. With 32.1.0, CVE-2099-9.patch doesn't fit/],
  ["safe", "32.1.0", /has CVE-2099-9.patch already/],
  ["unsafe", "32.1.0", /^warning: nova .*\n$/],
] as const)
  test.serial(`patches hold back only what they don't fit: ${code} code in Glance`, async (t) => {
    const site = await siteWith(t, {
      "cinder==28.1.0": {},
      "glance==32.0.0": {},
      "glance==32.1.0": { files: { "glance/api.py": `${code}\n` } },
      "nova==33.0.0": {},
      "nova==33.1.0": { files: { "nova/service.py": "" } },
    });
    const { pins, stderr } = await relock(
      site,
      "cinder==28.* glance==32.* nova==33.*",
      "cinder==28.0.0 glance==32.0.0 nova==33.0.0",
      "--patch=CVE-2099-9.patch",
    );
    t.is(pins, `cinder==28.1.0 glance==${version} nova==33.0.0`);
    t.regex(stderr, /nova stays at 33.0.0. With 33.1.0, the patch nova-compute expected/);
    t.regex(stderr, warning);
  });

test.serial("a time limits the versions, unless the lock file is newer", async (t) => {
  const site = await siteWith(t, { "glance==32.1.0": {}, "glance==32.2.0": { day: "2026-09-01" } });
  const from = (locked: string) => relock(site, "glance==32.*", locked, "--until=20260601T000000Z");
  t.like(await from("glance==32.0.0"), { pins: "glance==32.1.0", stderr: "" });
  const { pins, stderr } = await from("glance==32.2.0");
  t.is(pins, "glance==32.2.0");
  t.regex(stderr, /move to today's versions/);
});

test.serial("update --lock adds a driver's library, without any host", async (t) => {
  const { versions } = parseLock(fs.readFileSync(scriptPath("release/2026.1.txt"), "utf8"));
  const wanted = fs.readFileSync(scriptPath("release/2026.1.in"), "utf8").match(/^[\w-]+/gm)!;
  const site = await siteWith(t, {
    ...Object.fromEntries(wanted.map((name) => [`${name}==${versions[name]!}`, {}])),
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
  const cli = ["--require", require.resolve("tsx/cjs"), path.join(__dirname, "../../cli/main.ts")];
  const again = () => site.run(process.execPath, [...cli, "update", "--lock"]);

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
