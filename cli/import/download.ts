import * as fs from "node:fs";
import * as path from "node:path";
import { hasChecksum } from "./disk";
import { type DiskFile, FORMATS } from "./plan";
import { checked, type Proof, unchecked } from "./proof";
import { gib, MIB, type Say } from "./tools";

/** A folder of downloaded disks, each named ID@VERSION.FORMAT. */

/** A disk or an image at its source. */
export interface Remote {
  readonly format: DiskFile["format"];
  readonly bytes: number;
  readonly checksum?: string | undefined;
  /** From that offset, or from 0 if the source can't skip. */
  readonly read: (offset: number) => Promise<{ start: number; data: AsyncIterable<Buffer> }>;
}

/** Chosen: a few seconds of work to repeat, and few waits for the disk. */
const SAVE_BYTES = 512 * MIB;
const MIRROR = "mirror";
const ZEROS = Buffer.alloc(MIB);

/** A complete export has it beside its disks. */
export const exportedPlan = (folder: string): string => path.join(folder, "plan.yaml");

export class Downloads {
  constructor(
    readonly folder: string,
    private readonly say: Say,
  ) {}

  /** Creates the folder. */
  path(id: string, version: string, ending: string): string {
    fs.mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    return path.join(this.folder, `${id}@${version}.${ending}`);
  }

  find(id: string, version: string): DiskFile | undefined {
    return FORMATS.map((format) => ({ file: this.path(id, version, format), format })).find(
      ({ file }) => fs.existsSync(file),
    );
  }

  /** Deletes its files, except those of that version. */
  remove(id: string, except?: string): void {
    for (const name of fs.existsSync(this.folder) ? fs.readdirSync(this.folder) : [])
      if (name.startsWith(`${id}@`) && !name.startsWith(`${id}@${except ?? ""}.`))
        fs.rmSync(path.join(this.folder, name));
  }

  blank(id: string, version: string, bytes: number): DiskFile {
    const file = this.path(id, version, "raw");
    fs.writeFileSync(file, "", { mode: 0o600 });
    fs.truncateSync(file, bytes);
    return { file, format: "raw" };
  }

  /** A raw file to copy blocks into. It has what an earlier copy has left. */
  mirror(id: string, bytes: number): string {
    const file = this.path(id, MIRROR, "part");
    for (const name of fs.readdirSync(this.folder))
      if (name.startsWith(`${id}@`) && name.endsWith(".raw"))
        fs.renameSync(path.join(this.folder, name), file);
    this.remove(id, MIRROR);
    fs.appendFileSync(file, "", { mode: 0o600 });
    fs.truncateSync(file, bytes);
    return file;
  }

  /** Makes it the download of that version. */
  keepMirror(id: string, version: string, proof: Proof): void {
    this.keep(this.path(id, MIRROR, "part"), id, version, "raw", proof);
  }

  private keep(
    part: string,
    id: string,
    version: string,
    format: DiskFile["format"],
    proof: Proof,
  ): DiskFile {
    const file = this.path(id, version, format);
    fs.writeFileSync(this.path(id, version, "proof"), JSON.stringify(proof), { flush: true });
    fs.renameSync(part, file);
    return { file, format };
  }

  proof(id: string, version: string): Proof {
    const file = this.path(id, version, "proof");
    return fs.existsSync(file)
      ? (JSON.parse(fs.readFileSync(file, "utf8")) as Proof)
      : unchecked("its download, because the record of its checksum is gone");
  }

  /** Goes on where an earlier download ended. Zeros take no space. */
  async save(
    { id, name }: { id: string; name: string },
    version: string,
    remote: Remote,
  ): Promise<DiskFile> {
    this.remove(id, version);
    const [part, note] = [this.path(id, version, "part"), this.path(id, version, "saved")];
    const saved =
      fs.existsSync(note) && fs.existsSync(part) ? Number(fs.readFileSync(note, "utf8")) : 0;
    const { data, start } = await remote.read(saved);
    const handle = fs.openSync(part, start > 0 ? "r+" : "w", 0o600);
    let [position, noted] = [start, start];
    const keep = (): void => {
      fs.fdatasyncSync(handle);
      fs.writeFileSync(note, String(position < remote.bytes ? position : noted));
      noted = position;
    };
    try {
      fs.writeFileSync(note, String(start));
      for await (const chunk of data) {
        const isEmpty = chunk.equals(ZEROS.subarray(0, chunk.length));
        for (let done = 0; !isEmpty && done < chunk.length;)
          done += fs.writeSync(handle, chunk, done, chunk.length - done, position + done);
        position += chunk.length;
        if (position - noted < SAVE_BYTES) continue;
        keep();
        this.say(`${name}: downloaded ${gib(position)} of ${gib(remote.bytes)}`);
      }
      if (position !== remote.bytes)
        throw new Error(`expected ${remote.bytes} bytes, got ${position}`);
      fs.ftruncateSync(handle, position);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      const fix =
        code === "ENOSPC"
          ? `make room in ${this.folder}, or choose another folder`
          : "run the command again";
      throw new Error(
        `the download of ${name} ended: ${message}${message.includes("Fix:") ? "" : `. Fix: ${fix}`}`,
        { cause: error },
      );
    } finally {
      keep();
      fs.closeSync(handle);
    }
    const isIntact = !remote.checksum || (await hasChecksum({ file: part }, remote.checksum));
    fs.rmSync(note);
    if (!isIntact)
      throw new Error(
        `the download of ${name} differs from its checksum. Fix: run the command again`,
      );
    const proof = remote.checksum
      ? checked("its download has the checksum that the source gave")
      : unchecked("its download, beyond its size, because the source gives no checksum");
    return this.keep(part, id, version, remote.format, proof);
  }
}
