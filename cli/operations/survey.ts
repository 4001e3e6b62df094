import { applyOnHost } from "../../components/access/ssh";
import { type Cloud, type HostConfig, presentHosts } from "../../components/config";
import type { HostUpdate, UpdateRecord } from "../../components/config/update-record";
import { servicesIn, servicesOf } from "../../components/core/catalogue";
import { scriptFile } from "../../components/core/document";
import { taskDocument } from "../../components/core/jobs";
import type { Service } from "../../components/core/service";
import { grouped, some } from "../../components/util/text";
import { APT_SCRIPTS, aptParams } from "../../components/hosts/base/apt";
import { runsEnvironment, updatedUnits } from "../../components/operations/updates/updates";
import { hasEnvironment, lockOf } from "../../components/release/environment";
import { patchedPackages } from "../../components/release/patches";

const SECONDS = 1800;

/**
 * Asks all hosts what the archive at this time has for them.
 * @param aside Leaves alone the package lists that an update uses.
 */
export async function survey(
  cloud: Cloud,
  snapshot: string,
  { aside = false } = {},
): Promise<UpdateRecord> {
  const ask = async (
    host: HostConfig,
    script: string,
    more: Record<string, string | string[]>,
  ): Promise<string[][]> => {
    const params = { ...aptParams({ ...cloud.updates, snapshot }), ...more };
    const task = {
      service: "updates",
      stage: "survey",
      scripts: [...APT_SCRIPTS, ...(aside ? ["updates/aside.sh"] : []), script],
      params,
      timeout: SECONDS,
    };
    const lines = await applyOnHost(
      cloud.stack,
      host,
      taskDocument({ cloud, host }, task),
      SECONDS + 60,
    );
    return lines.map((line) => line.trim().split(" "));
  };
  const packagesOf = ({ extraPackages, operations, packages }: Service): readonly string[] =>
    operations?.update?.packages ?? [
      ...packages,
      ...(extraPackages?.({ cloud, services: servicesIn(cloud) }) ?? []),
    ];

  const answers = await Promise.all(
    presentHosts(cloud.hosts).map(async (host) => {
      const running = servicesOf(cloud, host).filter(
        (each) => each.operations?.update ?? updatedUnits(each).length > 0,
      );
      const services = running.map((each) => [each.name, ...packagesOf(each)].join(" "));
      const lines = await ask(host, "updates/survey.sh", {
        patched: scriptFile("lib/patched.py"),
        patched_packages: hasEnvironment(cloud) ? [] : patchedPackages(),
        patched_table: scriptFile("lib/patched.json"),
        services,
      });
      return { host, lines, update: hostUpdate(running, lines) };
    }),
  );
  for (const line of leftOut(answers)) console.error(`warning: ${line}`);
  const due = answers.filter(
    ({ update }) => Object.keys(update.packages).length + update.restarts.length > 0,
  );
  const same = grouped(due, ({ host, update }) =>
    JSON.stringify([update, runsEnvironment(cloud, host)]),
  );
  const groups = same.map(async (alike) => {
    const { host, update } = alike[0]!;
    const packages = Object.entries(update.packages).flatMap(([name, { from, to }]) =>
      from && to ? `${name} ${to}` : [],
    );
    const lines = await ask(host, "updates/closed.sh", { locked: locked(cloud, host), packages });
    for (const [name = "", use, ...cves] of lines)
      if (cves.length > 0) update.packages[name]![use === "runs" ? "closes" : "replaced"] = cves;
    return { hosts: alike.map((each) => each.host.name), ...update };
  });
  return { format: 2, snapshot, groups: await Promise.all(groups) };
}

/** The newer packages that hosts won't get, and why. */
export function leftOut(
  answers: readonly { host: Pick<HostConfig, "name">; lines: readonly (readonly string[])[] }[],
): string[] {
  const held = answers.flatMap(({ host, lines }) =>
    lines.flatMap(([kind, ...words]) => (kind === "held" ? { host, text: words.join(" ") } : [])),
  );
  return grouped(held, ({ text }) => text).map(
    (alike) =>
      `the update of ${some(alike.map(({ host }) => host.name))} leaves out ${alike[0]!.text}`,
  );
}

/** The Python packages in a host's environment. Of Open vSwitch's, the part in C is Debian's. */
function locked(cloud: Cloud, host: HostConfig): string[] {
  if (!runsEnvironment(cloud, host)) return [];
  return Object.keys(lockOf(cloud).versions).filter((name) => name !== "ovs");
}

/** @param lines Of survey.sh, as words. */
export function hostUpdate(
  running: readonly Service[],
  lines: readonly (readonly string[])[],
): HostUpdate {
  const of = (kind: string): string[][] =>
    lines.flatMap(([first, ...rest]) => (first === kind ? [rest] : []));
  const named = of("restart").flat();
  const stopped = running.flatMap(({ name, operations }) =>
    named.includes(name) ? [name, ...(operations?.update?.stops ?? [])] : [],
  );
  const reboot = named.includes("reboot");
  return {
    reboot,
    restarts: running.map(({ name }) => name).filter((name) => reboot || stopped.includes(name)),
    packages: Object.fromEntries(
      of("package").map(([name = "", from, to]) => [
        name,
        { ...(from !== "-" && { from }), ...(to !== "-" && { to }) },
      ]),
    ),
  };
}
