import * as fs from "node:fs";
import * as path from "node:path";
import type { Server } from "../plan";
import { need } from "../tools";
import type { System } from "./inspect";
import type { Sandbox } from "./sandbox";

/** What virt-v2v needs for Windows. Without the drivers it only warns, and the server can't read its disk. */

/** The folders of virtio-win, by a source's word: that of Proxmox, then of vSphere and of VirtualBox. Proxmox's stand for several versions. */
const FOLDERS: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^(wxp$|winxp|windowsxp)/, ["xp"]],
  [/^(w2k3$|winnet|windows2003)/, ["2k3"]],
  [/^(w2k8$|wvista$|winlonghorn|winvista|windowsvista)/, ["2k8"]],
  [/^win7$/, ["w7", "2k8r2"]],
  [/^win8$/, ["w8", "w8.1", "2k12", "2k12r2"]],
  [/^win10$/, ["w10", "2k16", "2k19"]],
  [/^win11$/, ["w11", "2k22", "2k25"]],
  [/^windows7server/, ["2k8r2"]],
  [/^windows2008/, ["2k8", "2k8r2"]],
  [/^windows7/, ["w7"]],
  [/^(windows8server|windows2012)/, ["2k12", "2k12r2"]],
  [/^windows8/, ["w8", "w8.1"]],
  [/^(windows9server|windows2016)/, ["2k16"]],
  [/^windows(9|10)/, ["w10"]],
  [/^windows11/, ["w11"]],
  [/^(windows2022srvnext|windows2025)/, ["2k25"]],
  [/^(windows2019srvnext|windows2022)/, ["2k22"]],
  [/^windows2019/, ["2k19"]],
];

const FOLDER = /^(xp|w\d+(\.1)?|2k\d+(r2)?)$/;

/** As virt-v2v recognises them. */
const DRIVERS = {
  disk: /\/(viostor|virtio_blk|vrtioblk)\.sys$/,
  network: /\/(netkvm|virtio_net)\.inf$/,
};

export interface Windows {
  /** It is one of these. None means unknown. */
  readonly folders: readonly string[];
  readonly architecture: "amd64" | "x86";
}

export function inspectedWindows({ architecture, version }: System): Windows {
  const folder = version
    .replace(/^win(?=xp|2k)/, "")
    .replace(/^win(?=\d)/, "w")
    .replace("2k3r2", "2k3")
    .replace("winvista", "2k8");
  return {
    folders: FOLDER.test(folder) ? [folder] : [],
    architecture: architecture === "i386" ? "x86" : "amd64",
  };
}

export function describedWindows({ systemVersion = "" }: Server): Windows {
  const word = systemVersion.toLowerCase();
  const is32Bits = word === "wxp" || (/^windows|guest$/.test(word) && !word.includes("64"));
  return {
    folders: FOLDER.test(word) ? [word] : (FOLDERS.find(([words]) => words.test(word))?.[1] ?? []),
    architecture: is32Bits ? "x86" : "amd64",
  };
}

const GET_DRIVERS = "set VIRTIO_WIN to the path of a virtio-win ISO";

/** Where virt-v2v looks. */
function driversPlace(): string {
  const { VIRTIO_WIN } = process.env;
  const usual = ["/usr/share/virtio-win/virtio-win.iso", "/usr/share/virtio-win"];
  const place = VIRTIO_WIN ? path.resolve(VIRTIO_WIN) : usual.find(fs.existsSync);
  if (place && fs.existsSync(place)) return place;
  throw new Error(
    `Windows needs virtio drivers, and ${place ? `there is no ${place}` : "VIRTIO_WIN is not set"}. Fix: ${GET_DRIVERS}`,
  );
}

/** The paths in the ISO or folder, in lower case, as far as the converters' account can read them. */
export async function driverFiles({ run }: Sandbox): Promise<string[]> {
  const place = driversPlace();
  const isFolder = fs.statSync(place).isDirectory();
  if (!isFolder) need("virt-ls");
  const command = isFolder
    ? ["find", "-L", place, "-type", "f", "-readable", "-printf", "%P\\n"]
    : ["virt-ls", "--format=raw", "-a", place, "-m", "/dev/sda", "-R", "/"];
  try {
    const { stdout } = await run(`the converters can't read ${place}`, ...command);
    return stdout.split("\n").map((line) => `/${line.toLowerCase()}`);
  } catch (error) {
    throw new Error(`${(error as Error).message}. Fix: ${GET_DRIVERS} that every user can read`, {
      cause: error,
    });
  }
}

export function checkDrivers({ architecture, folders }: Windows, files: readonly string[]): void {
  const fitting = files.filter((file) =>
    (architecture === "x86" ? /\/(x86|i386)\// : /\/amd64\//).test(file),
  );
  for (const folder of folders.length > 0 ? folders : [undefined]) {
    const own = fitting.filter((file) => !folder || file.includes(`/${folder}/`));
    const [lacking] =
      Object.entries(DRIVERS).find(([, driver]) => !own.some((file) => driver.test(file))) ?? [];
    const otherwise = `, or set systemVersion in the plan to the one of ${folders.join(", ")} that it is`;
    if (lacking)
      throw new Error(
        `${driversPlace()} has no ${lacking} driver for Windows${folder ? ` ${folder}` : ""} (${architecture}). Fix: ${GET_DRIVERS} that has one${folders.length > 1 ? otherwise : ""}`,
      );
  }
}

/** virt-v2v installs the drivers with a service that runs at the first boot. Debian 12 has no package of it. */
export async function checkFirstBootService({ run }: Sandbox): Promise<void> {
  const folder = path.resolve(process.env.VIRT_TOOLS_DATA_DIR ?? "/usr/share/virt-tools");
  const services = ["rhsrvany.exe", "pvvxsvc.exe"].map((name) => path.join(folder, name));
  const { stdout } = await run(
    `the converters can't look into ${folder}`,
    ...["sh", "-c", 'for file; do [ ! -r "$file" ] || echo found; done', "-", ...services],
  );
  if (!stdout)
    throw new Error(
      `Windows needs ${services[0]!}, which the converters can't find or read. Fix: install rhsrvany, or set VIRT_TOOLS_DATA_DIR to a folder with that file`,
    );
}
