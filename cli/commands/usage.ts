import { needHostFiles } from "../../components/access/ssh";
import { presentHosts } from "../../components/config";
import { hasCompute, servicesIn } from "../../components/core/catalogue";
import { RUNNER } from "../../components/core/document";
import { taskDocument } from "../../components/core/jobs";
import { askAny } from "../../components/guards/host-life";
import { measuresOf, reportTask } from "../../components/operations/housekeeping/metering";
import { asCsv, asJson, asTable, usageOf } from "../operations/usage/report";
import { shown, spanOf } from "../operations/usage/span";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

interface Options {
  readonly csv?: boolean;
  readonly from?: string;
  readonly json?: boolean;
  readonly to?: string;
}

export async function run(stack: Stack, { csv, json, ...given }: Options): Promise<void> {
  const span = spanOf(given, new Date());
  const cloud = stack.cloud();
  announce(cloud);
  if (!hasCompute(cloud))
    throw new Error(
      `${stack.name} has only Keystone, so projects use nothing. Fix: choose another stack with -s`,
    );
  needHostFiles(stack.name);
  const services = servicesIn(cloud);
  const task = reportTask(services, span.from, span.to);
  const hosts = presentHosts(cloud.hosts);
  const answer = await askAny(hosts, "controller", stack.name, RUNNER, (host) => ({
    input: JSON.stringify(taskDocument({ cloud, host }, task)),
    limitSeconds: task.timeout + 60,
  }));
  const usage = usageOf(span, measuresOf(services), answer.trimEnd().split("\n").slice(1));
  console.log((csv ? asCsv : json ? asJson : asTable)(usage));
  if (usage.isEstimate)
    console.error(
      `warning: the records begin at ${shown(usage.recordedSince)}. Earlier hours are estimates: see docs/usage.md`,
    );
}
