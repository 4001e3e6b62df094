import test from "ava";
import { machineOf, type Vm } from "../../cli/import/sources/vmware/vm";

// What vSphere's simulator can't describe.

const device = (type: string, key: string, backing = ""): Vm["devices"][number] => ({
  types: [type],
  backing,
  settings: { key },
});

const bootFacts = (bootOrder: readonly string[], medium = ""): string[] =>
  machineOf({
    id: "1",
    name: "app",
    connection: "connected",
    power: "poweredOff",
    hasTools: false,
    hasSnapshots: false,
    hostname: "",
    runningGuestId: "",
    settings: {},
    extras: {},
    properties: [],
    bootOrder,
    devices: [
      device("VirtualDisk", "2000", "VirtualDiskFlatVer2BackingInfo"),
      device("VirtualCdrom", "3000", medium),
      device("VirtualVmxnet3", "4000"),
    ],
  }).facts.flatMap(({ kind }) => (kind.startsWith("boot") ? kind : []));

test("a card or a loaded drive before the disks gets a note", (t) => {
  const drive = "VirtualMachineBootOptionsBootableCdromDevice";
  t.deepEqual(bootFacts([]), []);
  t.deepEqual(bootFacts([drive, "2000", "4000"]), []);
  t.deepEqual(bootFacts([drive, "2000"], "VirtualCdromIsoBackingInfo"), ["bootFirst"]);
  t.deepEqual(bootFacts(["4000", "2000"]), ["bootFirst"]);
  t.deepEqual(bootFacts(["4000"]), ["bootOther"]);
});
