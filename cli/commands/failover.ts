import * as fs from "node:fs";
import { OpenStack } from "../../components/access/openstack";
import { cloudFolder, packageVersion } from "../../components/util/paths";
import { columns, plural, printable, some } from "../../components/util/text";
import { chosen, type Copy, siteProgram, type Status } from "../failover/copies";
import { rehearse } from "../failover/rehearse";
import { type Place, takeOver } from "../failover/take-over";
import { isGood, type Result, resultTable } from "../operations/drill/result";
import { shown } from "../operations/usage/span";
import { COULD_NOT_RUN, forThisStack, FOUND_PROBLEM, Problem } from "../outcome";
import type { Stack } from "../project/open";
import { announce, confirm } from "../terminal";

interface Options {
  readonly force?: boolean;
  readonly list?: boolean;
  readonly output?: string;
  readonly test?: boolean;
  readonly yes?: boolean;
}

function say(line: string): void {
  console.log(forThisStack(printable(line)));
}

const when = ({ time }: Copy): string => (time ? shown(new Date(1000 * time)) : "never");

function list({ servers, silence }: Status): number {
  const remarks = ({ dropped, error, held, late, starting }: Copy): string =>
    [late && "late", held && "held", starting && "starting", dropped && "no longer copied", error]
      .filter(Boolean)
      .join(", ");
  const rows = servers.map((each) =>
    [each.project, each.name, each.active ? "here" : "there", when(each), remarks(each)].map(
      printable,
    ),
  );
  console.log(columns([["project", "name", "runs", "last copy", ""], ...rows]).join("\n"));
  if (silence) say(`The other site: ${silence}`);
  return silence !== null || servers.some(({ late }) => late) ? FOUND_PROBLEM : 0;
}

async function test(stack: Stack, place: Place, copies: Copy[], output?: string): Promise<number> {
  const [began, results] = [new Date(), [] as Result[]];
  const file = output ?? `failover-${stack.name}-${began.toISOString().slice(0, 10)}.md`;
  await rehearse(place, copies, (result) => {
    results.push(result);
    say(`${result.title}: ${result.outcome}: ${result.detail}`);
    const title = "Test of a failover to";
    fs.writeFileSync(file, resultTable(title, stack.cloud(), packageVersion(), began, results));
  });
  say(`wrote ${file}`);
  return results.every(isGood) ? 0 : FOUND_PROBLEM;
}

export async function run(
  stack: Stack,
  options: Options,
  names: readonly string[],
): Promise<number> {
  const cloud = stack.cloud();
  announce(cloud);
  const program = siteProgram(cloud);
  const status = await program.ask<Status>(["status"]);
  if (options.list) return list(status);
  const copies = chosen(status, names);
  const target = { admin: await OpenStack.admin(stack.outputs()), say };
  const place = { folder: cloudFolder(stack.name), program, target };
  if (options.test) return test(stack, place, copies, options.output);

  const asksFirst = status.silence === null && !options.force;
  for (const copy of copies) say(`${copy.name} of ${copy.project}, copied ${when(copy)}`);
  if (status.silence) say(`The other site: ${status.silence}`);
  const question = asksFirst
    ? `Stop ${plural(copies.length, "server")} at the other site, and start them here?`
    : `Start ${plural(copies.length, "server")} here? What they have written since their copies is lost, and they may still run at the other site.`;
  if (!options.yes && !(await confirm(question))) return COULD_NOT_RUN;
  const failed = await takeOver(place, copies, asksFirst);
  if (failed.length === 0) return 0;
  throw new Problem(
    printable(
      `this site doesn't run ${some(failed.map(({ name }) => name))} yet, see above. Fix: run this again${asksFirst ? ". If the other site can't send a last copy, add --force" : ""}`,
    ),
  );
}
