import * as fs from "node:fs";

/** This machine's processes, from /proc. */

export interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Cut off after 15 characters. */
  readonly name: string;
}

/** Without dead ones that wait for their parent (state Z). None where there is no /proc. */
export function processes(): Process[] {
  const folders = ifAlive(() => fs.readdirSync("/proc")) ?? [];
  return folders
    .filter((folder) => /^\d+$/.test(folder))
    .flatMap((folder) => {
      const stat = ifAlive(() => fs.readFileSync(`/proc/${folder}/stat`, "utf8")) ?? "";
      const [, name = "", state = "Z", parent, group] =
        /^\d+ \((.*)\) (\S) (\d+) (\d+)/s.exec(stat) ?? [];
      return state === "Z"
        ? []
        : { pid: Number(folder), parent: Number(parent), group: Number(group), name };
    });
}

/** Undefined if the process has ended meanwhile, or is another user's. */
export function ifAlive<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (["EACCES", "ENOENT", "EPERM", "ESRCH"].includes(code)) return undefined;
    throw error;
  }
}
