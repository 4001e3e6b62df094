import { type Fact, isOn, OFF, vocabulary } from "../rules/facts";
import type { Machine } from "../rules/model";
import { all, type Element, textOf } from "./xml";

/** The settings that Nutanix and XenServer add to a VirtualSystem. */

type Pair = readonly [key: string, value: string];

const setting = vocabulary({
  carried: `
    uefi_boot secure_boot machineType=(pc|q35) num_(sockets|threads_per_core|vcpus_per_socket)
    HVM_boot_params.firmware=(bios|uefi) platform.secureboot=(true|false)`,
  harmless: `
    boot_device_order=(CDROM,)?DISK.* cpuPassthroughEnabled hardwareClockTimeZone=UTC
    (hardware_virtualization|isAgentVm|vtpmEnabled|platform.(exp-nested-hvm|nested-virt|vtpm)|PV_\\w+)=${OFF}
    HVM_boot_params.order=d?c.* HVM_(boot_policy|shadow_multiplier) NVRAM hardware_platform_version recommendations reference_label
    VM_has_vendor_device platform.(acpi\\w*|apic|cores-per-socket|device[-_](id|model)|hpet|nx|pae|vga|videoram|viridian\\w*)
    platform.timeoffset=0`,
  bootFirst: "boot_device_order HVM_boot_params.order",
  hostDevice: "vgpu",
  hostKernel: "PV_(bootloader|kernel|ramdisk)",
  nested: "hardware_virtualization platform.(exp-nested-hvm|nested-virt)",
  policy: "isAgentVm pvssite",
  tpm: "vtpmEnabled platform.vtpm",
  tuning: "hardwareClockTimeZone platform.(secureboot|timeoffset) PV_\\w+",
});

const nutanix = ({ attributes, children, tag }: Element): Pair[] =>
  tag === "NtnxConfig"
    ? [[attributes.key ?? tag, attributes.value ?? ""]]
    : children.flatMap(nutanix);

function xenServer(element: Element): Pair[] {
  const [name, text] = [element.attributes.Name ?? element.tag, textOf(element, "Value") ?? ""];
  if (!["HVM_boot_params", "platform"].includes(name)) return [[name, text]];
  return [...text.matchAll(/([^;=\s]+)=?([^;]*)/g)].map(([, key, value]) => [
    `${name}.${key!}`,
    value!.trim(),
  ]);
}

export function readMakers(system: Element): Partial<Machine> & { facts: Fact[] } {
  const pairs = [
    ...nutanix(system),
    ...all(system, "VirtualHardwareSection/VirtualSystemOtherConfigurationData").flatMap(xenServer),
  ];
  const get = (key: string): string | undefined =>
    pairs.findLast(([each]) => each === key)?.[1].toLowerCase();
  const isUefi =
    isOn(get("uefi_boot")) ||
    isOn(get("secure_boot")) ||
    get("HVM_boot_params.firmware") === "uefi";
  const vcpus =
    Number(get("num_sockets")) *
    Number(get("num_vcpus_per_socket")) *
    (Number(get("num_threads_per_core")) || 1);
  return {
    ...(isUefi && {
      firmware: "uefi",
      secureBoot: isOn(get("secure_boot") ?? get("platform.secureboot")),
    }),
    ...(get("machineType") === "q35" && { chipset: "q35" }),
    ...(Number.isInteger(vcpus) && vcpus > 0 && { vcpus }),
    facts: pairs.flatMap(([key, value]) => setting(key, value)),
  };
}
