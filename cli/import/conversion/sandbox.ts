import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { eventually, Final } from "../../../components/access/openstack";
import { blockNode, fileName, type LocalDisk, sizeOf } from "../disk";
import { digest, GIB, gib, lastWords, output } from "../tools";

/**
 * Where the converters work. They run a server's own programs, so they get no privileges: they read its disks through read-only sockets,
 * and write to overlays.
 */

export interface Sandbox {
  /** Adds a file that the converters can read. @returns its path. */
  readonly write: (name: string, content: string) => string;
  /** A qcow2 file for each disk. */
  readonly overlays: readonly string[];
  /** The same, as arguments for libguestfs's programs. */
  readonly drives: readonly string[];
  /** @returns what it prints on standard output, and on both streams. */
  readonly run: (about: string, ...command: readonly string[]) => Promise<Printed>;
}

interface Printed {
  readonly stdout: string;
  readonly both: string;
}

/** Chosen. Without KVM, a small server takes ten minutes. */
const SECONDS = 4 * 3600;
/** /tmp may be in memory. */
const SCRATCH = "/var/tmp";
/** virt-v2v asks for 1 GiB, and the appliance takes half as much. */
const ROOM_BYTES = 2 * GIB;
const KVM = "/dev/kvm";
/** No child outlives a killed import. */
const BOUND = ["setpriv", "--pdeathsig=TERM"];

export function checkRoom(): void {
  const { bavail, bsize } = fs.statfsSync(SCRATCH);
  if (bavail * bsize < ROOM_BYTES)
    throw new Error(
      `${SCRATCH}: expected ${gib(ROOM_BYTES)} free for a conversion, got ${gib(bavail * bsize)}. Fix: make room there`,
    );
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

/** The rest of this process's environment has passwords. */
function environment(folder: string): NodeJS.ProcessEnv {
  const passed = Object.entries(process.env).flatMap(([name, value]): [string, string][] => {
    if (!value) return [];
    // The converters work in another folder.
    if (/^(VIRTIO_WIN|VIRT_TOOLS_DATA_DIR)$/.test(name)) return [[name, path.resolve(value)]];
    return /^(PATH$|LIBGUESTFS_|VIRT_TOOLS_)/.test(name) ? [[name, value]] : [];
  });
  return {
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

/** @param key The next sandbox with this key deletes what a killed one has left. */
export async function inSandbox<T>(
  key: readonly string[],
  disks: readonly LocalDisk[],
  work: (sandbox: Sandbox) => Promise<T>,
): Promise<T> {
  const prefix = `openstack-ha-import-${digest(process.getuid!(), ...key)}-`;
  for (const name of fs.readdirSync(SCRATCH).filter((each) => each.startsWith(prefix)))
    fs.rmSync(path.join(SCRATCH, name), { recursive: true });
  const folder = fs.mkdtempSync(path.join(SCRATCH, prefix));
  const children: ChildProcess[] = [];
  try {
    const overlays = disks.map((_, i) => path.join(folder, `${i}.qcow2`));
    for (const [i, disk] of disks.entries()) {
      const socket = path.join(folder, `${i}.nbd`);
      await serve(disk, socket, children);
      const backing = ["-u", "-F", "raw", "-b", `nbd+unix:///?socket=${socket}`];
      const size = String(await sizeOf(disk));
      await output(
        disk.file,
        ["qemu-img", "create", "-f", "qcow2", ...backing, overlays[i]!, size],
        60,
      );
    }
    const begin = unprivileged(folder);
    const run: Sandbox["run"] = async (about, ...command) => {
      const chunks: Buffer[] = [];
      const stdout = await output(about, [...begin, ...command], SECONDS, {
        cwd: folder,
        env: environment(folder),
        onOutput: (data) => chunks.push(data),
      });
      return { stdout, both: Buffer.concat(chunks).toString() };
    };
    const drives = ["--format=qcow2", ...overlays.flatMap((each) => ["-a", each])];
    const write: Sandbox["write"] = (name, content) => {
      const file = path.join(folder, name);
      // A converter may have left a link with this name.
      const handle = fs.openSync(file, "wx");
      fs.writeFileSync(handle, content);
      fs.fchmodSync(handle, 0o644);
      fs.closeSync(handle);
      return file;
    };
    return await work({ drives, overlays, run, write });
  } finally {
    await Promise.all(children.filter((child) => child.kill()).map((child) => once(child, "exit")));
    fs.rmSync(folder, { recursive: true, force: true });
  }
}
