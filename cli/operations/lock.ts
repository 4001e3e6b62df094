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

/** The text of a lock file with the fixes that have been published for the cloud's release. */
export async function nextLock(cloud: Cloud, snapshot?: string): Promise<string> {
  const until = snapshot ? ["--until", snapshot] : [];
  const { status, stderr, stdout } = await collect(scriptPath("release/lock.py"), [
    cloud.release,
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
  return stdout;
}

export interface OpenInLock {
  readonly advisories: readonly { readonly name: string; readonly package: string }[];
  /** PyPI has answered. Otherwise these are only those that openstack-ha knows. */
  readonly isChecked: boolean;
}

/** The advisories of the stack's lock file that neither openstack-ha nor the site's patches close. */
export async function openInLock(cloud: Cloud): Promise<OpenInLock> {
  const { status, stderr, stdout } = await collect(scriptPath("release/still_open.py"), [
    lockFile(cloud),
    ...(cloud.fixes ?? []).flatMap(({ closes }) => closes),
  ]);
  if (status !== 0) throw new Error(stderr.trim());
  return JSON.parse(stdout) as OpenInLock;
}

/**
 * Writes the next lock file, and names it in the stack file.
 * @returns its path, or undefined if it has no fixes.
 */
export async function updateLock(cloud: Cloud, snapshot?: string): Promise<string | undefined> {
  if (!hasEnvironment(cloud)) return undefined;
  const { release, stack } = cloud;
  const next = await nextLock(cloud, snapshot);
  const changed = changedVersions(lockOf(cloud).versions, parseLock(next).versions);
  // Its comments name the open advisories.
  const isStale = hasOwnLock(cloud) && readText(lockFile(cloud)) !== next;
  if (changed.length === 0 && !isStale) return undefined;
  const file = `updates/${stack}-${release}.txt`;
  fs.mkdirSync(path.join(ROOT, "updates"), { recursive: true });
  writeWhole(path.join(ROOT, file), next);
  if (cloud.updates.lock !== file) Stack.of(cloud).writeOption(["updates", "lock"], file);
  if (changed.length > 0)
    console.log(
      `OpenStack ${release}\n  ${plural(changed.length, "package")}: ${some(changed)}\n  restarts: all its services`,
    );
  return file;
}
