import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { readText } from "../../../../components/config/text-file";
import type { DiskFile, From } from "../plan";
import { digest, isInstalled, output } from "../tools";
import { type Machine, measured } from "./machine";

/** A VM of Proxmox VE, from its file in /etc/pve/qemu-server. */

interface Setting {
  readonly key: string;
  /** `FILE:LINE`. */
  readonly place: string;
  /** The part without a name. */
  readonly value: string;
  readonly options: Readonly<Record<string, string | undefined>>;
}

/** Snapshots and pending changes follow in sections, and are left out. */
function settingsOf(text: string, file: string): Setting[] {
  const lines = text.replace(/^[ \t]*\[[^]*/m, "").split("\n");
  return lines.flatMap((line, i) => {
    const place = `${file}:${i + 1}`;
    if (/^\s*(#|$)/.test(line)) return [];
    const [, key, rest] = /^\s*([a-z][\w.-]*)\s*:(.*)$/.exec(line.trimEnd()) ?? [];
    if (!key)
      throw new Error(
        `${place}: expected KEY: VALUE. Fix: use the file from Proxmox's /etc/pve/qemu-server`,
      );
    const parts = rest!
      .split(",")
      .map((part) => part.trim().split(/=(.*)/, 2) as [string, string?]);
    return {
      key,
      place,
      value: parts.find((part) => part.length === 1)?.[0] ?? "",
      options: Object.fromEntries(parts.map(([name, value]) => [name, value])),
    };
  });
}

/** Proxmox's storage knows the path. On another machine, the disk is beside the configuration. */
async function onThisMachine(folder: string, volume: string, place: string): Promise<DiskFile> {
  const name = path.basename(volume.replace(/^[\w.-]+:/, ""));
  const stem = name.replace(/\.(qcow2|raw|vmdk)$/, "");
  const copies = [name, `${stem}.qcow2`, `${stem}.raw`].map((each) => path.join(folder, each));
  const ask = async (): Promise<string[]> =>
    isInstalled("pvesm") ? [(await output(place, ["pvesm", "path", "--", volume], 60)).trim()] : [];
  const file = copies.find(fs.existsSync) ?? (await ask()).find(fs.existsSync);
  if (!file)
    throw new Error(
      `${place}: expected the disk ${volume} as a file or device, got none. Fix: copy it to ${copies[1]!}, see docs/from-proxmox.md`,
    );
  // By the name, because a raw disk holds whatever its VM wrote.
  return {
    file,
    format: file.endsWith(".qcow2") ? "qcow2" : file.endsWith(".vmdk") ? "vmdk" : "raw",
  };
}

const BLOCKERS = {
  "^tpmstate": "it has a TPM, whose keys can't move. Fix: decrypt its disks, and remove",
  "^(hostpci|usb|virtiofs)\\d": "it uses a device or a folder of its host. Fix: remove",
};

/**
 * Finds the data of a volume, such as `local-lvm:vm-100-disk-0`.
 * @param place `FILE:LINE`, to begin an error.
 */
export type Locate = (volume: string, place: string) => Promise<{ from: From; bytes: number }>;

export const fromProxmox = (file: string): Promise<Machine> =>
  readProxmox(readText(file), file, async (volume, place) =>
    measured(await onThisMachine(path.dirname(file), volume, place)),
  );

/** @param file Names the text in errors, and ends in `VMID.conf`. */
export async function readProxmox(text: string, file: string, locate: Locate): Promise<Machine> {
  const all = settingsOf(text, file);
  const get = (key: string): Setting | undefined => all.findLast((each) => each.key === key);
  const like = (pattern: RegExp): Setting[] =>
    all
      .filter(({ key }) => pattern.test(key))
      .sort((a, b) => a.key.localeCompare(b.key, "en", { numeric: true }));
  function number(key: string, usual: number): number {
    const setting = get(key);
    const text = setting ? (setting.options.current ?? setting.value) : String(usual);
    if (/^[1-9]\d*$/.test(text)) return Number(text);
    throw new Error(
      `${setting!.place}: expected a whole number for ${key}, got ${text}. Fix: correct it`,
    );
  }
  if (get("rootfs"))
    throw new Error(
      `${file}: expected a VM, got a container, which has no kernel. Fix: install its application on a new server`,
    );

  const drives = like(/^(ide|sata|scsi|virtio)\d+$/).filter(
    ({ options, value }) => options.media !== "cdrom" && !/^none$|cloudinit/.test(value),
  );
  const order = [...(get("boot")?.options.order?.split(";") ?? []), get("bootdisk")?.value];
  const boot =
    order.map((key) => drives.find((each) => each.key === key)).find(Boolean) ?? drives[0];
  const isScsi =
    boot?.key.startsWith("scsi") === true &&
    get("scsihw")?.value.startsWith("virtio-scsi") === true;
  const nics = like(/^net\d+$/);
  const isWindows = get("ostype")?.value.startsWith("w") === true;
  const lacksNic =
    isWindows &&
    nics.some(({ options, value }) => !options.virtio && (options.model ?? value) !== "virtio");
  const hasVirtio = (isScsi || boot?.key.startsWith("virtio") === true) && !lacksNic;
  const machine = get("machine");
  const disks = [
    ...drives.filter((each) => each === boot),
    ...drives.filter((each) => each !== boot),
  ];
  return {
    id: digest(get("smbios1")?.options.uuid ?? file, path.basename(file)),
    name: get("name")?.value ?? `vm-${path.parse(file).name}`,
    vcpus: number("vcpus", number("cores", 1) * number("sockets", 1)),
    ramMiB: number("memory", 512),
    firmware: get("bios")?.value === "ovmf" ? "uefi" : "bios",
    isWindows,
    hasVirtio,
    disks: await Promise.all(
      disks.map(({ options, place, value }) => locate(options.file ?? value, place)),
    ),
    ports: nics.map(({ key, options }) => {
      const given = get(key.replace("net", "ipconfig"))?.options;
      return {
        network: [options.bridge ?? "default", options.tag].filter(Boolean).join("."),
        mac: Object.values(options)
          .find((each) => /^(\w\w:){5}\w\w$/.test(each ?? ""))
          ?.toLowerCase(),
        addresses: [given?.ip, given?.ip6]
          .map((each) => each?.split("/")[0] ?? "")
          .filter((each) => net.isIP(each)),
      };
    }),
    properties: {
      ...(isScsi && hasVirtio && { hw_disk_bus: "scsi", hw_scsi_model: "virtio-scsi" }),
      ...((machine?.options.type ?? machine?.value)?.includes("q35") && { hw_machine_type: "q35" }),
    },
    blockers: Object.entries(BLOCKERS).flatMap(([pattern, what]) =>
      like(new RegExp(pattern))
        .filter(({ options, value }) => (options.host ?? value) !== "spice")
        .map(({ key }) => `${what} ${key}`),
    ),
    notes: nics.some(({ options }) => options.trunks)
      ? ["its VLAN trunk doesn't move. Create a trunk in Neutron afterwards"]
      : [],
  };
}
