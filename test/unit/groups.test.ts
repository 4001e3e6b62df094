import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { type Cloud, resolveSource } from "../../components/config";
import { respell } from "../../components/config/spelling";
import { hostLife } from "../../components/guards/host-life";
import { parseFacts } from "../../components/guards/precheck/facts";
import { hardwareScript, judgeHardware } from "../../components/guards/precheck/hardware";
import { BUILT_IN } from "../../components/services";
import { type Options, parsedCloud, project, set } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { temporaryFolder } from "./support/runner";

// Compute groups and availability zones: their rules, and the precheck. The snapshots of five-controllers have their files.

/** cmp1 is in the group `fast`. */
function optionsWith(group: object, changes: Options = {}): Options {
  const options = structuredClone({
    ...development.options,
    computeGroups: [{ name: "fast", ...group }],
  });
  for (const [option, value] of Object.entries({ "hosts[3].groups": ["fast"], ...changes }))
    set(options, option, value);
  return respell(BUILT_IN, options).options;
}

const cloudWith = (group: object, changes?: Options): Cloud =>
  parsedCloud(optionsWith(group, changes), "dev");

const GPU = { alias: "gpu", id: "10de:20b5" };

// prettier-ignore
const MISTAKES: [group: object, changes: Options, message: string][] = [
  [{}, { "hosts[3].groups": ["fsat"] }, "hosts[3].groups: there is no compute group fsat"],
  [{}, { "hosts[0].groups": ["fast"] }, "ctl1 does not have the role compute"],
  [{}, { "hosts[3].availabilityZone": "east", "hosts[4].availabilityZone": "East" }, "only in capitals. Fix: write east"],
  [{}, { "content.flavors": [{ name: "a", vcpus: 1, ramMiB: 64, diskGiB: 1, group: "slow" }] }, "there is no compute group slow"],
  [{ name: "zone-east" }, {}, "is not a valid group name"],
  [{ dedicatedCpus: "4-7", sharedCpus: "0-4" }, {}, "processor 4 is in dedicatedCpus too"],
  [{ dedicatedCpus: "7-4" }, {}, "7-4 is empty"],
  [{ hugePages: { sizeMiB: 4, count: 1 } }, {}, "use 2 or 1024"],
  [{ properties: { availability_zone: "east" } }, {}, "set availabilityZone for each host"],
  [{ properties: { "a=b": 1 } }, {}, "Nova refuses the name"],
  [{ pciDevices: [GPU, { ...GPU, type: "pf" }] }, {}, "gpu already stands for a device of the type pci"],
  [{ cpuModel: "EPYC" }, { "computeGroups[1]": { name: "old", cpuModel: "Nehalem" }, "hosts[3].groups": "fast, old" }, "both set cpuModel"],
];

for (const [group, changes, expected] of MISTAKES) {
  test(`one error: ${expected}`, (t) => {
    const { message } = t.throws(() => cloudWith(group, changes));
    t.true(message.includes(expected), message);
    t.is(message.split("Fix:").length, 2, message);
  });
}

test("ordinary spellings give the same cloud", (t) => {
  const typed = {
    name: "Fast",
    dedicatedCpus: "4 - 7, 9",
    sharedCpus: 3,
    hugePages: { sizeMiB: "1G", count: "8" },
    pciDevices: [{ alias: "gpu", id: "0x10DE:0x20B5", type: "PF", addresses: "3B:00.0" }],
  };
  const clean = {
    dedicatedCpus: "4-7,9",
    sharedCpus: "3",
    hugePages: { count: 8 },
    pciDevices: [{ ...GPU, type: "pf", addresses: ["0000:3b:00.0"] }],
  };
  t.deepEqual(
    cloudWith(typed, { "hosts[3].groups": "FAST", "hosts[3].availabilityZone": "nova" }),
    cloudWith(clean),
  );
});

test("huge pages on hosts that get any server are a warning", (t) => {
  const warnings = (exclusive: boolean): string =>
    resolveSource(
      {
        catalogue: BUILT_IN,
        raw: optionsWith({ exclusive, hugePages: { count: 8 } }),
        mistakes: [],
      },
      { project, stack: "dev" },
    ).warnings.join();
  t.regex(warnings(false), /can run out of memory/);
  t.is(warnings(true), "");
});

test("the preview names a host that changes its zone", (t) => {
  const { lines } = hostLife(
    cloudWith({}).hosts,
    cloudWith({}, { "hosts[3].availabilityZone": "east" }),
  );
  t.regex(lines.join(), /^cmp1 moves to the availability zone east: it has to be drained/);
});

