import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud } from "../../components/config";
import { changedVersions, parseLock } from "../../components/config/release";
import { ROOT, scriptPath } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { plural, some } from "../../components/util/text";
import { hasEnvironment, hasOwnLock, lockFile, lockOf } from "../../components/release/environment";
import { readText } from "../../components/config/text-file";
import { writeWhole } from "../../components/util/files";
import { Stack } from "../project/open";

/**
 * Writes a lock file with the fixes that have been published for the cloud's release, and names it in the stack file.
 * @returns its path, or undefined if there are none.
 */
export async function updateLock(cloud: Cloud, snapshot?: string): Promise<string | undefined> {
  if (!hasEnvironment(cloud)) return undefined;
  const { release, stack } = cloud;
  const until = snapshot ? ["--until", snapshot] : [];
  const { status, stderr, stdout } = await collect(scriptPath("release/lock.py"), [
    release,
    "--fixes",
    lockFile(cloud),
    ...until,
    ...cloud.volumeBackends.flatMap(({ pythonPackages }) =>
      pythonPackages.map((name) => `--with=${name}`),
    ),
    ...(cloud.fixes ?? []).flatMap(({ closes, file }) => [
      `--patch=${path.join(ROOT, file)}`,
      ...closes.map((cve) => `--patched=${cve}`),
    ]),
  ]);
  if (status !== 0) throw new Error(stderr.trim());
  process.stderr.write(stderr);
  const changed = changedVersions(lockOf(cloud).versions, parseLock(stdout).versions);
  // Its comments name the open advisories.
  const isStale = hasOwnLock(cloud) && readText(lockFile(cloud)) !== stdout;
  if (changed.length === 0 && !isStale) return undefined;
  const file = `updates/${stack}-${release}.txt`;
  fs.mkdirSync(path.join(ROOT, "updates"), { recursive: true });
  writeWhole(path.join(ROOT, file), stdout);
  if (cloud.updates.lock !== file) Stack.of(cloud).writeOption(["updates", "lock"], file);
  if (changed.length > 0)
    console.log(
      `OpenStack ${release}\n  ${plural(changed.length, "package")}: ${some(changed)}\n  restarts: all its services`,
    );
  return file;
}
