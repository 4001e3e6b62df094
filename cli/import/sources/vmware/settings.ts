import { type Fact, isOn, OFF, vocabulary } from "../rules/facts";
import { type Drive, type Machine, ranked } from "../rules/model";

/** VMware's settings. An OVF's vmw:Config names them by their paths in vSphere's API, so one list serves both. */

export type Settings = Readonly<Record<string, string | undefined>>;

/** VirtualMachineConfigInfo, with the fields of its `hardware`. */
const config = vocabulary({
  carried: `
    annotation bootOptions.(bootOrder|efiSecureBootEnabled) firmware=(bios|efi) guestId instanceUuid memoryMB motherboardLayout name
    numCPU uefi.secureBoot.enabled`,
  harmless: `
    (alternateGuestName|autoCoresPerSocket|changeTrackingEnabled|changeVersion|createDate|datastoreUrl|guestAutoLockEnabled)
    (guestFullName|locationId|maxMksConnections|messageBusTunnelEnabled|migrateEncryption|modified|numCoresPerSocket|swapPlacement)
    (simultaneousThreads|uuid|vAssertsEnabled|version|virtualICH7MPresent|vmxConfigChecksum|vmxStatsCollectionEnabled)
    (swap|vm)StorageObjectId (cpu|memory)Hot(Add|Remove)Enabled fixedPassthruHotPlugEnabled ftEncryptionMode hotPlugMemory\\w+
    pmemFailoverEnabled vmOpNotification\\w+ vFlashCacheReservation npiv(TemporaryDisabled|OnNonRdmDisks|Desired\\w+|WorldWideNameType)
    (bootOptions|consolePreferences|contentLibItemInfo|defaultPowerOps|deviceGroups|deviceSwap|files|forkConfigInfo)\\..*
    (guestIntegrityInfo|guestMonitoringModeInfo|initialOverhead|numaInfo|pmem|powerOpInfo|scheduledHardwareUpgradeInfo|tools)\\..*
    vmxRuntimeConfig\\..* extensionCompatibilityConstraint\\b.* flags\\.(?!vbsEnabled|vvtdEnabled).* sgxInfo\\.(?!epcSize).*
    (cpu|memory)Allocation\\.(expandableReservation|limit=-1|overheadLimit|reservation=0|shares\\.(level=normal|shares))
    latencySensitivity\\.(level=normal|sensitivity)
    (flags\\.\\w+|memoryReservationLockedToMax|(metroFt|nestedHV|sev|sevSnp|tdx|vPMC)Enabled|networkShaper\\.enabled)=${OFF}
    (rebootPowerOff|sgxInfo.epcSize|template|virtualSMCPresent)=${OFF}`,
  encrypted: "keyId\\b.*",
  hostDevice: "npiv(Node|Port)WorldWideName",
  limits: "(cpu|memory)Allocation\\..* memoryReservationLockedToMax networkShaper\\..*",
  nested: "flags.vbsEnabled nestedHVEnabled",
  policy: "(ftInfo|managedBy|repConfig)\\..* metroFt\\w+ rebootPowerOff",
  protectedMemory: "(sev|sevSnp|tdx)Enabled",
  template: "template",
  tuning: `
    (cpu|memory)Affinity\\..* cpuFeatureMask flags.vvtdEnabled latencySensitivity\\..* sgxInfo.epcSize vcpuConfig virtualSMCPresent
    vPMCEnabled`,
});

/** The lines of a .vmx file that the API has no field for. */
const extra = vocabulary({
  carried: "bios.hddOrder firmware=(bios|efi) uefi.secureBoot.enabled",
  // VMware Tools write the others.
  environment:
    "guestinfo\\.(?!appInfo|detailed\\.|driver\\.|forkFailed|gc\\.|toolsInstall|vmtools\\.|vmware\\.).*",
  harmless: `
    (acpi|cbrc|cdrom|checkpoint|cpuid.coresPerSocket|gui|guestInfo|guestOS|guest_rpc|hbr_filter|hpet\\d|isolation|log|migrate|mks|monitor|msg)\\b.*
    (numa.autosize|pciBridge\\d|powerType|RemoteDisplay|replay|sched.swap|snapshot|stealclock|svga|time|tools|toolScripts|toolsInstallManager)\\..*
    usb\\b(?!.autoConnect).* (unity|usb_xhci|ehci|vc|vm|vmci\\d?|vmGenCounter|vmotion|vmsafe|vmware|vmxnet3|vmxstats|virtualHW|viv|vdc|workingDir)\\b.*
    (guest|host|user)CPUID\\..* \\w+\\.pciSlotNumber [\\w:]+\\.(ctkEnabled|redo|sasWWID|virtualSSD|autodetect) ctkEnabled disable_acceleration
    evcCompatibilityMode ethernet\\d+\\.(?!filter|address=|generatedAddress=|startConnected=false).*
    (featMask.vm.hv.capable|usb.autoConnect.\\w+|vhv.enable)=${OFF} nvram sched\\.(cpu.latencySensitivity=normal|mem.pin=${OFF}|.*throughputCap=off)
    softPowerOff disk.enableUUID=${OFF} [\\w:]+\\.sharing=(none|sharingNone)`,
  encrypted: "encryption\\..*",
  firewall: "ethernet\\d+\\.filter.*",
  hostDevice: "usb.autoConnect\\..*",
  identity: "disk.enableUUID smbios\\..*",
  nested: "featMask.vm.hv.capable vhv.enable",
  sharedDisk: "[\\w:]+\\.sharing",
  tuning: "bios\\..* (cpuid|ethernet\\d+|featMask|monitor_control|numa|pciPassthru|sched)\\..*",
});

