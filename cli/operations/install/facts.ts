import { sectionsOf } from "../../../components/guards/precheck/facts";
import type { Hardware } from "./bmc";

/** What scripts/install/look.sh reports. */

export interface Disk {
  /** Such as /dev/sda. */
  readonly device: string;
  /** The best of `paths`. */
  readonly path: string;
  readonly paths: readonly string[];
  readonly partitionPaths: readonly string[];
  readonly bytes: number;
  readonly label: string;
  readonly isUsb: boolean;
  /** Signatures, and `data` for anything but zeros at its beginning. Nothing if it is empty. */
  readonly content: readonly string[];
  /** Their names. */
  readonly partitions: readonly string[];
}

export interface Facts extends Hardware {
  /** How it was reached: `planned DIGEST`, `bond` or `port NAME`. */
  readonly way: string;
  readonly serials: readonly string[];
  readonly isUefi: boolean;
  readonly hasSecureBoot: boolean;
  readonly disks: readonly Disk[];
}

export function parseFacts(text: string): Facts {
  const sections = sectionsOf(text);
  if (!sections.has("end")) throw new Error("its answer was cut off");
  const rows = (name: string): string[] => sections.get(name) ?? [];
  return {
    way: rows("way").join(),
    serials: rows("serials"),
    isUefi: rows("firmware").includes("uefi"),
    hasSecureBoot: rows("firmware").includes("secure-boot"),
    processors: Number(rows("processors")[0]),
    memoryGiB: Math.round(Number(rows("memory")[0]) / 2 ** 20),
    ports: rows("ports").map((row) => {
      const [label = "", mac = "", carrier, megabits] = row.split(" ");
      return { label, mac, hasLink: carrier === "1", megabits: Math.max(0, Number(megabits)) };
    }),
    disks: [...sections].flatMap(([name, lines]) =>
      name.startsWith("disk ") ? disk(name.slice(5), lines) : [],
    ),
  };
}

function disk(device: string, lines: readonly string[]): Disk {
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length).trim());
  const paths = all("path");
  return {
    device,
    path: paths.find((each) => /\/(?:wwn-|nvme-eui)/.test(each)) ?? paths[0] ?? device,
    paths,
    partitionPaths: all("part-path"),
    bytes: Number(all("bytes")[0]),
    label: all("model").join(),
    isUsb: all("bus").includes("usb"),
    content: [...new Set(all("content"))],
    partitions: all("partition"),
  };
}

export const gib = (bytes: number): string => `${Math.round(bytes / 2 ** 30)} GiB`;
