import type { Cloud, HostConfig } from "../../config";
import { cpuNumbers, type Group, groupsOf, type PciDevice } from "../../config/groups";
import { servicesIn } from "../../core/catalogue";
import { readScript } from "../../core/document";
import { lines } from "../../util/render";
import { leastMemoryMiB } from "../../hosts/memory";
import type { Hardware, HostFacts } from "./facts";
import { reserved } from "../../openstack/nova-compute/reserve";

/** The precheck of what a host's compute groups need: processors, huge pages, PCI devices. */

type Note = (found: string, fix: string) => void;

const boot = (parameters: string): string =>
  `add ${parameters} to GRUB_CMDLINE_LINUX in /etc/default/grub, run update-grub, and reboot the host`;

/** More sections for base/precheck.sh. */
export function hardwareScript(cloud: Cloud, host: HostConfig): string {
  const groups = groupsOf(cloud, host);
  if (groups.length === 0) return "";
  const ids = groups.flatMap(({ pciDevices }) => pciDevices).map(({ id }) => id);
  return lines(`PCI_IDS='${ids.join(" ")}'`, readScript("nova-compute/hardware.sh"));
}

export function judgeHardware(
  cloud: Cloud,
  host: HostConfig,
  { hardware, memoryMiB }: Pick<HostFacts, "hardware" | "memoryMiB">,
  at: (check: string, option: string) => Note,
): void {
  if (!hardware) return;
  for (const group of groupsOf(cloud, host)) {
    const path = `computeGroups[${cloud.computeGroups.indexOf(group)}]`;
    judgeCpus(group, hardware, (option) => at("processor", `${path}.${option}`));
    const keptMiB = reserved(cloud, host, servicesIn(cloud)).memoryMiB;
    const spareMiB = memoryMiB - Math.max(leastMemoryMiB(cloud, host), keptMiB);
    judgePages(group, hardware, spareMiB, at("memory", `${path}.hugePages`));
    for (const [i, device] of group.pciDevices.entries())
      judgeDevice(device, hardware, at("pci", `${path}.pciDevices[${i}]`));
  }
}

function judgeCpus(group: Group, { cpus, models }: Hardware, at: (option: string) => Note): void {
  const online = new Set(cpuNumbers(cpus));
  for (const option of ["dedicatedCpus", "sharedCpus"] as const) {
    const missing = cpuNumbers(group[option]).find((cpu) => !online.has(cpu));
    if (missing !== undefined) at(option)(`it has no processor ${missing}`, `choose among ${cpus}`);
  }
  const { cpuModel } = group;
  // Nova ignores capitals.
  if (
    cpuModel &&
    models.length > 0 &&
    !models.some((each) => each.toLowerCase() === cpuModel.toLowerCase())
  )
    at("cpuModel")(
      `it can't run servers with the model ${cpuModel}`,
      "choose one that `virsh domcapabilities` lists as usable there",
    );
}

function judgePages({ hugePages }: Group, { pages }: Hardware, spareMiB: number, add: Note): void {
  if (!hugePages) return;
  const { count, sizeMiB } = hugePages;
  if (count * sizeMiB > spareMiB)
    add(
      `${count} huge pages would leave the host too little memory`,
      `use ${Math.max(0, Math.floor(spareMiB / sizeMiB))} or fewer`,
    );
  else if (pages.sizeMiB !== sizeMiB || pages.count < count)
    add(
      `expected ${count} huge pages of ${sizeMiB} MiB, got ${pages.count} of ${pages.sizeMiB} MiB`,
      boot(`default_hugepagesz=${sizeMiB}M hugepages=${count}`),
    );
}

function judgeDevice({ addresses, id, type }: PciDevice, { pci }: Hardware, add: Note): void {
  const found = pci.filter(
    (each) => each.id === id && (addresses.length === 0 || addresses.includes(each.address)),
  );
  const missing = addresses.find((address) => !found.some((each) => each.address === address));
  if (found.length === 0 || missing)
    add(
      `it has no device ${id}${missing ? ` at ${missing}` : ""}`,
      "compare with `lspci -nn` there",
    );
  const other = found.find((each) => each.type !== type);
  if (other) add(`${other.address} has the type ${other.type}`, `set type to ${other.type}`);
  if (found.some(({ iommu }) => !iommu))
    add(
      `no IOMMU isolates ${id}`,
      `enable VT-d or AMD-Vi in the firmware. With Intel, ${boot("intel_iommu=on")}`,
    );
  for (const { address, neighbours, usedAs } of found) {
    if (neighbours.length > 0)
      add(
        `${address} shares its IOMMU group with ${neighbours.map((each) => each.replace(/=(.*)/, " (driver $1)")).join(", ")}, so no server would start with it`,
        `use another slot. If the host doesn't need those, ${boot("vfio-pci.ids=VENDOR:PRODUCT")}`,
      );
    if (usedAs)
      add(
        `${address} is its ${usedAs}, which a server would take away with all its data or traffic`,
        "list only the other devices in addresses",
      );
  }
}
