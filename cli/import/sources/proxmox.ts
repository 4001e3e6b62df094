import * as path from "node:path";
import { readText } from "../../../components/config/text-file";
import type { From } from "../plan";
import { digest, MIB } from "../tools";
import { measured } from "./machine";
import { findVolume } from "./qemu-server/copies";
import { CARD_MODELS, DRIVE, factsOf, sectionFacts } from "./qemu-server/keys";
import { bytesOf, decoded, sectionsOf, type Setting } from "./qemu-server/parse";
import { type Fact, isOn, repeated } from "./rules/facts";
import {
  addressesOf,
  type Card,
  type Controller,
  type Machine,
  macOf,
  ranked,
} from "./rules/model";

/** A VM of Proxmox VE, from its file in /etc/pve/qemu-server. */

/**
 * Finds the data of a volume, such as `local-lvm:vm-100-disk-0`.
 * @param place `FILE:LINE`, to begin an error.
 */
export type Locate = (volume: string, place: string) => Promise<{ from: From; bytes: number }>;

type Settings = ReadonlyMap<string, Setting>;

/** LVM rounds a volume up to its extents. */
const SIZE_STEP = 4 * MIB;
/** The order in which Proxmox looks for a disk to boot from. */
const BUSES = ["ide", "scsi", "virtio", "sata"];
const SCSI: Readonly<Record<string, Controller>> = {
  lsi: "lsilogic",
  lsi53c810: "lsi53c810",
  megasas: "lsisas1078",
  pvscsi: "vmpvscsi",
  "virtio-scsi-pci": "virtio-scsi",
  "virtio-scsi-single": "virtio-scsi",
};
const CARD_MODEL = new RegExp(`^(${CARD_MODELS.replaceAll(" ", "|")})$`);

const volumeOf = ({ options, value }: Setting): string => options.file ?? options.volume ?? value;
const busOf = ({ key }: Setting): string => key.replace(/\d+$/, "");

const like = (settings: Settings, pattern: RegExp): Setting[] =>
  [...settings.values()]
    .filter(({ key }) => pattern.test(key))
    .sort((a, b) => a.key.localeCompare(b.key, "en", { numeric: true }));

/** What a drive holds, unless that is a disk to copy. */
function notCopied(drive: Setting): Fact[] | undefined {
  const [{ key, options, place }, volume] = [drive, volumeOf(drive)];
  if (!volume) throw new Error(`${place}: expected a volume for ${key}, got none. Fix: correct it`);
  if (volume === "none") return [];
  if (/[:/](vm-\d+-)?cloudinit(\.\w+)?$/.test(volume)) return [{ kind: "cloudInit", what: key }];
  const what = `${key}: ${volume}`;
  if (options.media === "cdrom" || volume === "cdrom") return [{ kind: "medium", what }];
  return volume.startsWith("/dev/") ? [{ kind: "hostDisk", what }] : undefined;
}

/** Whether the firmware finds something to boot from before it comes to a disk. */
function bootsOtherFirst(
  settings: Settings,
  devices: readonly string[],
  disks: readonly Setting[],
): boolean {
  const first = devices
    .flatMap((name) => settings.get(name) ?? [])
    .find(
      (each) =>
        !DRIVE.test(each.key) || disks.includes(each) || notCopied(each)![0]?.kind === "medium",
    );
  return first !== undefined && !disks.includes(first);
}

function drivesOf(settings: Settings): { disks: Setting[]; facts: Fact[] } {
  const drives = like(settings, DRIVE).sort(
    (a, b) => BUSES.indexOf(busOf(a)) - BUSES.indexOf(busOf(b)),
  );
  const disks = drives.filter((each) => !notCopied(each));
  const facts = drives.flatMap((each) => notCopied(each) ?? []);
  const boot = settings.get("boot");
  // Its letters, such as cdn, count only without an order.
  const order = boot?.options.order?.split(/[;\s]+/);
  const letters = (boot?.options.legacy ?? boot?.value ?? "") || "cdn";
  const named = (order ?? [settings.get("bootdisk")?.value]).flatMap((name) =>
    disks.filter(({ key }) => key === name),
  );
  const fromDisk = order ? named.length > 0 : letters.includes("c");
  if (!fromDisk && disks.length > 0 && facts.every(({ kind }) => kind !== "hostDisk"))
    facts.push({ kind: "bootOther", what: `boot: ${boot!.text}` });
  else if (named.length === 0 && disks.length > 1)
    facts.push({ kind: "bootGuess", what: disks[0]!.key });
  const byLetter: Readonly<Record<string, readonly Setting[]>> = {
    c: disks,
    d: drives.filter((each) => !disks.includes(each)),
    n: like(settings, /^net\d+$/),
  };
  const devices =
    order ?? letters.match(/./g)!.flatMap((each) => byLetter[each]?.map(({ key }) => key) ?? []);
  if (fromDisk && disks.length > 0 && bootsOtherFirst(settings, devices, disks))
    facts.push({ kind: "bootFirst", what: `boot: ${boot!.text}` });
  return { disks: ranked(disks, named), facts };
}

