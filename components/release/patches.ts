import type { Cloud } from "../config";
import { PATCHED, PYTHON_PATH, scriptFile, type StepContent } from "../core/document";
import { digest } from "../util/render";
import { checksPatches, hasEnvironment } from "./environment";
import { type Patch, PATCHES } from "./patch-table";

/**
 * How the patches load. The runner brings all of them to each host. Python imports sitecustomize from PYTHONPATH, which loads those that
 * the environment names. Each then waits for its module (scripts/lib/after_import.py). No installed file changes.
 */

const SEARCH = `PYTHONPATH=${PYTHON_PATH}`;

const moduleOf = ({ name }: Patch): string => name.replaceAll("-", "_");
const codeOf = (patch: Patch): string => scriptFile(`lib/patches/${moduleOf(patch)}.py`);
const alsoIn = (where: Patch["alsoIn"]): Patch[] => PATCHES.filter((each) => each.alsoIn === where);
const loadable = (patches: readonly Patch[]): Patch[] => patches.filter(({ ownFile }) => !ownFile);
const namesOf = (patches: readonly Patch[]): string[] => patches.map(({ name }) => name);

const naming = (patches: readonly Patch[]): string[] =>
  patches.length > 0 ? [`OPENSTACK_HA_PATCHES=${namesOf(patches).join()}`] : [];

export const sourceOf = (patch: Patch): string =>
  patch.ownFile ?? `scripts/lib/patches/${moduleOf(patch)}.py`;

function patchesOf(cloud: Cloud, daemons: readonly string[]): Patch[] {
  return PATCHES.filter(
    (patch) =>
      patch.daemons.some((daemon) => daemons.includes(daemon)) &&
      !(patch.onlyDebian && hasEnvironment(cloud)) &&
      (patch.when?.(cloud) ?? true),
  );
}

/** The variable that names a daemon's patches, if it has any. */
export function patchVariable(cloud: Cloud, ...daemons: readonly string[]): string[] {
  return naming(loadable(patchesOf(cloud, daemons)));
}

/** Lines for each unit that runs OpenStack's code. It then loads its patches, and doesn't start if they don't fit. */
export function patchLines(cloud: Cloud, ...daemons: readonly string[]): string[] {
  const own = patchesOf(cloud, daemons);
  const code = [...alsoIn("all daemons"), ...loadable(own)].map(codeOf).join("");
  return [
    `# A changed patch restarts it: ${digest(code).slice(0, 8)}`,
    ...[SEARCH, ...patchVariable(cloud, ...daemons)].map((each) => `Environment=${each}`),
    ...(own.length > 0 ? [checksPatches(cloud, ...namesOf(own))] : []),
  ];
}

/** For a command that migrates a schema. */
export const migrationVariables = (): string[] => [SEARCH, ...naming(alsoIn("migrations"))];

/** What the runner brings to each host. A daemon may start meanwhile, so each comes before those that read it. */
export function patchFiles(): Record<"content" | "file" | "mode", string>[] {
  const always = alsoIn("all daemons").map(({ name }) => `"${name}"`);
  const everywhere = alsoIn("all of Debian's Python programs").map(moduleOf);
  const files: (readonly [file: string, content: string])[] = [
    [`${PYTHON_PATH}/after_import.py`, scriptFile("lib/after_import.py")],
    ...loadable(PATCHES).map(
      (each) => [`${PYTHON_PATH}/${moduleOf(each)}.py`, codeOf(each)] as const,
    ),
    [
      `${PYTHON_PATH}/sitecustomize.py`,
      `from after_import import load\n\nload(${always.join(", ")})\n`,
    ],
    // Commands and timers have no PYTHONPATH. Debian's Python reads this at each start.
    [
      "/usr/local/lib/python3.13/dist-packages/openstack_ha.pth",
      `${PYTHON_PATH}\nimport ${everywhere.join(", ")}\n`,
    ],
    [PATCHED.replace(/py$/, "json"), scriptFile("lib/patched.json")],
  ];
  return [
    ...files.map(([file, content]) => ({ content, file, mode: "644" })),
    { content: scriptFile("lib/patched.py"), file: PATCHED, mode: "755" },
  ];
}

/** Debian's packages with code that a patch relies on. */
export function patchedPackages(): string[] {
  const modules = PATCHES.flatMap(({ expects }) =>
    Object.keys(expects).map((file) => file.split("/")[0]!),
  );
  return [...new Set(modules.map((name) => `python3-${DEBIANS_NAMES[name] ?? name}`))].sort();
}

const DEBIANS_NAMES: Readonly<Record<string, string>> = {
  horizon: "django-horizon",
  openstack_dashboard: "django-horizon",
  oslo_messaging: "oslo.messaging",
};

/** By daemon: the files from which 0.5.0 loaded its patches. */
const FORMER: Readonly<Record<string, readonly string[]>> = {
  "neutron-api": ["neutron_ring", "neutron_vlans"],
  "neutron-ovn-metadata-agent": ["metadata-agent"],
  "nova-api": ["nova_events", "nova_locations"],
  "nova-compute": ["ceph_snapshots", "live_copies", "nova-compute"],
};

/** For the step that restarts these daemons. Until then, systemd may start one with its former unit. */
export function formerFiles(...daemons: readonly string[]): Pick<StepContent, "absent"> {
  const names = daemons.flatMap((daemon) => FORMER[daemon] ?? []);
  return names.length > 0
    ? { absent: names.map((name) => `/usr/local/lib/openstack-ha/${name}.py`) }
    : {};
}
