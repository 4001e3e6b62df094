import * as net from "node:net";
import type { From, Server } from "../../plan";
import type { Fact } from "./facts";

/** A VM as any hypervisor describes it. */

/** What a disk is attached to. Nova's names, where it has the same hardware. */
export type Controller =
  | "buslogic"
  | "ide"
  /** VMware's and VirtualBox's LSI Logic Parallel. */
  | "lsi53c1030"
  | "lsi53c810"
  /** QEMU's LSI 53C895A. */
  | "lsilogic"
  | "lsisas1068"
  | "lsisas1078"
  | "nvme"
  | "sata"
  /** Of an unknown model. */
  | "scsi"
  | "virtio"
  | "virtio-scsi"
  | "vmpvscsi";

export interface Drive {
  /** As its source names it, such as `scsi0`. */
  readonly label: string;
  readonly from: From;
  /** Of the data that was found. */
  readonly bytes: number;
  /** The size in the description, and the step in which the source rounds it. */
  readonly described?: { readonly bytes: number; readonly step: number } | undefined;
  readonly controller?: Controller | undefined;
}

export const fitsDescription = ({ bytes, described }: Drive): boolean =>
  !described || Math.abs(bytes - described.bytes) < described.step;

export interface Card {
  readonly label: string;
  readonly network: string;
  readonly mac?: string | undefined;
  readonly addresses?: readonly string[];
  /** What its source gives as a MAC or IP address, but isn't one. */
  readonly unreadable?: readonly string[];
  /** In small letters. Nova's name, where it has the model. */
  readonly model?: string | undefined;
  readonly isConnected?: boolean | undefined;
}

export interface Machine {
  readonly id: string;
  readonly name: string;
  readonly hostname?: string | undefined;
  readonly description?: string | undefined;
  readonly tags?: readonly string[];
  readonly vcpus: number;
  readonly ramMiB: number;
  /** Undefined if the source doesn't say. */
  readonly system: Server["system"];
  /** The source's own word for it. */
  readonly systemVersion?: string | undefined;
  readonly proxmoxVm?: number | undefined;
  readonly firmware: Server["firmware"];
  readonly secureBoot?: boolean;
  readonly chipset?: "pc" | "q35" | undefined;
  /** Of its hardware clock, if the source sets it. */
  readonly clock?: "local" | "utc" | undefined;
  readonly running?: boolean;
  readonly outage?: string;
  /** In boot order. */
  readonly disks: readonly Drive[];
  /** In the order of their slots. */
  readonly cards: readonly Card[];
  /** All else that may matter. */
  readonly facts: readonly Fact[];
  /** About the way to the VM, which only its source knows. */
  readonly blockers?: readonly string[];
  readonly notes?: readonly string[];
}

/** `00:50:56:aa:bb:cc`, from any of its spellings. */
export function macOf(text = ""): string | undefined {
  const parts = text.trim().toLowerCase().split(/[:.-]/);
  // Some systems leave out a byte's leading zero.
  const digits = parts
    .map((each) => (parts.length === 6 && each ? each.padStart(2, "0") : each))
    .join("");
  return /^[\da-f]{12}$/.test(digits) ? digits.match(/../g)!.join(":") : undefined;
}

/** A card's addresses, from its source's texts. */
export function addressesOf(
  mac: string | undefined,
  texts: readonly (string | undefined)[],
): Pick<Card, "addresses" | "mac" | "unreadable"> {
  const given = texts.flatMap((each) => each?.split("/")[0] ?? []).filter(Boolean);
  return {
    mac: macOf(mac),
    addresses: given.filter((each) => net.isIP(each)),
    unreadable: [...(mac && !macOf(mac) ? [mac] : []), ...given.filter((each) => !net.isIP(each))],
  };
}

/** The items that `ranks` lists come first, in its order. */
export const ranked = <T>(items: readonly T[], ranks: readonly (T | undefined)[]): T[] => [
  ...new Set([...ranks.filter((each) => each !== undefined), ...items]),
];