test("the precheck reads sysfs, and names what a group lacks", (t) => {
  const sysfs = temporaryFolder(t);
  const files = {
    "devices/system/cpu/online": "0-7",
    "0000:3b:00.0/vendor": "0x10de",
    "0000:3b:00.0/device": "0x20b5",
    "0000:3b:00.0/sriov_totalvfs": "16",
    "0000:3b:00.0/iommu_group/devices/0000:3a:00.0/class": "0x060400",
    "0000:af:00.0/vendor": "0x10de",
    "0000:af:00.0/device": "0x2204",
    "0000:af:00.0/iommu_group/devices/0000:af:00.1/class": "0x040300",
    "0000:d9:00.0/vendor": "0x144d",
    "0000:d9:00.0/device": "0xa808",
    "0000:d9:00.0/iommu_group/type": "DMA",
    "0000:d9:00.0/nvme/nvme7c7n1/size": "0",
    "drivers/pcieport/bind": "",
    "drivers/snd_hda_intel/bind": "",
    "0000:5e:00.0/vendor": "0x8086",
    "0000:5e:00.0/device": "0x1521",
    "0000:5e:00.0/net/eno1/flags": "0x1003",
  };
  for (const [name, content] of Object.entries(files)) {
    const file = path.join(sysfs, name.startsWith("0000") ? "bus/pci/devices" : "", name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, `${content}\n`);
  }
  fs.mkdirSync(path.join(sysfs, "class"));
  fs.symlinkSync("../bus/pci/devices/0000:5e:00.0/net", path.join(sysfs, "class/net"));
  const devices = path.join(sysfs, "bus/pci/devices");
  fs.symlinkSync(`${devices}/0000:d9:00.0/nvme`, path.join(sysfs, "block"));
  for (const [device, driver] of [
    ["0000:3b:00.0/iommu_group/devices/0000:3a:00.0", "pcieport"],
    ["0000:af:00.0/iommu_group/devices/0000:af:00.1", "snd_hda_intel"],
  ] as const)
    fs.symlinkSync(`${sysfs}/drivers/${driver}`, `${devices}/${device}/driver`);

  const found = (group: object, changes?: Options, disks = ""): string[] => {
    const cloud = cloudWith(group, changes);
    const host = cloud.hosts[3]!;
    const script = `set -u; section() { echo "@@ $1"; }; systemctl() { :; }; wipefs() { :; }; DISKS=(${disks})
      timeout() { echo "<model usable='yes' vendor='Intel'>Nehalem</model>"; echo "<model usable='no'>EPYC</model>"; }
      ${hardwareScript(cloud, host)}section end`;
    const printed = execFileSync("bash", ["-c", script], { env: { ...process.env, SYSFS: sysfs } });
    const all: string[] = [];
    judgeHardware(
      cloud,
      host,
      { ...parseFacts(String(printed), 0), memoryMiB: 65536 },
      () => (text) => all.push(text),
    );
    return all;
  };
  t.deepEqual(
    found({ cpuModel: "nehalem", dedicatedCpus: "4-7", pciDevices: [{ ...GPU, type: "pf" }] }),
    [],
  );
  t.deepEqual(found({ cpuModel: "EPYC", dedicatedCpus: "4-8", pciDevices: [GPU] }), [
    "it has no processor 8",
    "it can't run servers with the model EPYC",
    "0000:3b:00.0 has the type pf",
  ]);
  t.deepEqual(found({ pciDevices: [{ ...GPU, addresses: ["d8:00.0"] }] }), [
    "it has no device 10de:20b5 at 0000:d8:00.0",
  ]);
  t.regex(
    found({ pciDevices: [{ alias: "nic", id: "8086:1521" }] }).join(),
    /^no IOMMU .*,0000:5e:00.0 is its eno1/,
  );
  t.deepEqual(found({ pciDevices: [{ alias: "rtx", id: "10de:2204" }] }), [
    "0000:af:00.0 shares its IOMMU group with 0000:af:00.1 (driver snd_hda_intel), so no server would start with it",
  ]);
  const nvme = { pciDevices: [{ alias: "nvme", id: "144d:a808" }] };
  t.deepEqual(found(nvme, {}, "/dev/nvme6n1"), []);
  t.regex(found(nvme, {}, "/dev/nvme7n1").join(), /^0000:d9:00.0 is its nvme7n1/);
  t.regex(
    found({ hugePages: { count: 59 } }).join(),
    /^expected 59 huge pages of 1024 MiB, got \d+ of/,
  );
  t.regex(found({ hugePages: { count: 64 } }).join(), /too little memory/);
  const storage = { "hosts[3].roles": ["compute", "storage"], "ceph.osdMemoryMiB": 8192 };
  t.regex(found({ hugePages: { count: 59 } }, storage).join(), /too little memory/);
});
