import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { discard, discardAtExit } from "../../components/util/files";
import { ROOT } from "../../components/util/paths";

/** Commands change the project's files one at a time. The lock is a symbolic link, which names its owner from its first moment. */

const LOCK = path.join(ROOT, ".openstack-ha.lock");
/** For one owner. Chosen: the longest change asks Pulumi five times. */
const WAIT_SECONDS = 120;

let isHeld = false;

/** Read the files inside of `change`, and ask no question there. Calls can be nested. */
export function withFileLock<T>(change: () => T): T {
  if (isHeld) return change();
  take();
  discardAtExit(LOCK);
  isHeld = true;
  try {
    return change();
  } finally {
    isHeld = false;
    discard(LOCK);
  }
}

function take(): void {
  let seen = { owner: "", since: 0 };
  const own = `${process.pid}@${os.hostname()}`;
  const link = (): true => (fs.symlinkSync(own, LOCK), true);
  while (!unless("EEXIST", link)) {
    const owner = ownerNow();
    if (owner === undefined) continue;
    if (owner !== seen.owner) seen = { owner, since: Date.now() };
    // An owner that has ended in order has removed its lock by now.
    if ((owner === own || hasEnded(owner)) && ownerNow() === owner)
      fs.rmSync(LOCK, { force: true });
    else if (Date.now() - seen.since < 1000 * WAIT_SECONDS)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20 + 60 * Math.random());
    else
      throw new Error(
        `the process ${owner} has been changing this project's files for ${WAIT_SECONDS} s. Fix: wait for it. If it has ended, remove ${LOCK}`,
      );
  }
}

const ownerNow = (): string | undefined => unless("ENOENT", () => fs.readlinkSync(LOCK));

function hasEnded(owner: string): boolean {
  const [pid, host] = owner.split("@");
  if (host !== os.hostname()) return false;
  try {
    return !process.kill(Number(pid), 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

function unless<T>(code: string, action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === code) return undefined;
    const reason = (error as Error).message.replace(/,.*/s, "");
    throw new Error(
      `cannot lock ${ROOT} (${reason}). Fix: check that the folder is writable and has room`,
      { cause: error },
    );
  }
}
