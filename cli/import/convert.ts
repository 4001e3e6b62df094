import * as fs from "node:fs";
import * as path from "node:path";
import { scriptPath } from "../../components/util/paths";
import { printable, quoted } from "../../components/util/text";
import { type System, systemsOn, tryAppliance } from "./conversion/inspect";
import { checkRoom, inSandbox, type Sandbox } from "./conversion/sandbox";
import {
  checkDrivers,
  checkFirstBootService,
  describedWindows,
  driverFiles,
  inspectedWindows,
} from "./conversion/windows";
import type { LocalDisk } from "./disk";
import type { Server } from "./plan";
import { isInstalled, need, type Say } from "./tools";

/** Changes a server's system for its new hardware. */

/** The converters know only Linux and Windows. */
export const isConverted = ({ adjust, convert, system }: Server): boolean =>
  system !== "other" && (convert || (adjust && system !== "windows"));

function needConverters(server: Server): void {
  // Debian 12's virt-v2v needs nbdkit, but doesn't depend on it.
  if (server.convert) need("virt-v2v-in-place", "nbdkit");
  if (server.adjust) need("virt-customize");
  need("qemu-nbd", "setpriv");
}

/** It comes with virt-customize. virt-v2v works without it, and refuses other systems itself. */
const canInspect = (): boolean => isInstalled("virt-inspector");

const AS_IT_IS = "set convert and adjust to false if the server boots as it is";

async function withFix<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const { message } = error as Error;
    if (message.includes("Fix:")) throw error;
    throw new Error(`${message}. Fix: correct that, or ${AS_IT_IS}`, { cause: error });
  }
}

/** @throws Error if the plan counts on a change that can't be made to them. */
async function inspect(sandbox: Sandbox, { convert, name }: Server): Promise<System[]> {
  const systems = await systemsOn(sandbox, name);
  const kind = systems[0]?.kind;
  if (!kind)
    throw new Error(
      `${name}: expected Linux or Windows on its disks, got no system that the converters know. Fix: ${AS_IT_IS}`,
    );
  if (convert && kind !== "linux" && kind !== "windows")
    throw new Error(
      `${name}: expected Linux or Windows to convert, got ${kind}. Fix: set its system to other, and each disk's bus to the one that it had`,
    );
  return systems;
}

/** Changes nothing. Tries what can be tried of these servers' conversions while they still run. */
export async function tryConverters(all: readonly Server[], say: Say): Promise<void> {
  for (const server of all.filter((each) => (each.convert || each.adjust) && !isConverted(each)))
    say(`${server.name}: its system is ${server.system!}, so it is copied unchanged`);
  const servers = all.filter(isConverted);
  if (servers.length === 0) return;
  servers.forEach(needConverters);
  checkRoom();
  const filesOf = ({ disks }: Server): LocalDisk[] =>
    disks.flatMap(({ from }) => ("file" in from ? [from] : []));
  const canLookAt = (server: Server): boolean =>
    canInspect() && "file" in (server.disks[0]?.from ?? {});
  const key = ["trial", ...servers.flatMap(({ disks }) => JSON.stringify(disks))];
  await inSandbox(key, [], async (sandbox) => {
    if (!canInspect())
      say("not checked: whether the converters' VM starts, which needs guestfs-tools");
    else if (!servers.some(canLookAt)) await tryAppliance(sandbox);
    let drivers: string[] | undefined;
    for (const server of servers) {
      const { convert, disks, name, system = disks[0]?.properties.os_type } = server;
      const [found] = canLookAt(server)
        ? await withFix(inSandbox([...key, name], filesOf(server), (own) => inspect(own, server)))
        : [];
      if (!found) say(`${name}: not checked: whether the converters can change its system`);
      if (!convert || (found?.kind ?? system) !== "windows") continue;
      const windows = found ? inspectedWindows(found) : describedWindows(server);
      try {
        checkDrivers(windows, (drivers ??= await driverFiles(sandbox)));
        await checkFirstBootService(sandbox);
      } catch (error) {
        throw new Error(`${name}: ${(error as Error).message}`, { cause: error });
      }
      if (windows.folders.length === 0)
        say(
          `${name}: not checked: whether the virtio drivers fit its Windows. Set its systemVersion, such as 2k22 or w11`,
        );
    }
  });
}

