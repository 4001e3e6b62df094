import { type Cloud, presentHosts } from "../../components/config";
import { hasWitness } from "../../components/config/rooms";
import { printable, some } from "../../components/util/text";
import { capacityProgram } from "../operations/capacity/program";
import { capacityOf, lacksRoom, type Report, screen } from "../operations/capacity/screen";
import { noticesOf } from "../operations/notices";
import { FOUND_PROBLEM } from "../outcome";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

interface Options {
  readonly all?: boolean;
  readonly json?: boolean;
  readonly why?: string;
}

interface Refusal {
  readonly id: string;
  readonly name: string;
  readonly project: string;
  readonly reasons: readonly { readonly hosts: readonly string[]; readonly why: string }[];
  readonly fitsOn: readonly string[];
}

export async function run(stack: Stack, { all, json, why }: Options): Promise<number> {
  const cloud = stack.cloud();
  announce(cloud);
  if (why !== undefined) return explain(cloud, why, json);
  const [report, notices] = await Promise.all([
    capacityProgram(cloud).ask<Report>(["report"]),
    noticesOf(cloud, presentHosts(cloud.hosts), ["capacity", "ceph", "neutron"]),
  ]);
  for (const { host, text } of notices.filter(({ topic }) => topic === "unknown"))
    console.error(printable(`warning: ${host ? `${host}: ` : ""}${text}`));
  const capacity = capacityOf(report, notices, cloud.capacity.spareHosts);
  console.log(json ? JSON.stringify(capacity, null, 2) : screen(capacity, all).join("\n"));
  return lacksRoom(capacity, hasWitness(cloud)) ? FOUND_PROBLEM : 0;
}

async function explain(cloud: Cloud, name: string, json = false): Promise<number> {
  const found = await capacityProgram(cloud).ask<Refusal[]>(["why"], name);
  if (found.length === 0)
    throw new Error(
      printable(`there is no server ${name}. Fix: see \`openstack server list --all-projects\``),
    );
  const lines = found.flatMap(({ fitsOn, id, name, project, reasons }) => [
    `${project}/${name} (${id}): ${fitsOn.length > 0 ? `${fitsOn[0]!} would take it now` : "no host takes it"}`,
    ...reasons.map(({ hosts, why }) => `  ${some(hosts)}: ${why}`),
  ]);
  console.log(json ? JSON.stringify(found, null, 2) : lines.map(printable).join("\n"));
  return found.some(({ fitsOn }) => fitsOn.length === 0) ? FOUND_PROBLEM : 0;
}
