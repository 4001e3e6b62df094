import { type Fact, OFF, vocabulary } from "../rules/facts";
import { all, type Element, isRequired } from "./xml";

/** What an Envelope, a VirtualSystemCollection, a VirtualSystem and a VirtualHardwareSection can hold, beside devices. */

const section = vocabulary({
  carried: `
    (Annotation|BootOrder|DeploymentOption|Disk|GuestCustomization|NetworkConnection|OperatingSystem|Product|VirtualHardware)Section
    Ntnx(BootOrderSection|Config|VtpmSection) VirtualSystemOtherConfigurationData
    Config ExtraConfig (EthernetPort|Storage)?Item Machine Name References VirtualSystem(Collection)?`,
  harmless: `
    (Customization|IpAssignment|LeaseSettings|MigrationUpgradeRequisites|Network|VirtualDeviceGroup)Section Info Link Strings System`,
  encrypted: "(Encryption|Security)Section",
  environment: "(EnvironmentFiles|Install|vServiceDependency)Section",
  license: "EulaSection",
  limits: "ResourceAllocationSection",
  policy: `
    (Availability|CpuCompatibility|NetworkConfig|ScaleOut|Startup|Storage|StorageGroup|(TagBased)?Placement(Group)?)Section`,
  sharedDisk: "SharedDiskSection",
  snapshots: "SnapshotSection",
  tuning: "BootDeviceSection",
});

/** oVirt writes a VM's settings as elements between the sections. */
const setting = vocabulary({
  carried: "BiosType=[0-3] Comment CustomEmulatedMachine Description",
  harmless: `
    AllowConsoleReconnect app_list AutoStartup BalloonEnabled BaseTemplateId BootTime Cluster(CompatibilityVersion|Name) ConsoleDisconnect\\w+
    CreatedByUserId CreationDate Custom(BiosType|CompatibilityVersion) default_(boot_sequence|display_type) DefaultDisplayType Domain Downtime
    ExportDate Generation (Image|Instance)TypeId Is(AutoConverge|AutoSuspend|BootMenuEnabled|Disabled|Initilized|Migrate\\w+|Spice\\w+)
    MaxMemorySizeMb Migration\\w+ MinAllocatedMem MultiQueuesEnabled NumOfIoThreads Origin (Original)?Template\\w+ ParallelMigrations Priority
    quota_id ResumeBehavior SsoMethod StopTime TimeZone TrustedService TunnelMigration UseHostCpu UseLatestVersion UseTscFrequency
    VirtioScsiMultiQueues\\w* VmType VncKeyboardLayout
    (Cpu(Pinning\\w*|Shares)|Custom(CpuName|SerialNumber)|DedicatedVmForVds|DeleteProtected|Is(RunAndPause|SmartcardEnabled|Stateless))=${OFF}
    (initrd_url|kernel_\\w+|LeaseDomainId|(Predefined|UserDefined)Properties|SerialNumberPolicy)=${OFF}`,
  cloudInit: "VmInit",
  hostKernel: "initrd_url kernel_\\w+",
  identity: "CustomSerialNumber SerialNumberPolicy",
  limits: "CpuShares",
  missingDevice: "IsSmartcardEnabled",
  policy: `
    (AffinityGroups|AffinityLabels|UserDomains)Section DedicatedVmForVds DeleteProtected IsRunAndPause LeaseDomainId`,
  snapshots: "SnapshotsSection",
  tuning: "CpuPinning\\w* CustomCpuName NumaNodeSection (Predefined|UserDefined)Properties",
  volatile: "IsStateless",
});

export function sectionFacts(parent: Element): Fact[] {
  const facts = parent.children.flatMap((child): Fact[] => {
    const { tag, text } = child;
    for (const judge of [section, setting]) {
      const found = judge(tag, text);
      if (found[0]?.kind !== "unknown") return found;
    }
    const isNeeded = tag.endsWith("Section") && isRequired(child);
    return [{ kind: isNeeded ? "unknownDevice" : "unknown", what: tag }];
  });
  const hasProperties = all(parent, "ProductSection/Property").some(
    ({ attributes }) => attributes.userConfigurable === "true",
  );
  return hasProperties ? [...facts, { kind: "environment", what: "its OVF properties" }] : facts;
}
