import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { eventually, Final } from "../../../../components/access/openstack";
import { isUnreached, needHostFiles, onHost, sshConfig } from "../../../../components/access/ssh";
import {
  type Cloud,
  type HostConfig,
  hostsWith,
  presentHosts,
} from "../../../../components/config";
import { BACKEND, cephBackends } from "../../../../components/config/backends";
import { asRoot } from "../../../../components/core/document";
import { clusterOf } from "../../../../components/shared/ceph-client/cluster";
import { scriptPath } from "../../../../components/util/paths";
import { quoted } from "../../../../components/util/text";
import { blockNode, fileName, type LocalDisk, sizeOf } from "../disk";
import { GIB, lastWords, MIB, output, secondsFor } from "../tools";

/** Writes into a volume's image in Ceph. qemu-img reads the disk here, and sends what isn't empty through SSH to qemu-nbd on a compute host. */

export interface Ceph {
  /** By Cinder's backend. */
  readonly pools: Readonly<Record<string, string>>;
  /** Whether Cinder has other backends too. */
  readonly hasOthers: boolean;
  /** Of QEMU's driver. */
  readonly options: string;
  readonly sshConfig: string;
  readonly host: Pick<HostConfig, "name" | "ssh">;
}

const OTHERWISE = "or add --through-glance";

/** Through the first compute host that answers. */
export async function cephOf(cloud: Cloud): Promise<Ceph | undefined> {
  if (cephBackends(cloud).length === 0) return undefined;
  needHostFiles(cloud.stack);
  const { conf, pools, tiers, users } = clusterOf(cloud);
  for (const host of presentHosts(hostsWith(cloud, "compute"))) {
    try {
      await onHost(cloud.stack, host, "true", { limitSeconds: 60 });
    } catch (error) {
      if (isUnreached(error)) continue;
      throw error;
    }
    return {
      pools: {
        [BACKEND]: pools.volumes,
        ...Object.fromEntries(tiers.map(({ name, pool }) => [name, pool])),
      },
      hasOthers: cloud.volumeBackends.length > 0,
      options: `id=${users.cinder}:conf=${conf}`,
      sshConfig: sshConfig(cloud.stack),
      host,
    };
  }
  throw new Error(`no compute host answers to SSH. Fix: see ./cloud status, ${OTHERWISE}`);
}

/** serve-volume.sh ends after two silent minutes. */
const HEARTBEAT_MS = 20_000;

/** @param work Gets a socket on this machine. */
async function withVolume(
  ceph: Ceph,
  image: string,
  work: (socket: string) => Promise<void>,
): Promise<void> {
  const [here, there] = [
    fs.mkdtempSync(path.join(os.tmpdir(), "import-")),
    `/tmp/openstack-ha-import-${randomUUID()}`,
  ];
  const socket = path.join(here, "nbd");
  const words = [
    "bash",
    "-c",
    fs.readFileSync(scriptPath("import/serve-volume.sh"), "utf8"),
    "serve-volume",
    there,
    `rbd:${image}:${ceph.options}`,
  ];
  // AES has processor instructions, and OpenSSH's first choice has none.
  const options = [
    "-F",
    ceph.sshConfig,
    "-c",
    "^aes128-gcm@openssh.com",
    "-o",
    "BatchMode=yes",
    "-o",
    "ExitOnForwardFailure=yes",
  ];
  const ssh = spawn("ssh", [
    ...options,
    "-L",
    `${socket}:${there}/nbd`,
    ceph.host.name,
    asRoot(ceph.host, words.map(quoted).join(" ")),
  ]);
  const [complaints, ended] = [text(ssh.stderr), once(ssh, "close")];
  // The copy fails too, with the reason.
  ssh.stdin.on("error", () => undefined);
  const heartbeat = setInterval(() => ssh.stdin.write("\n"), HEARTBEAT_MS);
  let said = "";
  ssh.stdout.on("data", (data: Buffer) => (said += data.toString()));
  const isReady = (): Promise<true | undefined> =>
    ssh.exitCode === null
      ? Promise.resolve(/^ready$/m.test(said) || undefined)
      : Promise.reject(new Final(`${ceph.host.name} can't open ${image}`));
  const close = async (): Promise<void> => {
    clearInterval(heartbeat);
    ssh.stdin.end();
    const impatience = setTimeout(() => ssh.kill(), HEARTBEAT_MS);
    await ended;
    clearTimeout(impatience);
    fs.rmSync(here, { recursive: true });
  };
  try {
    await eventually(`${ceph.host.name} to open ${image}`, 660, isReady, 20);
    await work(socket);
  } catch (error) {
    await close();
    const { message } = error as Error;
    if (message.includes("Fix:")) throw error;
    throw new Error(
      `${[message, lastWords(await complaints)].filter(Boolean).join(". ")}. Fix: run the command again, ${OTHERWISE}`,
      { cause: error },
    );
  }
  await close();
}

/** Pieces double from the first to the last size: early progress, and little overhead in a large disk. */
const [FIRST_BYTES, MOST_BYTES] = [256 * MIB, 4 * GIB];

/**
 * Copies from an offset on. Beyond it, the image has only zeros and parts of the same disk.
 * @param saved Learns how far Ceph has the disk.
 */
export async function copyToCeph(
  ceph: Ceph,
  disk: LocalDisk,
  image: string,
  from: number,
  saved: (bytes: number, of: number) => Promise<void>,
): Promise<void> {
  const total = await sizeOf(disk);
  await withVolume(ceph, image, async (socket) => {
    const volume = { driver: "nbd", server: { type: "unix", path: socket } };
    for (let offset = from; offset < total;) {
      const size = Math.min(Math.max(offset, FIRST_BYTES), MOST_BYTES, total - offset);
      const pieces = [blockNode(disk), volume].map((file) =>
        fileName({ driver: "raw", offset, size, file }),
      );
      await output(
        `the copy of ${disk.file} failed`,
        [
          "qemu-img",
          "convert",
          "-n",
          "--target-is-zero",
          "-W",
          "-m",
          "16",
          "-f",
          "raw",
          "-O",
          "raw",
          ...pieces,
        ],
        secondsFor(size),
      );
      offset += size;
      await saved(offset, total);
    }
  });
}
