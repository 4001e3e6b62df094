import * as fs from "node:fs";
import { filesOf } from "./disk";
import type { DiskFile, From } from "./schema/source";

/** Finds two disks of a plan that come from the same data, under whatever names. */

interface Claim {
  readonly start: number;
  readonly end: number;
  readonly owner: string;
}

/** A finished import needs no files. If one is needed and can't be read, the check of the source reports that. */
function identities(from: DiskFile): string[] {
  let files = [from.file];
  try {
    if (from.format === "vmdk") files = filesOf(from);
    return files.map((file) => {
      const stat = fs.statSync(file, { bigint: true });
      return stat.isBlockDevice() ? `device ${stat.rdev}` : `inode ${stat.dev} ${stat.ino}`;
    });
  } catch {
    return files;
  }
}

function keysOf(from: From): string[] {
  if ("blank" in from) return [];
  if ("file" in from) return identities(from);
  if ("backup" in from) return [`${from.backup} ${from.item} ${from.disk}`];
  if ("kind" in from) return [`${from.kind} ${from.id.toLowerCase()}`];
  return ["volume" in from ? from.volume : from.path];
}

export class Claims {
  private readonly claims = new Map<string, Claim[]>();

  /** @returns the earlier owner of this data. */
  add(from: From, owner: string): string | undefined {
    const { bytes = Infinity, offset: start = 0 } = "file" in from ? from : {};
    const end = start + bytes;
    for (const key of new Set(keysOf(from))) {
      const others = this.claims.get(key) ?? [];
      const other = others.find((each) => each.start < end && start < each.end);
      if (other) return other.owner;
      this.claims.set(key, [...others, { start, end, owner }]);
    }
    return undefined;
  }
}
