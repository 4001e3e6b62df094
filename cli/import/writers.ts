import * as fs from "node:fs";
import * as path from "node:path";
import { printable } from "../../components/util/text";

/** Finds what can write to a disk on this machine. QEMU's lock isn't enough, because Proxmox turns it off. */

/** QEMU locks this byte of a disk that it may write to. It would let others read a raw disk meanwhile. */
const WRITE_LOCK = 101;

/** Other machines can write to these. By the numbers of statfs(2). */
const SHARED: Readonly<Record<number, string | undefined>> = {
  0x6969: "NFS",
  0xc36400: "CephFS",
  0x1021997: "9p",
  0x1161970: "GFS2",
  0x65735546: "FUSE",
  0x7461636f: "OCFS2",
  0xfe534d42: "SMB",
  0xff534d42: "SMB",
};

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** The same for all paths of a file or a device. */
function identity(file: string): string {
  const stat = fs.statSync(file, { bigint: true });
  return stat.isBlockDevice() ? `device ${stat.rdev}` : `file ${stat.dev} ${stat.ino}`;
}

/** What `look` returns, unless its file is gone. */
function unlessGone<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (["ENOENT", "ESRCH", "ESTALE"].includes(codeOf(error) ?? "")) return undefined;
    throw error;
  }
}

const read = (file: string): string => fs.readFileSync(file, "utf8").trim();

/** Everyone can see locks, also those of processes that are hidden. */
function isLockedByQemu(file: string): boolean {
  const inode = String(fs.statSync(file, { bigint: true }).ino);
  return [...read("/proc/locks").matchAll(/OFDLCK.*:(\d+) (\d+) (\d+)$/gm)].some(
    ([, of, first, last]) =>
      of === inode && Number(first) <= WRITE_LOCK && WRITE_LOCK <= Number(last),
  );
}

/** The identities of a file, or of a device and its partitions. */
function withPartitions(file: string): string[] {
  if (!fs.statSync(file).isBlockDevice()) return [identity(file)];
  const folder = `/sys/class/block/${path.basename(fs.realpathSync(file))}`;
  const partitions = (unlessGone(() => fs.readdirSync(folder)) ?? [])
    .filter((name) => fs.existsSync(`${folder}/${name}/partition`))
    .flatMap((name) => unlessGone(() => identity(`/dev/${name}`)) ?? []);
  return [identity(file), ...partitions];
}

function writes(pid: string, identities: readonly string[]): boolean {
  return fs.readdirSync(`/proc/${pid}/fd`).some((fd) =>
    unlessGone(() => {
      const link = `/proc/${pid}/fd/${fd}`;
      // The link's own mode shows how the file was opened.
      const isForWriting = (fs.lstatSync(link).mode & fs.constants.S_IWUSR) !== 0;
      return (
        isForWriting && fs.readlinkSync(link).startsWith("/") && identities.includes(identity(link))
      );
    }),
  );
}

function loopDeviceOf(file: string): string | undefined {
  return (unlessGone(() => fs.readdirSync("/sys/block")) ?? []).find((name) => {
    const backing = unlessGone(() => read(`/sys/block/${name}/loop/backing_file`));
    return backing === fs.realpathSync(file) && read(`/sys/block/${name}/ro`) === "0";
  });
}

/** The kernel refuses an exclusive open of a device that is mounted, or is a part of another. */
function isClaimed(device: string): boolean {
  try {
    fs.closeSync(fs.openSync(device, fs.constants.O_RDONLY | fs.constants.O_EXCL));
    return false;
  } catch (error) {
    if (codeOf(error) === "EBUSY") return true;
    throw error;
  }
}

/** @returns what it could not check. @throws Error if something can write to it. */
export function checkNoWriter(file: string): string[] {
  function refuse(what: string, fix: string): never {
    throw new Error(printable(`${file}: ${what}. Fix: ${fix}`));
  }
  if (isLockedByQemu(file)) refuse("a running VM uses it", "shut the VM down");
  const identities = withPartitions(file);
  let hasHidden = process.geteuid!() !== 0;
  for (const pid of fs.readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    let program;
    try {
      program = unlessGone(() => writes(pid, identities) && read(`/proc/${pid}/comm`));
    } catch {
      hasHidden = true;
    }
    if (program)
      refuse(
        `${program} (process ${pid}) has it open for writing`,
        "shut its VM down, or end that program",
      );
  }
  const loop = loopDeviceOf(file);
  if (loop) refuse(`/dev/${loop} can write to it`, `unmount it, and run losetup -d /dev/${loop}`);
  const isDevice = fs.statSync(file).isBlockDevice();
  if (isDevice && isClaimed(file))
    refuse("it is mounted, or a part of another device", "release what lsblk shows on it");
  const shared = isDevice ? "a device" : SHARED[fs.statfsSync(file).type];
  return [
    ...(hasHidden ? [`whether a program that this user can't look into writes to ${file}`] : []),
    ...(shared ? [`whether another machine writes to ${file} (${shared})`] : []),
  ];
}
