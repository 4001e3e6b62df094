import { z } from "zod";
import type { Json } from "../../../components/access/openstack";
import type { Disk, Server } from "../plan";
import { SHUTDOWN_SECONDS } from "../sources/remote";
import { refuse } from "./target";

/** How Nova learns a server's hardware, and what it would refuse of a server. */

/** Nova reads them from the boot volume. */
export function bootProperties(server: Server): Disk["properties"] {
  const { disks, firmware, running, secureBoot, system } = server;
  const { bus, properties } = disks[0]!;
  return {
    hw_qemu_guest_agent: "yes",
    // Debian's firmware has Secure Boot only for q35.
    ...(firmware === "uefi" && { hw_machine_type: "q35" }),
    ...(bus && { hw_disk_bus: bus }),
    ...(system === "windows" && { os_type: "windows" }),
    ...properties,
    // The import stops it after its first boot.
    ...(!running && { os_shutdown_timeout: String(shutdownSecondsOf(server)) }),
    ...(secureBoot && { os_secure_boot: "required" }),
    hw_firmware_type: firmware,
  };
}

export const shutdownSecondsOf = ({ disks }: Server): number =>
  Math.max(SHUTDOWN_SECONDS, Number(disks[0]!.properties.os_shutdown_timeout) || 0);

export const busesOf = (server: Server): string[] =>
  server.disks.map(({ bus }) => bus ?? bootProperties(server).hw_disk_bus ?? "virtio");

/** None is deleted with the server yet, so a failed boot costs no copy. */
export const mappingsOf = ({ disks }: Server, volumes: readonly string[]): Json[] =>
  volumes.map((uuid, i) => ({
    uuid,
    source_type: "volume",
    destination_type: "volume",
    boot_index: i === 0 ? 0 : -1,
    ...(disks[i]!.bus && { disk_bus: disks[i]!.bus, device_type: "disk" }),
  }));

/** Neutron gets it as the ports' DNS name, and is stricter than Nova. */
const isHostname = (name: string): boolean => z.regexes.hostname.test(name) && !/\.\d*$/.test(name);

function checkTexts({ description = "", hostname, metadata, name, tags }: Server): void {
  const correct = "correct it in the plan";
  if (/^\s|\s$|\p{Cc}/u.test(name))
    refuse(name, "expected a name without control characters and outer spaces", correct);
  if (hostname !== undefined && !isHostname(hostname))
    refuse(
      name,
      `expected a hostname of letters, digits, dashes and dots, got ${hostname}`,
      correct,
    );
  if (Array.from(description).length > 255 || /\p{Cc}/u.test(description))
    refuse(name, "expected a description of one line with at most 255 characters", correct);
  if (tags.length > 50) refuse(name, `expected at most 50 tags, got ${tags.length}`, correct);
  for (const tag of tags.filter((each) => !/^[^,/]{1,60}$/u.test(each)))
    refuse(name, `expected a tag of 1 to 60 characters without , and /, got ${tag}`, correct);
  for (const [key, value] of Object.entries(metadata))
    if (!/^[\w:. -]{1,255}$/.test(key) || Array.from(value).length > 255)
      refuse(
        name,
        `its metadata ${key}: expected a key of letters, digits, spaces and -_:. and a value of at most 255 characters`,
        correct,
      );
}

/** Nova's limit. A config drive takes one of them. */
const IDE_DEVICES = 4;

/** @param specs Its flavor's. */
export function checkServer(server: Server, specs: Readonly<Record<string, string>>): void {
  checkTexts(server);
  const { configDrive, firmware, name } = server;
  const properties = bootProperties(server);
  const isQ35 = properties.hw_machine_type?.includes("q35") === true;
  const wishes = [properties.os_secure_boot, specs["os:secure_boot"]].filter(Boolean);
  if (new Set(wishes).size > 1)
    refuse(
      name,
      `expected Secure Boot ${wishes[0]!}, got ${wishes[1]!} from the flavor ${server.flavor}`,
      "choose another flavor",
    );
  if (wishes.includes("required") && !(firmware === "uefi" && isQ35))
    refuse(
      name,
      "Secure Boot needs UEFI and the machine type q35",
      "set firmware: uefi and remove hw_machine_type, or set secureBoot: false",
    );
  const buses = busesOf(server);
  const unknown = buses.find((bus) => !["ide", "sata", "scsi", "usb", "virtio"].includes(bus));
  if (unknown)
    refuse(name, `there is no bus ${unknown}`, "set hw_disk_bus to virtio, scsi, sata or ide");
  const hasDrive = configDrive === true || properties.img_config_drive === "mandatory";
  const drive = hasDrive ? [properties.hw_cdrom_bus ?? (isQ35 ? "sata" : "ide")] : [];
  const ide = [...buses, ...drive].filter((bus) => bus === "ide").length;
  if (ide > (isQ35 ? 0 : IDE_DEVICES))
    refuse(
      name,
      isQ35
        ? "the machine type q35 has no IDE"
        : `expected at most ${IDE_DEVICES} IDE devices, got ${ide}`,
      "set bus: sata for its disks",
    );
}
