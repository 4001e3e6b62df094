import { spawnSync } from "node:child_process";
import test from "ava";
import { scriptFile } from "../../components/core/document";
import { Image } from "../unit/support/image";
import { finish } from "../unit/support/runner";
import { until } from "./support/member";
import { startDaemon } from "./support/planned";

// The exporter without privileges, beside the real libvirt and polkit. Its servers have no system.

const ID = "0b9e4c5e-51a7-4b0c-9a55-3d2f6c1e7a01";
const UNPRIVILEGED = "setpriv --reuid nobody --regid nogroup --clear-groups";
/** libvirt waits until an ended QEMU is gone, and the image's first process collects no orphans. 36 is PR_SET_CHILD_SUBREAPER. */
const REAPER = `python3 -c 'import ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)
daemon = subprocess.Popen(sys.argv[1:])
while os.wait(): pass'`;
const NOVA = `<metadata><nova:instance xmlns:nova="http://openstack.org/xmlns/libvirt/nova/1.1">
<nova:name>&lt;b&gt;"wéb"}\\&#10;🙂</nova:name><nova:owner><nova:project uuid="1">shop</nova:project></nova:owner>
</nova:instance></metadata>`;
const LABELS = String.raw`server="${ID}",name="<b>\"wéb\"}\\\n🙂",project="shop"`;

const domain = (name: string, more = "", devices = ""): string =>
  `<domain type="qemu"><name>${name}</name>${more}<memory unit="MiB">32</memory><vcpu>2</vcpu>
<os><type arch="x86_64">hvm</type></os><devices>${devices}</devices></domain>`;

let image: Image;
test.after.always(() => {
  image.close();
});

const scrape = (): string => image.must("curl -sS --max-time 25 127.0.0.1:9177/metrics");

/** libvirt first probes QEMU, which can take minutes on a busy machine. */
async function create(xml: string): Promise<void> {
  const said = await finish(
    image.start("cat >/tmp/domain; virsh create --paused /tmp/domain", xml),
  );
  if (said.status !== 0) throw new Error(said.stdout);
}

test.before(async () => {
  image = await Image.open("controller-compute-network-storage");
  image.must("cat >/tmp/exporter.py", scriptFile("server-exporter/exporter.py"));
  startDaemon(image, "exporter", `${UNPRIVILEGED} python3 /tmp/exporter.py 127.0.0.1 9177`);
  await until("the exporter", () => image.run("curl -f 127.0.0.1:9177").status === 0);
});

test.serial("a scrape fails without libvirt", (t) => {
  t.regex(image.run("curl -fsS 127.0.0.1:9177/metrics").output, /error: 503/);
});

test.serial("a server has its metrics, whatever its name is", async (t) => {
  image.must(
    `set -e; cat >/etc/libvirt/qemu.conf; mkdir /run/dbus; dbus-daemon --system
mount -t sysfs -o ro sysfs /sys; truncate -s 1M /tmp/disk; chmod 666 /tmp/disk`,
    'cgroup_controllers = []\nnamespaces = []\nremember_owner = 0\nsecurity_driver = "none"\nstdio_handler = "file"\n',
  );
  startDaemon(image, "polkit", "/usr/lib/polkit-1/polkitd");
  startDaemon(image, "libvirt", `${REAPER} libvirtd`);
  await until("libvirt", () => image.run("curl -f 127.0.0.1:9177/metrics").status === 0);
  await create(domain("not-of-nova"));
  t.is(scrape(), "");
  const devices = `<disk type="file"><source file="/tmp/disk"/><target dev="vda"/></disk>
<interface type="ethernet"><target dev="tap1"/><model type="virtio"/></interface>`;
  await create(domain("web", `<uuid>${ID}</uuid>${NOVA}`, devices));

  const text = scrape();
  const value = (metric: string, more = ""): number =>
    Number(text.split(`openstack_ha_server_${metric}{${LABELS}${more}} `)[1]?.split("\n")[0]);
  t.is(value("vcpus"), 2, text);
  t.is(value("memory_bytes"), 32 * 2 ** 20);
  t.true(value("memory_resident_bytes") > 2 ** 20);
  for (const metric of ["cpu", "stolen"]) t.true(value(`${metric}_seconds_total`) >= 0, text);
  for (const metric of ["read_bytes", "reads", "writes", "written_bytes"])
    t.true(value(`disk_${metric}_total`, ',device="vda"') >= 0, text);
  for (const metric of ["received", "sent"])
    t.true(value(`network_${metric}_bytes_total`, ',device="tap1"') >= 0, text);
  t.notRegex(text, /memory_used/);
  const { stderr } = spawnSync("promtool", ["check", "metrics"], { encoding: "utf8", input: text });
  t.is(stderr.replace(/^\w+ no help text\n/gm, ""), "");
});

test.serial("its account can't change a server", (t) => {
  t.regex(image.run(`${UNPRIVILEGED} virsh -c qemu:///system resume web`).output, /authentication/);
});