function cardOf({ key, options, place, value }: Setting, settings: Settings): Card {
  // As in virtio=BC:24:11:00:00:01.
  const named = Object.keys(options).find((each) => CARD_MODEL.test(each));
  const address = options.macaddr ?? options[named ?? ""];
  if (address && !macOf(address))
    throw new Error(`${place}: expected a MAC address for ${key}, got ${address}. Fix: correct it`);
  const given = settings.get(key.replace("net", "ipconfig"))?.options;
  return {
    label: key,
    network: [options.bridge ?? "default", options.tag].filter(Boolean).join("."),
    ...addressesOf(
      address,
      [given?.ip, given?.ip6].filter((each) => !/^(auto|dhcp|manual)$/i.test(each ?? "")),
    ),
    model: (named ?? options.model ?? value).replace(/^e1000-.*/, "e1000"),
    isConnected: !isOn(options.link_down),
  };
}

function sizesOf(settings: Settings): Pick<Machine, "ramMiB" | "vcpus"> {
  function number(key: string, usual: number): number {
    const setting = settings.get(key);
    const text = setting ? (setting.options.current ?? setting.value) : String(usual);
    if (/^[1-9]\d*$/.test(text)) return Number(text);
    if (key === "vcpus" && text === "0") return usual;
    throw new Error(
      `${setting!.place}: expected a whole number for ${key}, got ${text}. Fix: correct it`,
    );
  }
  return {
    vcpus: number("vcpus", number("cores", 1) * number("sockets", number("smp", 1))),
    ramMiB: number("memory", 512),
  };
}

function firmwareOf(
  settings: Settings,
): Pick<Machine, "chipset" | "clock" | "facts" | "firmware" | "secureBoot"> {
  const isUefi = settings.get("bios")?.value.toLowerCase() === "ovmf";
  const { efitype = "2m", "pre-enrolled-keys": hasKeys } = settings.get("efidisk0")?.options ?? {};
  // Proxmox's firmware of 2 MiB has no Secure Boot.
  const secureBoot = isUefi && efitype.toLowerCase() === "4m" && isOn(hasKeys);
  const localTime = settings.get("localtime");
  return {
    firmware: isUefi ? "uefi" : "bios",
    secureBoot,
    chipset: settings.get("machine")?.text.includes("q35") ? "q35" : "pc",
    clock: localTime && (isOn(localTime.value) ? "local" : "utc"),
    facts: secureBoot ? [{ kind: "keys", what: "efidisk0" }] : [],
  };
}

/** @param file Names the text in errors, and ends in `VMID.conf`. */
export async function readProxmox(text: string, file: string, locate: Locate): Promise<Machine> {
  const [main, ...others] = sectionsOf(text, file);
  const settings: Settings = new Map(main.settings.map((each) => [each.key, each]));
  const get = (key: string): string | undefined => settings.get(key)?.text;
  if (settings.has("rootfs"))
    throw new Error(
      `${file}: expected a VM, got a container, which has no kernel. Fix: install its application on a new server`,
    );
  const [drives, firmware] = [drivesOf(settings), firmwareOf(settings)];
  const ostype = get("ostype")?.toLowerCase() ?? "other";
  return {
    id: digest(settings.get("smbios1")?.options.uuid ?? file, path.basename(file)),
    name: (get("name") ?? "") || `vm-${path.parse(file).name}`,
    // As Proxmox passes it to cloud-init.
    hostname: get("name"),
    description: decoded([...main.comments, get("description") ?? ""].join("\n")),
    tags: get("tags")?.match(/[^\s,;]+/g) ?? [],
    ...sizesOf(settings),
    system: /^l2[46]$/.test(ostype) ? "linux" : ostype.startsWith("w") ? "windows" : "other",
    systemVersion: ostype,
    ...firmware,
    disks: await Promise.all(
      drives.disks.map(async (each) => {
        const [bus, bytes] = [busOf(each), bytesOf(each)];
        return {
          ...(await locate(volumeOf(each), each.place)),
          label: each.key,
          described: bytes ? { bytes, step: SIZE_STEP } : undefined,
          controller:
            bus === "scsi"
              ? (SCSI[get("scsihw")?.toLowerCase() ?? "lsi"] ?? "scsi")
              : (bus as Controller),
        };
      }),
    ),
    cards: like(settings, /^net\d+$/).map((each) => cardOf(each, settings)),
    facts: [
      ...drives.facts,
      ...firmware.facts,
      ...[...settings.values()].flatMap(factsOf),
      ...repeated(main.settings.map((each) => [each.key, each.text])),
      ...others.flatMap(sectionFacts),
    ],
  };
}

export async function fromProxmox(file: string): Promise<Machine> {
  const text = readText(file);
  const detached = sectionsOf(text, file)[0]
    .settings.filter(({ key }) => key.startsWith("unused"))
    .map(volumeOf);
  const machine = await readProxmox(text, file, async (volume, place) =>
    measured(await findVolume(path.dirname(file), volume, place, detached)),
  );
  return { ...machine, proxmoxVm: Number(/^\d+$/.exec(path.parse(file).name)?.[0]) || undefined };
}
