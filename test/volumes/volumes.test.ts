import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { parse } from "yaml";
import { RUNNER } from "../../components/core/document";
import { PACKAGE } from "../../components/util/paths";
import { programPath } from "../../components/release/environment";
import { hostImage } from "../daemons/support/planned";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import type { Image } from "../unit/support/image";
import { planOf } from "../unit/support/plan";
import { documentsOn } from "../unit/support/rendered";
import { boot, type InMachine, installWithKernel } from "./support/machine";

// The examples for LVM and NFS, on one emulated host with the planned files. Cinder's and Nova's drivers, libvirt and QEMU run, and no API.

const guide = fs.readFileSync(path.join(PACKAGE, "docs/storage.md"), "utf8");
const [, NFS_EXAMPLE, EXPORT] = /### Add NFS\s+```yaml([^`]+)```[^`]+`(rw,\S+)`/.exec(guide)!;
const [NFS] = (parse(NFS_EXAMPLE!) as Record<string, Options[]>)["openstack-ha:volumeBackends"]!;
const [LVM] = readStackFile("examples/two-servers.yaml").volumeBackends as Options[];
/** It stands for an array with two controllers. */
const ARRAY = {
  ...LVM,
  name: "array",
  multipath: true,
  options: { ...(LVM!.options as Options), target_secondary_ip_addresses: "10.20.2.12" },
};

const optionsWith = (...more: Options[]): Options => ({
  ...readStackFile("Pulumi.laptop.yaml"),
  release: "2026.1",
  timeFactor: 10,
  volumeBackends: [LVM, NFS, ...more],
  services: ["cinder-backup"],
  volumeBackups: { nfs: { share: "10.20.2.50:/volumes" } },
});

type Steps = ReturnType<typeof documentsOn>;
const stepOf = (steps: Steps, name: string): Steps[number] =>
  steps.find(({ step }) => `${step.service}.${step.stage}` === name)!;

const WITHOUT_CLUSTER = `[DEFAULT]
transport_url = fake:/
[coordination]
backend_url = file:///run/test
[database]
connection = sqlite:////var/lib/cinder/test.sqlite`;

let image: Image | undefined;
let run: InMachine;
let examples: Steps;
let withArray: Steps;

const program = (name: string): string => programPath(parsedCloud(optionsWith(), "dev"), name);
const filesOf = (steps: Steps, service: string): string =>
  JSON.stringify({ ...stepOf(steps, `${service}.configure`), script: undefined });

test.before(async () => {
  const plan = await planOf(optionsWith());
  examples = documentsOn(plan, "one");
  withArray = documentsOn(await planOf(optionsWith(ARRAY)), "one");
  image = await hostImage(plan, "one");
  const { packages } = stepOf(withArray, "cinder-backends.install").params!;
  installWithKernel(image, ["auditd", "nfs-kernel-server", ...(packages as string[])]);
  image.must(RUNNER, JSON.stringify(stepOf(examples, "release.configure")));
  for (const service of ["base", "cinder", "cinder-backup", "nova-compute"])
    image.must(RUNNER, filesOf(examples, service));
  image.must("cat >/etc/cinder/test.conf", WITHOUT_CLUSTER);
  image.must(
    `runuser -u cinder -- ${program("cinder-manage")} --config-file /etc/cinder/test.conf db sync`,
  );
  run = await boot(image);
  await run(`for id in 11 12 50; do ip address add 10.20.2.$id/32 dev lo; done
    mkdir -m 777 /run/test
    vgcreate cinder-volumes /dev/vda
    mkfs.ext4 -q /dev/vdb; mount --mkdir /dev/vdb /volumes
    echo '/volumes 10.20.2.0/24(${EXPORT!})' >/etc/exports
    systemctl start nfs-server libvirtd`);
});

test.after.always(() => image?.close());

