import { spawnSync } from "node:child_process";
import { PACKAGE } from "../../components/util/paths";

/** Which code a result belongs to. */

const git = (...args: readonly string[]) =>
  spawnSync("git", args, { cwd: PACKAGE, encoding: "utf8", maxBuffer: 1 << 28 });

/** `tools/results save` writes them, and no test of a cloud reads them. */
const BUT_RESULTS = [":!test/results/results.tsv", ":!docs/tested.md"];

/** The checkout's commit, unless it has changes, or is no repository. */
export function cleanCommit(): string | undefined {
  const { status, stdout } = git("status", "--porcelain", "--", ...BUT_RESULTS);
  return status === 0 && stdout === "" ? git("rev-parse", "HEAD").stdout.trim() : undefined;
}

/** The commit, and the changes since. */
export const currentCode = (): string =>
  git("rev-parse", "HEAD").stdout + git("diff", "HEAD", "--", ...BUT_RESULTS).stdout;

/** Whether these files differ between two commits, or between one and the checkout. They do for a commit that git doesn't have. */
export const hasChanged = (paths: readonly string[], ...commits: readonly string[]): boolean =>
  git("diff", "--quiet", ...commits, "--", ...paths, ...BUT_RESULTS).status !== 0;
