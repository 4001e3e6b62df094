import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { describe } from "../../cli/import/sources";
import { emptyDisk, type Planned, planned, said } from "./support/planned";
import { scratch } from "./support/world";

// The files of Proxmox's /etc/pve/qemu-server: nothing in them is dropped without a word.

const PLAIN = {
  boot: "order=scsi0;net0",
  ipconfig0: "ip=192.0.2.5/24",
  name: "app",
  net0: "virtio=BC:24:11:00:00:01,bridge=vmbr0",
  ostype: "l26",
  scsi0: "fast:vm-100-disk-0,size=8M",
  scsihw: "virtio-scsi-single",
};
type Changes = Readonly<Record<string, string | undefined>>;

const textOf = (changes: Changes, end = ""): string =>
  Object.entries<string | undefined>({ ...PLAIN, ...changes })
    .flatMap(([key, value]) => (value === undefined ? [] : `${key}: ${value}\n`))
    .join("") + end;

async function plan(t: ExecutionContext, changes: Changes, end = ""): Promise<Planned> {
  const at = scratch(t);
  for (const i of [0, 1, 2]) emptyDisk(at(`fast/vm-100-disk-${i}.raw`), 8);
  return (await planned(at(""), { "100.conf": textOf(changes, end) }))[0]!;
}

test("what makes no difference gets no note", async (t) => {
  const server = await plan(
    t,
    {
      agent: "1,fstrim_cloned_disks=1",
      balloon: "0",
      cpu: "x86-64-v2-AES",
      ide2: "none,media=cdrom",
      meta: "creation-qemu=9.0.2,ctime=1",
      scsi0: "file=fast:vm-100-disk-0,cache=writeback,discard=on,iothread=1,size=8M,ssd=1",
      serial0: "socket",
      smbios1: "uuid=0b6f3c1e-6d0a-4a53-9d5e-1f1c1f6a7a01",
      tags: "shop;web",
      usb0: "host=spice,usb3=1",
      vga: "qxl,memory=32",
    },
    "#Gr%C3%B6%C3%9Fe%3A small\n#and old\n[special:cloudinit]\nname: x\n",
  );
  t.is(said(server), "");
  t.like(server, {
    hostname: "app",
    system: "linux",
    proxmoxVm: 100,
    description: "Größe: small and old",
    tags: ["shop", "web"],
    disks: [{ sourceBytes: 8 << 20, bus: "scsi" }],
  });
});

const disk = (options: string): Changes => ({ scsi0: `${PLAIN.scsi0},${options}` });
const card = (options: string): Changes => ({ net0: `${PLAIN.net0},${options}` });

