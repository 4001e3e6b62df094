import { needHostFiles } from "../../components/access/ssh";
import { cloudNotices, isUrgent, noticeLines } from "../operations/notices";
import type { Stack } from "../project/open";
import { healthWithin } from "../../components/guards/health";
import { healthTable } from "../../components/guards/health-table";
import { some } from "../../components/util/text";
import { announce } from "../terminal";
import { FOUND_PROBLEM } from "../outcome";

interface Options {
  readonly all?: boolean;
  readonly json?: boolean;
  readonly wait: number;
}

export async function run(stack: Stack, { all, json, wait }: Options): Promise<number> {
  const cloud = stack.cloud();
  announce(cloud);
  needHostFiles(stack.name);
  const health = await healthWithin(cloud, wait, console.error);
  const notices = await cloudNotices(cloud, health);
  const sick = [...new Set(health.filter(({ ok }) => !ok).map(({ host }) => host))];
  if (sick.length > 0)
    notices.unshift({
      kind: "attention",
      topic: "health",
      text: `checks fail on ${some(sick)}: see the end`,
    });
  for (const line of noticeLines(notices, all)) (json ? console.error : console.log)(line);
  console.log(json ? JSON.stringify(health, null, 1) : healthTable(cloud, health, { all }));
  return notices.some(isUrgent) || sick.length > 0 ? FOUND_PROBLEM : 0;
}
