import { setTimeout } from "node:timers/promises";
import { ApiError, type OpenStack } from "../../../components/access/openstack";
import { stretched } from "../../../components/core/time";
import { COMPUTE, type Diagnostics, diagnosticsOf, getServer } from "../api";
import type { Server } from "../plan";
import { MIB } from "../tools";
import { refuse } from "./target";

/** Watches a first boot through what Nova shows: the serial console, and the counters of disks and cards. */

/** Chosen. systemd waits 90 s for a missing disk, and dracut about 200 s. */
const BOOT_SECONDS = 300;
/** Chosen. A converted Windows installs drivers and restarts. */
const FIRST_BOOT_SECONDS = 1200;
/** Chosen. */
const QUIET_SECONDS = 60;
const POLL_MS = 2000;

/** Where firmware, boot loaders, initial RAM disks and kernels give up. */
const FAILURE = new RegExp(
  [
    "No bootable (device|option)",
    "UEFI Interactive Shell",
    "Start PXE over IPv",
    "Security Violation",
    "bad shim signature",
    "grub rescue>",
    "Minimal BASH-like line editing",
    "Kernel panic - not syncing",
    "Dropping to a shell",
    "(You are in|Entering) emergency mode",
    "Launching initramfs emergency recovery shell",
    "mountroot>",
    "Enter full pathname of shell",
  ].join("|"),
);
const KERNEL = /Linux version \d|---<<BOOT>>---|^\[ *\d+\.\d{6}\] /;
/** A server's owner may have repaired and restarted it. */
const RESTART = /Linux version \d|---<<BOOT>>---/;
const PROMPT = /\blogin: /;
const CLOUD_INIT = /Cloud-init v\. \S+ (running|finished)/;

export interface Boot {
  /** Its console, from its kernel's last start on. */
  readonly lines: readonly string[];
  readonly counters: Diagnostics;
  /** What shows that its system runs. */
  readonly sign: string | undefined;
}

async function consoleOf(admin: OpenStack, id: string): Promise<string[]> {
  const log = await admin.post<string>(COMPUTE, `/servers/${id}/action`, "output", {
    "os-getConsoleOutput": {},
  });
  // Nova removes the escape character, and leaves the rest of a terminal's sequences.
  const lines = log.replace(/\p{Cc}?\[[\d;=?]*[HJKhlm]/gu, "").split(/[\r\n]+/);
  return lines.slice(
    Math.max(
      0,
      lines.findLastIndex((line) => RESTART.test(line)),
    ),
  );
}

const total = <K extends string>(all: readonly Record<K, number | null>[], key: K): number =>
  all.reduce((sum, each) => sum + (each[key] ?? 0), 0);

function fail({ name }: Server, id: string, what: string): never {
  refuse(
    name,
    `it doesn't boot: ${what}`,
    `see openstack console url show ${id}. Repair it there, or correct the plan and delete the new server. Then run the command again`,
  );
}

/** @throws Error if its console shows a failure. */
async function look(admin: OpenStack, server: Server, id: string): Promise<Boot> {
  const [lines, counters] = [await consoleOf(admin, id), await diagnosticsOf(admin, id)];
  const last = (pattern: RegExp): number => lines.findLastIndex((line) => pattern.test(line));
  if (last(FAILURE) > last(PROMPT))
    fail(server, id, `its console shows "${lines[last(FAILURE)]!.trim().slice(0, 200)}"`);
  if (last(PROMPT) >= 0) return { lines, counters, sign: "its console shows a login prompt" };
  // A kernel that writes there will also tell how its boot ends.
  const isDue = last(KERNEL) < 0 || counters.uptime >= stretched(BOOT_SECONDS);
  const sends = server.ports.some(({ enabled }) => enabled);
  const works =
    total(counters.disk_details, "write_bytes") >= MIB &&
    (!sends || total(counters.nic_details, "tx_packets") > 0);
  const sign = `it writes to its disks${sends ? " and sends packets" : ""}`;
  return { lines, counters, sign: isDue && works ? sign : undefined };
}

/** Looks until it has seen enough, or until the server is that old. */
async function watch(
  admin: OpenStack,
  server: Server,
  id: string,
  seconds: number,
  isEnough: (boot: Boot) => boolean,
): Promise<Boot> {
  // For a cloud whose clocks differ.
  const end = Date.now() + 1000 * stretched(seconds);
  for (;;) {
    const boot = await look(admin, server, id).catch(async (error: unknown) => {
      // Nova shows neither of a server that is off, and learns of that only later.
      if (error instanceof ApiError && [404, 409].includes(error.status))
        fail(server, id, `it has stopped, and is ${(await getServer(admin, id)).status}`);
      throw error;
    });
    if (isEnough(boot) || boot.counters.uptime >= stretched(seconds) || Date.now() > end)
      return boot;
    await setTimeout(stretched(POLL_MS));
  }
}

/** @throws Error if it has failed. Without a sign, nothing tells. */
export async function watchBoot(admin: OpenStack, server: Server, id: string): Promise<Boot> {
  const boot = await watch(admin, server, id, BOOT_SECONDS, ({ sign }) => sign !== undefined);
  const read = total(boot.counters.disk_details, "read_bytes");
  // The BIOS and boot loaders complain only on the screen. Another system may be that small.
  if (
    !boot.sign &&
    server.system !== "other" &&
    boot.counters.disk_details.length > 0 &&
    read < MIB
  )
    fail(server, id, `it has read only ${Math.ceil(read / 1024)} KiB from its disks`);
  return boot;
}

/** Whether its first boot has ended in time: its console says so, or its disks have come to rest. */
export async function awaitRest(admin: OpenStack, server: Server, id: string): Promise<boolean> {
  let busy = { bytes: -Infinity, at: 0 };
  function isAtRest({ counters: { disk_details: disks, uptime }, lines }: Boot): boolean {
    const bytes = total(disks, "read_bytes") + total(disks, "write_bytes");
    if (Math.abs(bytes - busy.bytes) >= MIB) busy = { bytes, at: uptime };
    const cloudInit = lines.map((line) => CLOUD_INIT.exec(line)?.[1]).findLast(Boolean);
    // A converted system has work to do after its prompt.
    const hasEnded =
      !server.convert && cloudInit !== "running" && lines.some((line) => PROMPT.test(line));
    return hasEnded || uptime - busy.at >= stretched(QUIET_SECONDS);
  }
  return isAtRest(await watch(admin, server, id, FIRST_BOOT_SECONDS, isAtRest));
}