function domain({ firmware }: Server, overlays: readonly string[]): string {
  const disks = overlays.map((file, i) => {
    const letters = (i < 26 ? [i] : [Math.floor(i / 26) - 1, i % 26]).map((n) =>
      String.fromCharCode(97 + n),
    );
    return `<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='${file}'/><target dev='sd${letters.join("")}' bus='scsi'/></disk>`;
  });
  return `<domain type='kvm'><name>imported</name><memory>1048576</memory><vcpu>1</vcpu>
<os${firmware === "uefi" ? " firmware='efi'" : ""}><type arch='x86_64'>hvm</type></os>
<devices>${disks.join("\n")}</devices></domain>\n`;
}

function adjustment({ ports, publicKey }: Server): string {
  // With a new MAC address, nothing ties a port to a name.
  const lines = ports.flatMap(({ addresses, interface: name = "-", mac }) =>
    mac ? [mac, name, ...addresses].join(" ") : [],
  );
  const variables = `PORTS=${quoted(lines.join("\n"))}\nHAS_KEY=${publicKey ? "yes" : ""}`;
  return fs
    .readFileSync(scriptPath("import/adjust.sh"), "utf8")
    .replace("\n", () => `\n${variables}\n`);
}

/** virt-v2v then plans for an IDE disk or an emulated card, and succeeds. The server gets neither. */
const LACKS_DRIVERS = /no virtio .*driver|slower emulated device|does not have virtio drivers/;

/** Passes on a converter's warnings. @throws Error if the server lacks a driver. */
function heed({ name }: Server, printed: string, say: Say): void {
  // A message can have several lines, and a line of progress begins with its time.
  const messages = printed
    .split(/^(?=virt-[\w-]+: |\[ *[\d.]+\] )/m)
    .map((each) => printable(each.trim().replace(/\s+/g, " ")));
  const lack = messages.find((each) => LACKS_DRIVERS.test(each));
  if (lack)
    throw new Error(
      `${name} lacks virtio drivers after its conversion: ${lack.replace(/\.$/, "")}. Fix: for Windows, set VIRTIO_WIN to a virtio-win ISO with its drivers. In Linux, install a kernel with virtio`,
    );
  for (const each of messages) if (/^virt-[\w-]+: warning: /.test(each)) say(`${name}: ${each}`);
}

async function change(sandbox: Sandbox, server: Server, say: Say): Promise<void> {
  const { drives, overlays, run, write } = sandbox;
  const { adjust, convert, name } = server;
  const systems = canInspect() ? await inspect(sandbox, server) : [];
  const converter = async (...command: readonly string[]): Promise<void> => {
    heed(server, (await run(`${command[0]!} failed for ${name}`, ...command)).both, say);
  };
  if (convert && systems.length > 1)
    say(`${name}: its disks have ${systems.length} systems, and only the first is converted`);
  if (convert) {
    const file = write("domain.xml", domain(server, overlays));
    await converter("virt-v2v-in-place", "--root", "first", "-i", "libvirtxml", file);
  }
  if (!adjust) return;
  // virt-customize would write to each system that it finds.
  const other = systems.find(({ kind }) => kind !== "linux");
  if (other) say(`${name}: not adjusted, because its disks have ${other.kind}`);
  else {
    const script = write("adjust.sh", adjustment(server));
    await converter("virt-customize", "--no-network", ...drives, "--run", script);
  }
}

/** Writes a file for each disk, with what has changed. */
export function convert(
  server: Server,
  disks: readonly LocalDisk[],
  results: readonly string[],
  say: Say,
): Promise<void> {
  // Two sources can have the same id, so the key also has where the results go.
  const key = [server.id, path.dirname(results[0]!)];
  return withFix(
    inSandbox(key, disks, async (sandbox) => {
      if (isConverted(server)) await change(sandbox, server, say);
      for (const [i, overlay] of sandbox.overlays.entries()) {
        if (!fs.lstatSync(overlay).isFile())
          throw new Error(
            `the conversion of ${server.name} has replaced a disk by a link. Fix: don't import this server`,
          );
        fs.copyFileSync(overlay, results[i]!);
      }
    }),
  );
}
