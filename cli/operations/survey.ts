import { applyOnHost } from "../../components/access/ssh";
import { type Cloud, type HostConfig, presentHosts } from "../../components/config";
import type { HostUpdate, UpdateRecord } from "../../components/config/update-record";
import { taskDocument } from "../../components/core/jobs";
import type { Service } from "../../components/core/service";
import { grouped } from "../../components/core/text";
import { aptParams } from "../../components/operations/updates/apt";
import { updatedUnits } from "../../components/operations/updates/updates";
import { servicesIn, servicesOf } from "../../components/services";

const SECONDS = 1800;

/** Asks all hosts what the archive at this time has for them. */
export async function survey(cloud: Cloud, snapshot: string): Promise<UpdateRecord> {
  const ask = async (
    host: HostConfig,
    script: string,
    more: Record<string, string[]>,
  ): Promise<string[][]> => {
    const params = { ...aptParams({ ...cloud.updates, snapshot }), ...more };
    const task = {
      service: "updates",
      stage: "survey",
      scripts: ["updates/apt.sh", script],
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
      return {
        host,
        update: hostUpdate(running, await ask(host, "updates/survey.sh", { services })),
      };
    }),
  );
  const due = answers.filter(
    ({ update }) => Object.keys(update.packages).length + update.restarts.length > 0,
  );
  const groups = grouped(due, ({ update }) => JSON.stringify(update)).map(async (alike) => {
    const { host, update } = alike[0]!;
    const packages = Object.entries(update.packages).flatMap(([name, { from, to }]) =>
      from && to ? `${name} ${to}` : [],
    );
    for (const [name = "", ...closes] of await ask(host, "updates/closed.sh", { packages }))
      if (closes.length > 0) update.packages[name]!.closes = closes;
    return { hosts: alike.map((each) => each.host.name), ...update };
  });
  return { format: 1, snapshot, groups: await Promise.all(groups) };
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
