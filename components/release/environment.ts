import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud } from "../config";
import { once } from "../util/once";
import { DEBIANS_RELEASE, type Lock, parseLock } from "../config/release";
import { type FileSpec, PATCHED, scriptFile } from "../core/document";
import { ROOT, scriptFromProgram, scriptPath } from "../util/paths";
import { digest, launcher } from "../util/render";
import type { ServiceFiles } from "../core/service";

/** Where a host has OpenStack's code: in Debian's packages, or in a Python environment beside them. */

/** Raise it when scripts/release/build.py builds something else from the same lock file. All services then restart. */
const RECIPE = 1;

export const ENVIRONMENTS = "/opt/openstack";

export function hasEnvironment({ release }: Pick<Cloud, "release">): boolean {
  return release !== DEBIANS_RELEASE;
}

/** The cloud as a service sees it that runs Debian's code beside any release. */
export const onDebian = once((cloud: Cloud): Cloud =>
  Object.freeze({ ...cloud, release: DEBIANS_RELEASE }),
);

export const hasOwnLock = ({ lock, release }: Cloud): boolean => lock?.release === release;

export const shippedLock = ({ release }: Cloud): string => `release/${release}.txt`;

export function lockFile(cloud: Cloud): string {
  return hasOwnLock(cloud) ? path.join(ROOT, cloud.updates.lock!) : scriptPath(shippedLock(cloud));
}

/** The same for a local command, as in `scriptCommand`. */
export function lockFromProgram(cloud: Cloud): string {
  return hasOwnLock(cloud)
    ? path.relative(process.cwd(), lockFile(cloud))
    : scriptFromProgram(shippedLock(cloud));
}

export const lockOf = once((cloud: Cloud): Lock =>
  hasOwnLock(cloud) ? cloud.lock! : parseLock(fs.readFileSync(lockFile(cloud), "utf8")),
);

/** Paths of the site's patches for a local command, as in `scriptCommand`. */
export function fixesFromProgram({ fixes = [] }: Cloud): string[] {
  return fixes.map(({ file }) => path.relative(process.cwd(), path.join(ROOT, file)));
}

/** Each lock file has its own folder, also with each set of patches. So nothing changes below a running daemon, and a security fix is a changed unit like any other. */
export const prefix = once((cloud: Cloud): string => {
  if (!hasEnvironment(cloud)) return "/usr";
  const parts = [lockOf(cloud), ...(cloud.fixes ?? [])].map((each) => each.digest);
  return `${ENVIRONMENTS}/${cloud.release}-${digest([RECIPE, ...parts].join(" ")).slice(0, 8)}`;
});

export const programPath = (cloud: Cloud, name: string): string => `${prefix(cloud)}/bin/${name}`;

export function sitePackages(cloud: Cloud): string {
  return `${prefix(cloud)}/lib/${hasEnvironment(cloud) ? "python3.13/site" : "python3/dist"}-packages`;
}

/** A file that belongs to a service's code, such as `nova/api-paste.ini`. */
export function packagedFile(cloud: Cloud, name: string): string {
  return `${hasEnvironment(cloud) ? prefix(cloud) : ""}/etc/${name}`;
}

/** A script that imports OpenStack. */
export function pythonProgram(cloud: Cloud, name: string): FileSpec {
  return { content: scriptFile(name).replace("#!/usr/", `#!${prefix(cloud)}/`), mode: "0755" };
}

/** Steps, timers and operators find this command before Debian's, and so use the release that the service runs. */
export function commandFile(name: string, command: string): ServiceFiles {
  return { [`/usr/local/bin/${name}`]: launcher(command) };
}

export function commandFiles(cloud: Cloud, names: readonly string[]): ServiceFiles {
  return Object.fromEntries(
    names.flatMap((name) => Object.entries(commandFile(name, programPath(cloud, name)))),
  );
}

/** A line of a unit, which then doesn't start if the code has changed under these patches. */
export function checksPatches(cloud: Cloud, ...patches: readonly string[]): string {
  return `ExecStartPre=${PATCHED} ${sitePackages(cloud)} ${patches.join(" ")}`;
}