/** VirtualDevice and its heirs. */
const device = vocabulary({
  carried: `
    backing\\.(datastore|deviceName|fileName|network|opaqueNetwork\\w+|port\\..*) busNumber capacityIn\\w+ connectable\\..* controllerKey
    deviceInfo\\..* key macAddress unitNumber`,
  harmless: `
    addressType allowGuestOSMtuChange allowUnrestrictedCommunication autoConnectDevices device deviceGroupInfo\\..* diskObjectId ehciEnabled
    enableMPTSupport externalId filter(Enable|Info\\..*) graphicsMemorySizeInKB hotAddRemove id nativeUnmanagedLinkedClone numDisplays
    numaNode scsiCtlrUnitNumber shares(Level|\\..*) slotInfo\\..* subnetId upt\\w+ use3dRenderer useAutoDetect vDisk(Id\\..*|Version) virtualDev
    vFlashCacheConfigInfo\\..* videoRamSizeInKB virtualDiskFormat wakeOnLanEnabled yieldOnPoll
    backing\\.(backingObjectId|changeId|contentId|delta\\w+|digestEnabled|eagerlyScrub|exclusive|hostPointingDevice|protocol|split)
    backing\\.(thinProvisioned|useAutoDetect|uuid|writeThrough|diskMode=(independent_)?persistent|sharing=sharingNone)
    (resource|storageIO)Allocation\\.(limit=-1|reservation=0|shares?\\..*) sharedBus=noSharing
    (backing.inPassthroughMode|enable3DSupport|guestReadOnly)=${OFF}`,
  dependentDisk: "backing.parent\\b.*",
  encrypted: "backing.keyId\\b.*",
  limits: "(resource|storageIO)Allocation\\..*",
  policy: "independentFilters iofilter",
  readOnly: "guestReadOnly",
  sharedDisk: "backing.sharing sharedBus",
  tuning: "backing.inPassthroughMode deviceProtocol enable3DSupport strictLatencyConfig\\..*",
  volatile: "backing.diskMode",
});

export const deviceFacts = (label: string, settings: Settings): Fact[] =>
  Object.entries(settings).flatMap(([key, value]) =>
    device(key, value, `${label} ${key.replace(/^backing\.(\w+).*/, "$1")}`),
  );

/** Keys have no case. */
const valueOf = (settings: Settings, key: string): string | undefined =>
  Object.entries(settings).findLast(([each]) => each.toLowerCase() === key.toLowerCase())?.[1];

export function readSettings(
  settings: Settings,
  extras: Settings,
): Pick<Machine, "chipset" | "facts" | "firmware" | "secureBoot"> {
  const firmware = valueOf(settings, "firmware") ?? valueOf(extras, "firmware");
  return {
    firmware: firmware?.toLowerCase() === "efi" ? "uefi" : "bios",
    secureBoot: isOn(
      valueOf(settings, "bootOptions.efiSecureBootEnabled") ??
        valueOf({ ...settings, ...extras }, "uefi.secureBoot.enabled"),
    ),
    chipset: settings.motherboardLayout === "acpiHostBridges" ? "q35" : "pc",
    facts: [
      ...Object.entries(settings).flatMap(([key, value]) => config(key, value)),
      ...Object.entries(extras).flatMap(([key, value]) => extra(key, value)),
    ],
  };
}

export interface Attached extends Drive {
  /** Such as scsi0:1. */
  readonly slot: string;
}

/** For each entry of a boot order: its disk, or whether it is a card or a loaded drive. */
export function bootFacts(entries: readonly (Attached | boolean)[]): Fact[] {
  const what = "bootOptions.bootOrder";
  if (entries.length === 0) return [];
  if (entries.every((each) => typeof each === "boolean")) return [{ kind: "bootOther", what }];
  return entries.find(Boolean) === true ? [{ kind: "bootFirst", what }] : [];
}

/** @param named The disks in the source's boot order. */
export function inBootOrder<T extends Attached>(
  disks: readonly T[],
  named: readonly (T | undefined)[],
  extras: Settings,
): { disks: T[]; facts: Fact[] } {
  const kinds = [...new Set(disks.map(({ slot }) => slot.replace(/[\d:]+$/, "")))];
  const sorted = kinds.flatMap((kind) =>
    disks
      .filter(({ slot }) => slot.replace(/[\d:]+$/, "") === kind)
      .sort((a, b) => a.slot.localeCompare(b.slot, "en", { numeric: true })),
  );
  const slots = valueOf(extras, "bios.hddOrder")?.split(/\s*,\s*/) ?? [];
  const first = [...named, ...slots.map((each) => disks.find(({ slot }) => slot === each))];
  // Which kind of controller comes first is then a setting inside the firmware.
  const isGuess = kinds.length > 1 && !first.some(Boolean);
  return {
    disks: ranked(sorted, first),
    facts: isGuess ? [{ kind: "bootGuess", what: sorted[0]!.label }] : [],
  };
}
