import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { RUNNER, scriptFile } from "../../components/core/document";
import { runnerScript } from "../../components/hosts/runner";
import { APT_SCRIPTS, aptOptions, aptParams } from "../../components/hosts/base/apt";
import type { Image } from "../unit/support/image";
import { step } from "../unit/support/runner";
import { openImage } from "./support/planned";

// The scripts of an update, with Debian's apt and dpkg.

const UPDATES = { patches: [], snapshot: "20261201T000000Z", sources: [] };
const ARCHIVE = fs.readFileSync(path.join(__dirname, "support/archive.sh"), "utf8");
const MODULES = "usr/lib/python3/dist-packages";

/** Both arguments are commands of archive.sh that build packages. */
async function hostWith(t: ExecutionContext, installed: string, inSnapshot: string) {
  const image = await openImage();
  t.teardown(() => {
    image.close();
  });
  image.must("sh -s", runnerScript());
  image.must(`set -e
${ARCHIVE}
serve_archive
ln -s /bin/true /usr/local/bin/systemctl
mount -t tmpfs -o size=20M tmpfs /boot
cd "$(mktemp -d)"; ${installed}; dpkg --install ./*.deb; publish /srv/live
cd "$(mktemp -d)"; ${inSnapshot}; publish /srv/${UPDATES.snapshot}`);
  return image;
}

function run(
  image: Image,
  name: string,
  more: Record<string, string | string[]>,
  ...before: string[]
): string[] {
  const script = [...APT_SCRIPTS, ...before, "updates/verify.sh", `updates/${name}`]
    .map((each) => scriptFile(each))
    .join("\n");
  const document = step({
    params: { ...aptParams(UPDATES), ...more },
    script,
    step: { timeout: 110 },
  });
  return image.must(RUNNER, JSON.stringify(document)).trimEnd().split("\n").slice(1);
}

const survey = (image: Image, ...before: string[]) =>
  run(
    image,
    "survey.sh",
    {
      patched: scriptFile("lib/patched.py"),
      patched_table: scriptFile("lib/patched.json"),
      patched_packages: ["python3-neutron", "python3-nova"],
      services: ["demo demo"],
    },
    ...before,
  );

/** Runs phases of the update that a survey has found. */
function update(image: Image, found: string[], ...phases: string[]): void {
  const packages = found.flatMap((line) => /^package (.*)/.exec(line)?.[1] ?? []);
  for (const phase of phases) run(image, "host.sh", { owed: [], packages, phase });
}

const versions = (image: Image) => image.must("dpkg-query -W -f '${Package}=${Version} '").trim();

test.serial("the first survey finds a security update, and the host installs it", async (t) => {
  const image = await hostWith(t, "deb demo 1", "deb demo 2");
  // As on a host of an earlier version.
  image.must("echo 'unset -f refresh_lists' >>/usr/local/lib/openstack-ha/packages.sh");
  const found = survey(image);
  t.deepEqual(found, ["package demo 1 2", "restart demo"]);
  update(image, found, "end", "download", "begin", "install", "end");
  t.is(versions(image), "demo=2");
});

test.serial("a survey for the list leaves alone an update that is under way", async (t) => {
  const image = await hostWith(t, "deb demo 1", "deb demo 2");
  const found = survey(image);
  update(image, found, "download", "begin");
  image.must(`set -e
${ARCHIVE}
rm -r /srv/${UPDATES.snapshot}; cd "$(mktemp -d)"; deb demo 3; publish /srv/${UPDATES.snapshot}`);
  t.is(survey(image, "updates/aside.sh")[0], "package demo 1 3");
  update(image, found, "install", "end");
  t.is(versions(image), "demo=2");
});

test.serial("a new host installs from the snapshot of the security source", async (t) => {
  const image = await hostWith(t, "deb other 1", "deb demo 2");
  image.must("cat >/etc/apt/apt.conf.d/90openstack-ha", aptOptions(UPDATES, "").join("\n"));
  // When this passes, one refresh is enough.
  t.regex(
    image.run("apt-get update; apt-get install demo").output,
    /Unable to locate package demo/,
  );
  image.must("rm -r /var/lib/apt/lists/*");
  image.must(
    RUNNER,
    JSON.stringify(step({ script: "install_packages demo", step: { timeout: 110 } })),
  );
  t.is(versions(image), "demo=2 other=1");
});

test.serial("a source without its snapshot fails the survey", async (t) => {
  const image = await hostWith(t, "deb demo 1", "deb demo 2");
  image.must(`rm -r /srv/${UPDATES.snapshot}`);
  t.throws(() => survey(image), {
    message: /expected the package lists, got: E: .*20261201T000000Z.* Fix: /,
  });
});

