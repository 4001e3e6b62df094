// Where there is no Pulumi, the official one is downloaded, once.

import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { repository, temporaryFolder } from "./support/toolchain";

/** In place of Pulumi's installer: it writes a program that can do no more than be asked for its version, and install a plugin. */
const INSTALLER = `while [ $# -gt 0 ]; do
  case $1 in --install-root) root=$2 ;; --version) version=$2 ;; esac
  shift
done
mkdir -p "$root/bin"
cat >"$root/bin/pulumi" <<EOF
#!/bin/sh
[ "\\$1" = version ] && echo v$version || exit 0
EOF
chmod +x "$root/bin/pulumi"
`;

/** A machine without Pulumi. `asked` is the file in which its curl notes each call. */
function bareMachine(t: ExecutionContext) {
  const folder = temporaryFolder("download");
  t.teardown(folder.remove);
  const [bin, asked] = [join(folder.path, "bin"), join(folder.path, "asked")];
  mkdirSync(bin);
  const programs =
    "bash cat chmod cut dirname find grep head mkdir node sed sh sha256sum sort timeout xargs";
  for (const name of programs.split(" "))
    symlinkSync(spawnSync("which", [name], { encoding: "utf8" }).stdout.trim(), join(bin, name));
  writeFileSync(join(folder.path, "install.sh"), INSTALLER);
  writeFileSync(
    join(bin, "curl"),
    `#!/bin/sh\necho "$*" >>${asked}\ncat ${folder.path}/install.sh\n`,
  );
  chmodSync(join(bin, "curl"), 0o755);
  const run = (more = {}, ...parts: string[]): SpawnSyncReturns<string> =>
    spawnSync(join(repository, "toolchain/toolchain"), ["env", ...parts], {
      encoding: "utf8",
      env: { HOME: folder.path, PATH: bin, ...more },
    });
  return { run, asked, pulumi: join(folder.path, ".cache/openstack-ha/toolchain/pulumi-") };
}

test("Pulumi is downloaded where it is missing, and then used", (t) => {
  const { run, asked, pulumi } = bareMachine(t);
  const first = run();
  t.true(first.stdout.includes(`export PATH=${pulumi}`), first.stderr);
  t.regex(first.stderr, /downloading Pulumi [\d.]+\n/);
  t.is(run().stdout, first.stdout);
  t.regex(readFileSync(asked, "utf8"), /^.*https:\/\/get\.pulumi\.com\/install\.sh\n$/);
});

test("a later engine can be asked for, and no other", (t) => {
  const { run, pulumi } = bareMachine(t);
  const later = run({ OPENSTACK_HA_ENGINE: "3.999.0" });
  t.true(later.stdout.includes(`export PATH=${pulumi}3.999.0/bin`), later.stderr);
  for (const version of ["3.99.0", "latest"]) {
    const { status, stderr } = run({ OPENSTACK_HA_ENGINE: version });
    t.is(status, 1);
    t.regex(stderr, /OPENSTACK_HA_ENGINE: expected a version from .* Fix: /);
  }
});

test("libvirt's plugin is downloaded for that backend alone", (t) => {
  const { run } = bareMachine(t);
  t.notRegex(run().stderr, /libvirt/);
  t.regex(run({}, "libvirt").stderr, /downloading plugin libvirt 0\.5\.4\n/);
});
