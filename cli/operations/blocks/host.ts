import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import * as fs from "node:fs";
import { text } from "node:stream/consumers";
import { stretched } from "../../../components/core/time";
import { scriptPath } from "../../../components/util/paths";
import { printable } from "../../../components/util/text";
import type { Extent, LiveDisk, WritableBlocks } from "./disk";
import { Reader, Waiting } from "./stream";

/** The disks of a host, through one connection to scripts/blocks/serve.py. */

export interface RbdPool {
  readonly pool: string;
  readonly namespace?: string | undefined;
  readonly conf?: string | undefined;
  readonly user?: string | undefined;
  readonly keyring?: string | undefined;
  readonly monitors?: string | undefined;
  /** Any others of Ceph. */
  readonly options?: Readonly<Record<string, string>> | undefined;
}

export interface RbdImage extends RbdPool {
  readonly image: string;
}

export interface OpenDisk extends WritableBlocks {
  readonly close: () => Promise<void>;
}

interface Answer {
  readonly id: number;
  readonly size?: number;
  readonly result?: unknown;
  readonly error?: string;
}

/** The words that start the server. */
export const serve = (): string[] => [
  "python3",
  "-c",
  fs.readFileSync(scriptPath("blocks/serve.py"), "utf8"),
];

const HEARTBEAT_MS = 20_000;
/** Chosen, for the changes of a disk of many terabytes. */
const ANSWER_SECONDS = 3600;
/** Chosen, for a login, and for the removal of snapshots at the end. */
const LOGIN_SECONDS = 300;

export class BlockHost {
  private readonly waiting = new Waiting<Answer>();
  private readonly heartbeat: NodeJS.Timeout;
  /** With the reason, unless it has ended well. */
  private readonly ended: Promise<string | undefined>;

  private constructor(
    readonly name: string,
    private readonly child: ChildProcessWithoutNullStreams,
  ) {
    // The requests fail too, with the reason.
    child.stdin.on("error", () => undefined);
    this.heartbeat = setInterval(() => child.stdin.write("\n"), HEARTBEAT_MS).unref();
    const complaints = text(child.stderr);
    this.ended = new Promise((resolve) => {
      child.on("error", ({ message }) => {
        resolve(message);
      });
      child.on("close", (status) => {
        void complaints.then((said) => {
          const last = said.trim().split("\n").at(-1)!;
          resolve(status === 0 ? undefined : last || "the connection has ended");
        });
      });
    });
    void this.receive().catch(async (error: unknown) => {
      const reason = await this.end();
      this.waiting.fail(new Error(reason ?? (error as Error).message));
    });
  }

  /** @param command Runs the words of `serve()` there. */
  static async connect(name: string, [program, ...args]: readonly string[]): Promise<BlockHost> {
    const host = new BlockHost(name, spawn(program!, args));
    try {
      await host.ask("hello", {}, undefined, LOGIN_SECONDS);
    } catch (error) {
      await host.end();
      throw error;
    }
    return host;
  }

  private async receive(): Promise<never> {
    const reader = new Reader(this.child.stdout);
    // A login script may print something first.
    while ((await reader.line()) !== "ready");
    for (;;) {
      const answer = JSON.parse(await reader.line()) as Answer;
      const result = answer.size === undefined ? answer.result : await reader.bytes(answer.size);
      this.waiting.answer(answer.id, { ...answer, result });
    }
  }

  private async ask<T = undefined>(
    request: string,
    fields: object,
    data?: Buffer,
    seconds = ANSWER_SECONDS,
  ): Promise<T> {
    const { stdin } = this.child;
    try {
      const { error, result } = await this.waiting.ask(stretched(seconds), (id) => {
        stdin.write(`${JSON.stringify({ ...fields, do: request, id, size: data?.length })}\n`);
        if (data) stdin.write(data);
      });
      if (error !== undefined) throw new Error(error);
      return result as T;
    } catch (error) {
      throw new Error(printable(`${this.name}: ${(error as Error).message}`), { cause: error });
    }
  }

  private async open(request: string, fields: object) {
    const { bytes, disk } = await this.ask<{ bytes: number; disk: number }>(request, fields);
    const changed = (since?: string) => this.ask<Extent[]>("changed", { disk, since });
    const opened: OpenDisk = {
      bytes,
      read: (extents) => this.ask("read", { disk, extents }),
      checksum: (extents) => this.ask("checksum", { disk, extents }),
      allocated: () => changed(),
      write: (extents, data) => this.ask("write", { disk, extents }, data),
      flush: () => this.ask("flush", { disk }),
      close: () => this.ask("close", { disk }),
    };
    return { opened, changed };
  }

  /** A file or a device. */
  async file(path: string, writable = false): Promise<OpenDisk> {
    return (await this.open("open_file", { path, writable })).opened;
  }

  /** A disk as the host's QEMU names it, for reading. */
  async qemu(name: string, format: string): Promise<OpenDisk> {
    return (await this.open("open_qemu", { name, driver: format })).opened;
  }

  /** An image that nothing else uses, for writing. */
  async image(place: RbdImage): Promise<OpenDisk> {
    return (await this.open("open_image", { place })).opened;
  }

  /** An image that a server may be using. @throws Error if there is none. */
  async rbd(place: RbdImage): Promise<LiveDisk> {
    const open = new Map<string, OpenDisk>();
    const disk: LiveDisk = {
      snapshots: () => this.ask("snapshots", { place }),
      snapshot: async (name) => {
        await this.ask("snapshot", { place, name });
        const { changed, opened } = await this.open("open_image", { place, snapshot: name });
        open.set(name, opened);
        return { ...opened, name, changedSince: (earlier) => changed(earlier.name) };
      },
      removeSnapshot: async (name) => {
        await open.get(name)?.close();
        open.delete(name);
        await this.ask("remove_snapshot", { place, name });
      },
    };
    await disk.snapshots();
    return disk;
  }

  /** All that the keyrings in /etc/ceph can read. */
  pools(): Promise<{ place: RbdPool; images: string[] }[]> {
    return this.ask("pools_with_images", {});
  }

  /** Whether a client has it open, as a running server has. */
  isWatched(place: RbdImage): Promise<boolean> {
    return this.ask("is_watched", { place });
  }

  /** Has the host run a command when the connection ends, however it ends. The last one runs first. */
  atEnd(command: readonly string[]): Promise<void> {
    return this.ask("at_end", { command });
  }

  private async end(): Promise<string | undefined> {
    clearInterval(this.heartbeat);
    this.child.stdin.end();
    const impatience = setTimeout(() => this.child.kill(), 1000 * stretched(LOGIN_SECONDS));
    const reason = await this.ended;
    clearTimeout(impatience);
    return reason;
  }

  /** @throws Error if the host could not tidy up, or the connection was lost. */
  async close(): Promise<void> {
    const reason = await this.end();
    if (reason !== undefined) throw new Error(printable(`${this.name}: ${reason}`));
  }
}
