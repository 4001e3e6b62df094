import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";

/** Writes files so that an interruption or a full disk leaves no half file, and no secret. */

const ONLY_OWNER = 0o600;

const temporary = new Set<string>();
let onFirstUse = (): void => undefined;
let isUsed = false;

/** Removes a file or folder when the process ends, unless `discard` has. */
export function discardAtExit(file: string): string {
  if (!isUsed) {
    isUsed = true;
    process.once("exit", discardAll);
    onFirstUse();
  }
  temporary.add(file);
  return file;
}

export function discard(file: string): void {
  fs.rmSync(file, { recursive: true, force: true });
  temporary.delete(file);
}

export function discardAll(): void {
  temporary.forEach(discard);
}

/** For a process that owns its signals. A listener delays a signal while Node.js is busy, so it begins with the first temporary file. */
export function discardAtSignals(): void {
  onFirstUse = (): void => {
    for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const)
      process.prependListener(signal, function end() {
        // Other work handles the signal, and ends by itself.
        if (process.listenerCount(signal) > 1) return;
        discardAll();
        process.off(signal, end).kill(process.pid, signal);
      });
  };
}

/** A new folder that only this user can read. It goes with the process. */
export function privateFolder(purpose: string): string {
  return discardAtExit(fs.mkdtempSync(path.join(os.tmpdir(), `openstack-ha-${purpose}-`)));
}

/** For secrets: the file is this user's, and never has another mode, whatever had its name before. */
export function writePrivate(file: string, content: Buffer | string, mode = ONLY_OWNER): void {
  withCopy(file, content, (copy, target) => {
    fs.chmodSync(copy, mode);
    fs.renameSync(copy, target);
  });
}

/** For a user's file. One that exists keeps its mode, owner and links. */
export function writeWhole(file: string, content: string): void {
  withCopy(file, content, (copy, target, former) => {
    if (former && (former.nlink > 1 || !takesOwner(copy, former))) {
      overwrite(target, Buffer.from(content), former.size);
      return;
    }
    if (former) fs.chmodSync(copy, former.mode);
    else {
      // The umask decides, as for any new file.
      fs.rmSync(copy);
      fs.writeFileSync(copy, content, { flag: "wx", flush: true });
    }
    fs.renameSync(copy, target);
  });
}

/** Writes the content beside the file, which is behind any symbolic link, and lets `use` put it in place. */
function withCopy(
  file: string,
  content: Buffer | string,
  use: (copy: string, target: string, former: fs.Stats | undefined) => void,
): void {
  const former = fs.statSync(file, { throwIfNoEntry: false });
  // Such as /dev/stdout.
  if (former && !former.isFile()) {
    fs.writeFileSync(file, content);
    return;
  }
  const target = former ? fs.realpathSync(file) : file;
  const copy = discardAtExit(path.join(path.dirname(target), `.openstack-ha-${randomUUID()}`));
  try {
    fs.writeFileSync(copy, content, { flag: "wx", flush: true, mode: ONLY_OWNER });
    use(copy, target, former);
  } catch (error) {
    const reason = (error as Error).message.replace(/,.*/s, "");
    throw new Error(
      `cannot write ${file} (${reason}). Fix: check that its folder exists, is writable and has room`,
      { cause: error },
    );
  } finally {
    discard(copy);
  }
}

/** Only root can give a file to another user. */
function takesOwner(file: string, { gid, uid }: fs.Stats): boolean {
  try {
    fs.chownSync(file, uid, gid);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EPERM") return false;
    throw error;
  }
}

/** The new end comes first, so a full disk stops this before it has changed an old byte. */
function overwrite(file: string, bytes: Buffer, formerSize: number): void {
  try {
    fs.appendFileSync(file, bytes.subarray(formerSize));
  } catch (error) {
    fs.truncateSync(file, formerSize);
    throw error;
  }
  fs.writeFileSync(file, bytes, { flag: "r+", flush: true });
  fs.truncateSync(file, bytes.length);
}
