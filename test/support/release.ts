import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { PACKAGE } from "../../components/util/paths";

/** Writes a commit of this repository to a folder, and installs the packages of its lock file. A shallow clone lacks the commit. */
export function checkOut(commit: string, folder: string): void {
  fs.mkdirSync(folder, { recursive: true });
  const input = execFileSync("git", ["archive", commit], { cwd: PACKAGE, maxBuffer: Infinity });
  execFileSync("tar", ["--extract", "--touch"], { cwd: folder, input });
  execFileSync("npm", ["ci", "--no-audit", "--no-fund", "--loglevel=error"], { cwd: folder });
}
