import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { eventually, Final } from "../../../components/access/openstack";
import { scriptPath } from "../../../components/util/paths";
import { quoted } from "../../../components/util/text";
import { blockNode, fileName, type LocalDisk, sizeOf } from "./disk";
import type { Server } from "./plan";
import { digest, lastWords, need, output } from "./tools";

/**
 * Changes a server's system for its new hardware. The converters run the server's own programs, so they get no privileges: they read
 * its disks through read-only sockets, and write to overlays.
 */

/** Chosen. Without KVM, a small server takes ten minutes. */
const SECONDS = 4 * 3600;
/** /tmp may be in memory. */
const SCRATCH = "/var/tmp";
const KVM = "/dev/kvm";
/** No child outlives a killed import. */
const BOUND = ["setpriv", "--pdeathsig=TERM"];

export function needConverters({ adjust, convert }: Server): void {
  // Debian 12's virt-v2v needs nbdkit, but doesn't depend on it.
  if (convert) need("virt-v2v-in-place", "nbdkit");
  if (adjust) need("virt-customize");
  if (adjust || convert) need("qemu-nbd", "setpriv");
}

/** Begins a command that works in this folder. Root hands the folder to nobody. */
function unprivileged(folder: string): string[] {
  if (process.getuid!() !== 0) return [...BOUND, "--no-new-privs"];
  execFileSync("chown", ["--no-dereference", "-R", "nobody:", folder]);
  const { gid, uid } = fs.statSync(folder);
  const kvm = fs.statSync(KVM, { throwIfNoEntry: false })?.gid;
  return [
    ...BOUND,
    "--no-new-privs",
    `--reuid=${uid}`,
    `--regid=${gid}`,
    kvm ? `--groups=${kvm}` : "--clear-groups",
  ];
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

function adjustment({ ports }: Server): string {
  // With a new MAC address, nothing ties a port to a name.
  const lines = ports.flatMap(({ addresses, interface: name = "-", mac }) =>
    mac ? [mac, name, ...addresses].join(" ") : [],
  );
  return fs
    .readFileSync(scriptPath("import/adjust.sh"), "utf8")
    .replace("\n", () => `\nPORTS=${quoted(lines.join("\n"))}\n`);
}

async function serve(disk: LocalDisk, socket: string, children: ChildProcess[]): Promise<void> {
  const [program, ...args] = [
    ...BOUND,
    "qemu-nbd",
    "--read-only",
    "--persistent",
    "--shared=0",
    `--socket=${socket}`,
    `--pid-file=${socket}.pid`,
    fileName(blockNode(disk)),
  ];
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
  children.push(child);
  const complaints = text(child.stderr);
  const isReady = async (): Promise<true | undefined> => {
    if (child.exitCode !== null) throw new Final(`${disk.file}: ${lastWords(await complaints)}`);
    return fs.existsSync(`${socket}.pid`) || undefined;
  };
  await eventually(`qemu-nbd to open ${disk.file}`, 60, isReady, 50);
}

/** Writes a file for each disk, with what has changed. */
export async function convert(
  server: Server,
  disks: readonly LocalDisk[],
  results: readonly string[],
): Promise<void> {
  // Two sources can have the same id, so the name also depends on where the results go.
  const prefix = `openstack-ha-import-${digest(process.getuid!(), server.id, path.dirname(results[0]!))}-`;
  // A killed conversion leaves its folder.
  for (const name of fs.readdirSync(SCRATCH).filter((each) => each.startsWith(prefix)))
    fs.rmSync(path.join(SCRATCH, name), { recursive: true });
  const folder = fs.mkdtempSync(path.join(SCRATCH, prefix));
  const children: ChildProcess[] = [];
  try {
    const overlays = disks.map((_, i) => path.join(folder, `${i}.qcow2`));
    for (const [i, disk] of disks.entries()) {
      const socket = path.join(folder, `${i}.nbd`);
      await serve(disk, socket, children);
      const create = [
        "qemu-img",
        "create",
        "-u",
        "-f",
        "qcow2",
        "-F",
        "raw",
        "-b",
        `nbd+unix:///?socket=${socket}`,
      ];
      await output(server.name, [...create, overlays[i]!, String(await sizeOf(disk))], 60);
    }
    fs.writeFileSync(path.join(folder, "domain.xml"), domain(server, overlays));
    fs.writeFileSync(path.join(folder, "adjust.sh"), adjustment(server));
    const begin = unprivileged(folder);
    // The rest of the environment has passwords.
    const passed = Object.entries(process.env).filter(([name]) =>
      /^(PATH$|LIBGUESTFS_|VIRTIO_WIN$|VIRT_TOOLS_)/.test(name),
    );
    const env = {
      // A virtual machine without these flags can have a /dev/kvm on which the converter's kernel never starts.
      ...(!/\b(?:svm|vmx)\b/.test(fs.readFileSync("/proc/cpuinfo", "utf8")) && {
        LIBGUESTFS_BACKEND_SETTINGS: "force_tcg",
      }),
      ...Object.fromEntries(passed),
      HOME: folder,
      LIBGUESTFS_BACKEND: "direct",
      LIBGUESTFS_CACHEDIR: folder,
      TMPDIR: folder,
    };
    const run = (...command: readonly string[]): Promise<string> =>
      output(`${command[0]!} failed for ${server.name}`, [...begin, ...command], SECONDS, {
        cwd: folder,
        env,
      });
    if (server.convert)
      await run("virt-v2v-in-place", "--root", "first", "-i", "libvirtxml", "domain.xml");
    if (server.adjust)
      await run(
        "virt-customize",
        "--no-network",
        "--format",
        "qcow2",
        ...overlays.flatMap((each) => ["-a", each]),
        "--run",
        path.join(folder, "adjust.sh"),
      );
    for (const [i, overlay] of overlays.entries()) {
      if (!fs.lstatSync(overlay).isFile())
        throw new Error(
          `the conversion of ${server.name} has replaced a disk by a link. Fix: don't import this server`,
        );
      fs.copyFileSync(overlay, results[i]!);
    }
  } catch (error) {
    const { message } = error as Error;
    if (message.includes("Fix:")) throw error;
    throw new Error(
      `${message}. Fix: correct that, or set convert and adjust to false if the server boots as it is`,
      { cause: error },
    );
  } finally {
    await Promise.all(children.filter((child) => child.kill()).map((child) => once(child, "exit")));
    fs.rmSync(folder, { recursive: true, force: true });
  }
}