test.serial("a site's own mirror needs no snapshot service", async (t) => {
  const image = await hostWith(t, "deb demo 1", "deb demo 2");
  image.must(`mkdir /srv/mirror; mv /srv/${UPDATES.snapshot} /srv/mirror`);
  const sources = [
    "deb [trusted=yes] http://me:secret@127.0.0.1:8000/mirror/{snapshot} trixie-security main",
  ];
  const params = { ...aptParams({ ...UPDATES, sources }), patched_packages: [], services: [] };
  t.deepEqual(run(image, "survey.sh", params), ["package demo 1 2"]);
});

test.serial("a CVE counts only for code that the environment doesn't replace", async (t) => {
  const packages = (version: number) => `
CVE=CVE-2099-1 FILE=${MODULES}/glance-${version}.egg-info/PKG-INFO deb python3-glance ${version} 'Source: glance'
CVE=CVE-2099-1 deb glance-api ${version} 'Source: glance'
CVE=CVE-2099-2 FILE=${MODULES}/Oslo.Log-${version}.dist-info/METADATA deb python3-oslo.log ${version}
CVE=CVE-2099-3 FILE=${MODULES}/rados-${version}.egg-info deb python3-rados ${version}`;
  const image = await hostWith(t, packages(1), packages(2));
  survey(image);
  const names = ["glance-api", "python3-glance", "python3-oslo.log", "python3-rados"];
  const closed = (...locked: string[]) =>
    run(image, "closed.sh", { locked, packages: names.map((name) => `${name} 2`) });
  const expected = [
    "glance-api replaced CVE-2099-1",
    "python3-glance replaced CVE-2099-1",
    "python3-oslo.log replaced CVE-2099-2",
    "python3-rados runs CVE-2099-3",
  ];
  t.deepEqual(closed("glance", "oslo-log"), expected);
  t.deepEqual(
    closed(),
    expected.map((line) => line.replace("replaced", "runs")),
  );
});

test.serial("packages that can't be updated are named, and hold back no others", async (t) => {
  const packages = (version: number) => `
FILE=${MODULES}/nova/service.py deb python3-nova ${version} 'Source: nova'
deb nova-api ${version} 'Source: nova' 'Depends: python3-nova (= ${version})'
deb python3-neutron ${version}
deb mine ${version}`;
  const image = await hostWith(t, packages(1), packages(2));
  image.must("apt-mark hold mine");
  const found = survey(image);
  t.regex(found[0]!, /^held mine, which apt keeps back\. Fix: /);
  t.regex(found[1]!, /^held nova 2: the patch ceph_snapshots expected .* in \/usr\/lib.* Fix: /);
  update(image, found, "download", "install");
  t.is(versions(image), "mine=1 nova-api=1 python3-neutron=2 python3-nova=1");
});

async function hostWithKernels(t: ExecutionContext) {
  const newest = (number: number) =>
    `kernel ${number}; deb linux-image-amd64 ${number} 'Depends: linux-image-6.12.${number}'`;
  const image = await hostWith(
    t,
    `deb unused 1; kernel 1; kernel 2; kernel 3; ${newest(4)}`,
    newest(5),
  );
  // An operator has installed the first one.
  image.must("apt-mark auto unused linux-image-6.12.{2,3,4}");
  return image;
}

const kernels = (image: Image) => image.must("ls /boot | cut -d . -f 3 | xargs").trim();

test.serial("old kernels go, and a full /boot stops an update before it begins", async (t) => {
  const image = await hostWithKernels(t);
  const found = survey(image);
  t.deepEqual(found, [
    "package linux-image-6.12.2 2 -",
    "package linux-image-6.12.5 - 5",
    "package linux-image-amd64 4 5",
    "restart reboot",
  ]);
  image.must("fallocate --length 11M /boot/.other");
  t.throws(
    () => {
      update(image, found, "download");
    },
    { message: /expected 4 MiB free in \/boot for the new kernel, got 3\. Fix: / },
  );
  t.is(kernels(image), "1 3 4");
  image.must("rm /boot/.other");
  update(image, found, "download", "begin", "install", "end");
  t.is(kernels(image), "1 3 4 5");
  t.deepEqual(survey(image), ["package linux-image-6.12.3 3 -"]);
  t.regex(image.must("apt-mark showauto"), /linux-image-6\.12\.5/);
  t.regex(image.must("apt-mark showmanual"), /linux-image-amd64/);
});

test.serial("a kernel stays that the host has booted since the survey", async (t) => {
  const image = await hostWithKernels(t);
  const found = survey(image);
  image.must(
    "cat >/usr/local/bin/uname; chmod +x /usr/local/bin/uname",
    "#!/bin/sh\necho 6.12.2\n",
  );
  update(image, found, "download", "install");
  t.is(kernels(image), "1 2 3 4 5");
});