for (const [changes, expected, end] of [
  [{ lock: "suspended" }, /^blocked: it is suspended/],
  [{ vmstate: "fast:vm-100-state-suspend" }, /^blocked: it is suspended/],
  [{ scsi1: "/dev/disk/by-id/ata-X,backup=0" }, /^blocked: .*disk of its host \(scsi1: .*ata-X\)/],
  [{ SATA1: "/dev/sdb" }, /^blocked: .*disk of its host \(sata1/],
  [{ serial0: "/dev/ttyS0" }, /^blocked: .*device of its host \(serial0/],
  [{ usb1: "mapping=spice-rack" }, /^blocked: .*device of its host \(usb1/],
  [{ arch: "aarch64" }, /^blocked: it is not an x86/],
  [{ "amd-sev": "snp" }, /^blocked: its memory is encrypted/],
  [{ args: "-drive file=/x,password=hunter2" }, /^blocked: .*\(args -drive\)[^2]*$/],
  [{ scsi0: "fast:vm-100-disk-0,size=16M" }, /^blocked: .*expected 16777216 bytes for scsi0/],
  [{ unused0: "fast:vm-100-disk-7" }, /^note: .*stays behind \(unused0: fast:vm-100-disk-7\)/],
  [{ ide2: "local:iso/tools.iso,media=cdrom" }, /^note: the media .*tools\.iso/],
  [{ boot: "order=net0" }, /^note: it boots from none of its disks/],
  [{ boot: "order=net0;scsi0" }, /^note: it tries the network or a medium before its disks/],
  [{ boot: "nc" }, /^note: it tries the network .*\(boot: nc\)/],
  [{ boot: "order=ide0;scsi0", ide0: "local:iso/a.iso,media=cdrom" }, /^note: it tries the net/],
  [{ ipconfig0: "ip=192.0.2.256/24" }, /^note: .*isn't valid \(net0: 192\.0\.2\.256\)/],
  [{ net0: "virtio=33:00:00:00:00:01,bridge=a" }, /^blocked: a card has a multicast MAC/],
  [card("tag=1,tag=2"), /^note: its description has net0 tag more than once/],
  [{ cipassword: "hunter2" }, /^note: cloud-init .*\(cipassword\)[^2]*$/],
  [{ localtime: "1" }, /^note: its hardware clock has local time/],
  [{ hookscript: "local:snippets/a.sh" }, /^note: .*\(hookscript\)/],
  [{ "flux-capacitor": "1" }, /^note: the import doesn't know flux-capacitor/],
  [{ bios: "coreboot" }, /^note: the import doesn't know bios: coreboot/],
  [disk("serial=A1"), /^note: its serial numbers .*\(scsi0 serial\)/],
  [disk("snapshot=1"), /^note: a disk discards/],
  [disk("mbps_rd=5"), /^note: its limits .*\(scsi0 mbps_rd\)/],
  [disk("warp=9"), /^note: the import doesn't know scsi0 warp/],
  [card("link_down=1"), /^note: a card was unplugged \(net0\)/],
  [card("firewall=1"), /^note: the firewall rules of net0/],
  [card("warp=9"), /^note: the import doesn't know net0 warp/],
  [{}, /^note: its pending changes don't move \(scsi1\)/, "[PENDING]\nscsi1: fast:vm-100-disk-1\n"],
  [{}, /^note: its snapshots stay behind \(before\)[^\n]*$/, "[before]\nvmstate: fast:state\n"],
  [{}, /^note: the import doesn't know the section \[special:new\]/, "[special:new]\n"],
  [{}, /^note: its description has ostype more than once/, "ostype: l24\n"],
] satisfies [Changes, RegExp, string?][] as [Changes, RegExp, string?][])
  test.serial(`plan reports ${JSON.stringify(changes)} ${JSON.stringify(end ?? "")}`, async (t) => {
    t.regex(said(await plan(t, changes, end)), expected);
  });

test("disks are in boot order, and cards in the order of their numbers", async (t) => {
  const server = await plan(t, {
    boot: "order=ide2;virtio3;sata0",
    net10: "e1000=BC:24:11:00:00:03,bridge=c",
    net2: "model=virtio,macaddr=BC:24:11:00:00:02,bridge=b,link_down=1",
    sata0: "fast:vm-100-disk-1",
    virtio3: "fast:vm-100-disk-2",
  });
  t.deepEqual(
    server.disks.map(({ bus }) => bus),
    ["virtio", "sata", "scsi"],
  );
  t.deepEqual(
    server.ports.map(({ enabled, network }) => `${network} ${enabled}`),
    ["vmbr0 true", "b false", "c true"],
  );
});

test("Secure Boot needs UEFI and its keys", async (t) => {
  const efidisk0 = "fast:vm-100-disk-9,efitype=4m,pre-enrolled-keys=1";
  t.true((await plan(t, { bios: "ovmf", efidisk0 })).secureBoot);
  t.false((await plan(t, { efidisk0 })).secureBoot);
  t.false((await plan(t, { bios: "ovmf", efidisk0: efidisk0.replace("4m", "2m") })).secureBoot);
  t.false((await plan(t, { bios: "ovmf", efidisk0: "fast:vm-100-disk-9" })).secureBoot);
});

test("a system other than Linux and Windows keeps its hardware", async (t) => {
  const other = {
    ostype: undefined,
    scsihw: undefined,
    ide0: "fast:vm-100-disk-1",
    net0: "rtl8139=BC:24:11:00:00:01,bridge=a",
    net1: "virtio=BC:24:11:00:00:02,bridge=b",
  };
  const server = await plan(t, other);
  t.like(server, { system: "other", convert: false, adjust: false });
  t.like(server.disks, [{ bus: "scsi" }, { bus: "ide" }]);
  t.deepEqual(server.disks[0]!.properties, {
    hw_disk_bus: "scsi",
    hw_scsi_model: "lsilogic",
    hw_vif_model: "rtl8139",
    hw_machine_type: "pc",
  });
  t.regex(said(server), /same hardware \(net1 gets rtl8139 for virtio\)/);
  t.regex(
    said(await plan(t, { ...other, bios: "ovmf" })),
    /\(scsi0 gets sata for lsilogic, ide0 gets sata for ide, .*the board gets q35 for pc\)/,
  );
});

test("disks with one name on two storages are never taken for each other", async (t) => {
  const at = scratch(t);
  const first = async (changes: Changes): Promise<Planned> =>
    (await planned(at(""), { "100.conf": textOf(changes) }))[0]!;
  const both = { scsi1: "bulk:100/vm-100-disk-0.raw,size=8M" };
  emptyDisk(at("vm-100-disk-0.raw"), 8);
  t.regex(said(await first(both)), /^blocked: two disks come from one file \(scsi0 and scsi1 in/);
  await t.throwsAsync(first({ unused0: "bulk:vm-100-disk-0" }), {
    message: /got only a file that may be bulk:vm-100-disk-0\. Fix: copy it to .*fast\/vm-100/,
  });
  emptyDisk(at("fast/vm-100-disk-0.raw"), 8);
  emptyDisk(at("bulk/vm-100-disk-0.raw"), 8);
  t.like(await first(both), {
    blockers: [],
    disks: ["fast", "bulk"].map((each) => ({ from: { file: at(`${each}/vm-100-disk-0.raw`) } })),
  });

  fs.linkSync(at("fast/vm-100-disk-0.raw"), at("fast/vm-101-disk-0.raw"));
  const [, second] = await planned(at(""), {
    "100.conf": textOf({}),
    "101.conf": textOf({ name: "twin", scsi0: "fast:vm-101-disk-0" }),
  });
  t.regex(said(second!), /^blocked: two disks come from one file \(scsi0 of app and scsi0/);
});

test("an empty drive or a card after the disks doesn't change how it boots", async (t) => {
  for (const boot of ["order=ide2;ide3;scsi0;net0", "dcn"]) {
    const drives = { ide2: "none,media=cdrom", ide3: "fast:vm-100-cloudinit,media=cdrom" };
    t.notRegex(
      said(await plan(t, { boot, ipconfig0: "ip=dhcp,ip6=auto", ...drives })),
      /boot|valid/,
    );
  }
});

test("Windows with a cloud-init drive has to lose Cloudbase-Init first", async (t) => {
  const ide3 = "fast:vm-100-cloudinit,media=cdrom";
  t.regex(said(await plan(t, { ide3, ostype: "win11" })), /Cloudbase-Init would reset/);
  for (const keys of [{ ide3, ostype: "l26" }, { ostype: "win11" }])
    t.notRegex(said(await plan(t, keys)), /Cloudbase-Init/);
});

test("--network names the networks that it joins", async (t) => {
  const at = scratch(t);
  emptyDisk(at("fast/vm-100-disk-0.raw"), 8);
  fs.writeFileSync(at("100.conf"), textOf({ net1: "virtio=BC:24:11:00:00:02,bridge=dmz" }));
  const { notes } = await describe([at("100.conf")], { network: "lan" });
  t.regex(notes!.join("\n"), /--network puts its cards on vmbr0, dmz into one network/);
});