async function connect(steps: Steps, ...backends: string[]): Promise<void> {
  await run(RUNNER, JSON.stringify(stepOf(steps, "cinder-backends.configure")));
  // As on a compute host, because there is no Pacemaker.
  const start = stepOf(steps, "cinder-backends.start");
  await run(RUNNER, JSON.stringify({ ...start, params: { ...start.params, backends: [] } }));
  for (const account of ["cinder", "nova"])
    await run(
      `cd /; runuser -u ${account} -- ${program("python3")} - ${backends.join(" ")}`,
      fs.readFileSync(path.join(__dirname, `support/in_${account}.py`), "utf8"),
    );
  for (const name of backends)
    await run(
      `echo "<domain type='qemu'><name>${name}</name><memory>16384</memory><os><type>hvm</type></os>
      <devices>$(cat /run/test/${name}.xml)</devices></domain>" | virsh create --paused /dev/stdin`,
    );
}

/** The server's QEMU writes a block of the letter k. */
const write = (name: string): Promise<string> =>
  run(`id=$(jq -r .serial /run/test/${name}.json)
    for command in 'write -P 107 0 4k' flush; do
      virsh qemu-monitor-command --hmp ${name} "qemu-io -d /machine/peripheral/ua-$id/virtio-backend \\"$command\\""
    done`);

const read = (name: string, folder: string, account = "root"): Promise<string> =>
  run(
    `runuser -u ${account} -- dd if=${folder}/volume-$(jq -r .serial /run/test/${name}.json) iflag=direct bs=4k count=1 status=none`,
  );

const sourceOf = (name: string): Promise<string> =>
  run(`virsh domblklist ${name} | awk '$1 == "vda" { print $2 }'`);

const BLOCK = "k".repeat(4096);

test.serial(
  "a server writes to a volume of each example, and Cinder can still read it",
  async (t) => {
    await connect(examples, "lvm", "nfs");
    for (const name of ["lvm", "nfs"]) await write(name);
    t.is(await read("lvm", "/dev/cinder-volumes"), BLOCK);
    t.is(await read("nfs", "/volumes", "cinder"), BLOCK);
  },
);

test.serial("a backup goes to NFS, and comes back", async (t) => {
  const restored = await run(
    `cd /; runuser -u cinder -- ${program("python3")} -`,
    fs.readFileSync(path.join(__dirname, "support/in_backup.py"), "utf8"),
  );
  t.regex(restored, /^restored: kept$/m);
  t.regex(await run("find /volumes -name '*_metadata'"), /^\/volumes\//);
});

test.serial("Cinder can take the lock that Nova has created", async (t) => {
  t.regex(
    await run(
      "for file in /run/os-brick/*; do runuser -u cinder -- tee -a $file </dev/null; stat -c %U $file; done",
    ),
    /^nova$/m,
  );
});

test.serial("the host doesn't see a tenant's volume group", async (t) => {
  const unfiltered = `--config 'devices { global_filter = ["a|.*|"] }'`;
  await run(`vgcreate ${unfiltered} tenant ${await sourceOf("lvm")}; udevadm settle`);
  t.regex(await run(`vgs ${unfiltered}`), /tenant/);
  t.is(await run("vgs --noheadings --options vg_name"), "cinder-volumes");
});

test.serial("with multipath, a server writes after one path is lost", async (t) => {
  await run(RUNNER, filesOf(withArray, "nova-compute"));
  await connect(withArray, "array");
  const paths = (
    await run(`ls /sys/block/$(basename $(realpath ${await sourceOf("array")}))/slaves`)
  ).split("\n");
  t.is(paths.length, 2);
  await run(`echo offline >/sys/block/${paths[0]!}/device/state`);
  await write("array");
  t.is(await read("array", "/dev/cinder-volumes"), BLOCK);
});

// A lab's containers can't reach the kernel's audit system.
test.serial("the example of docs/extend.md records a change of the accounts", async (t) => {
  const options = {
    ...readStackFile("Pulumi.libvirt.yaml"),
    extensions: ["examples/extension/audit.ts"],
    timeFactor: 10,
  };
  const plan = await planOf(options);
  await run(RUNNER, JSON.stringify(stepOf(documentsOn(plan, "ctl1"), "audit.start")));
  await run("useradd intruder");
  t.regex(await run("sleep 5; ausearch --input-logs --key site"), /comm="useradd"/);
});
