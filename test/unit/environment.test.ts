import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { PACKAGE } from "../../components/util/paths";
import { temporaryFolder } from "./support/runner";

// Which backend and login scripts/env leaves to Pulumi, with doubles for the toolchain and the user database.

const LOGIN = '{"current": "s3://bucket"}';
const ENCRYPTED = '{"$pulumiSecureStore": 1, "backend": "keyring", "data": "AAAA"}';
const OWN = "home/.pulumi/credentials.json";

/** What the script exports, with paths from its folder. @param isBuilt The toolchain has its own PULUMI_HOME. */
function environment(t: ExecutionContext, files: Record<string, string>, isBuilt = false) {
  const folder = temporaryFolder(t);
  const all = {
    "package/scripts/env": fs.readFileSync(path.join(PACKAGE, "scripts/env"), "utf8"),
    "package/toolchain/toolchain": `#!/bin/sh\necho ${isBuilt ? `export PULUMI_HOME=${folder}/cache` : ""}`,
    "bin/getent": `#!/bin/sh\necho me:x:1:1::${folder}/home:/bin/sh`,
    "site/below/file": "",
    ...files,
  };
  for (const [name, text] of Object.entries(all)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text, { mode: 0o755 });
  }
  fs.symlinkSync(path.join(PACKAGE, "node_modules"), path.join(folder, "node_modules"));
  const { status, stderr, stdout } = spawnSync(path.join(folder, "package/scripts/env"), {
    cwd: path.join(folder, "site/below"),
    encoding: "utf8",
    env: { HOME: `${folder}/sudo`, PATH: `${folder}/bin:${process.env.PATH!}` },
  });
  const value = (name: string): string | undefined =>
    new RegExp(`PULUMI_${name}=(.*)`).exec(stdout)?.[1]!.replace(folder, "");
  return { backend: value("BACKEND_URL"), logins: value("CREDENTIALS_PATH"), status, stderr };
}

test("the default backend is only for a person who has none", (t) => {
  const backend = "file:///sudo/.local/state/openstack-ha/backend";
  t.like(environment(t, {}), { backend });
  t.like(environment(t, { "site/Pulumi.yaml": "name: backend\n# backend: {url: x}" }), { backend });
  t.like(environment(t, { [OWN]: '{"current": ""}' }), { backend });
  for (const files of [
    { "site/Pulumi.yaml": "backend:\n  url: s3://bucket\n" },
    { [OWN]: LOGIN },
    { [OWN]: ENCRYPTED },
  ])
    t.like(environment(t, files), { backend: undefined, logins: undefined, status: 0 });
});

test("a built toolchain keeps the person's login", (t) => {
  const [own, cached] = [{ [OWN]: LOGIN }, { "cache/credentials.json": LOGIN }];
  t.like(environment(t, own, true), { backend: undefined, logins: "/home/.pulumi", stderr: "" });
  t.like(environment(t, { ...cached, [OWN]: "{}" }, true), {
    backend: undefined,
    logins: undefined,
    status: 0,
  });
  const both = environment(t, { ...own, ...cached }, true);
  t.is(both.logins, "/home/.pulumi");
  t.regex(both.stderr, /^warning: Pulumi has two logins/);
  const encrypted = environment(t, { [OWN]: ENCRYPTED }, true);
  t.is(encrypted.status, 1);
  t.regex(encrypted.stderr, /is encrypted, .* Fix: set PULUMI_BACKEND_URL/);
});
