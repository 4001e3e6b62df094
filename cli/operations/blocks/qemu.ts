import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { eventually, Final } from "../../../components/access/openstack";
import { stretched } from "../../../components/core/time";
import { collect } from "../../../components/util/process";
import type { Blocks, Extent } from "./disk";
import { Reader, Waiting } from "./stream";

/** Reads a disk on this machine in any of QEMU's formats, through qemu-nbd. The numbers are those of NBD's protocol. */

export interface QemuDisk extends Blocks {
  /** What its top layer has, if it has a backing disk. */
  readonly overlaid: () => Promise<Extent[]>;
  readonly close: () => Promise<void>;
}

/** Chosen, for the map of a disk of many terabytes. */
const SECONDS = 3600;

interface Mapped {
  readonly start: number;
  readonly length: number;
  readonly depth: number;
  readonly zero: boolean;
}

async function mapOf(name: string, wanted: (part: Mapped) => boolean): Promise<Extent[]> {
  const { status, stderr, stdout } = await collect("qemu-img", ["map", "--output=json", name], {
    timeout: 1000 * stretched(SECONDS),
  });
  if (status !== 0) throw new Error(stderr.trim() || "qemu-img map was killed, or took too long");
  return (JSON.parse(stdout) as Mapped[])
    .filter(wanted)
    .map(({ length, start }) => [start, length]);
}

async function client(socket: net.Socket): Promise<Pick<Blocks, "bytes" | "read">> {
  const reader = new Reader(socket);
  await reader.bytes(18);
  // The flags "fixed newstyle" and "no zeroes", and the option "export name" with an empty name.
  socket.write(Buffer.from("\0\0\0\x03IHAVEOPT\0\0\0\x01\0\0\0\0", "latin1"));
  const bytes = Number((await reader.bytes(10)).readBigUInt64BE());
  const [waiting, lengths] = [new Waiting<Buffer>(), new Map<number, number>()];
  void (async () => {
    for (;;) {
      const head = await reader.bytes(16);
      const [error, id] = [head.readUInt32BE(4), Number(head.readBigUInt64BE(8))];
      if (error !== 0) throw new Error(`qemu-nbd can't read it (error ${error})`);
      waiting.answer(id, await reader.bytes(lengths.get(id)!));
      lengths.delete(id);
    }
  })().catch((error: unknown) => {
    waiting.fail(error as Error);
  });
  const one = ([offset, length]: Extent): Promise<Buffer> =>
    waiting.ask(stretched(SECONDS), (id) => {
      const request = Buffer.alloc(28);
      request.writeUInt32BE(0x25609513);
      request.writeBigUInt64BE(BigInt(id), 8);
      request.writeBigUInt64BE(BigInt(offset), 16);
      request.writeUInt32BE(length, 24);
      lengths.set(id, length);
      socket.write(request);
    });
  const read: Blocks["read"] = async (extents) =>
    extents.length === 1 ? one(extents[0]!) : Buffer.concat(await Promise.all(extents.map(one)));
  return { bytes, read };
}

/** @param name As QEMU's programs take it. */
export async function openQemuDisk(name: string): Promise<QemuDisk> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "blocks-"));
  const [address, pid] = [path.join(folder, "nbd"), path.join(folder, "pid")];
  // It ends with its client.
  const child = spawn(
    "qemu-nbd",
    ["--read-only", `--socket=${address}`, `--pid-file=${pid}`, name],
    {
      stdio: ["ignore", "ignore", "pipe"],
    },
  );
  const [complaints, ended] = [text(child.stderr), once(child, "close")];
  const socket = new net.Socket();
  const close = async (): Promise<void> => {
    socket.destroy();
    child.kill();
    await ended;
  };
  try {
    const isReady = async (): Promise<true | undefined> => {
      if (child.exitCode !== null) throw new Final((await complaints).trim());
      return fs.existsSync(pid) || undefined;
    };
    await eventually("qemu-nbd to open the disk", 600, isReady, 20);
    const { bytes, read } = await client(socket.connect(address));
    return {
      bytes,
      read,
      isLocal: true,
      checksum: async (extents) => hash("sha256", await read(extents)),
      allocated: () => mapOf(name, ({ zero }) => !zero),
      overlaid: () => mapOf(name, ({ depth }) => depth === 0),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}
