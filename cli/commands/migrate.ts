import * as path from "node:path";
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import { applyMigration, planMigration } from "../operations/migrate";
import { COULD_NOT_RUN, forThisStack, FOUND_PROBLEM } from "../outcome";
import { unlock } from "../project/backend";
import type { Stack } from "../project/open";
import { confirm } from "../terminal";

interface Options {
  readonly check?: boolean;
  readonly yes?: boolean;
}

export async function run(stack: Stack, { check, yes }: Options): Promise<number> {
  await unlock(stack.name);
  const migration = planMigration(stack);
  const { file, optionLines, state, stateLines } = migration;
  if (optionLines.length + stateLines.length === 0) {
    console.log(`The stack ${stack.name} has today's form. There is nothing to migrate.`);
    return 0;
  }
  const byHand = stack.isInCode && optionLines.length > 0;
  printList(byHand ? "Change these in your program:" : `In ${file.name}:`, optionLines);
  printList("In the state:", stateLines);
  const { after, before, name } = file;
  if (after !== before)
    console.log(
      createTwoFilesPatch(name, name, before, after, "", "", { headerOptions: FILE_HEADERS_ONLY }),
    );
  if (check) return FOUND_PROBLEM;
  if (state ?? after !== before) {
    if (!yes && !(await confirm("No host changes until the next up. Migrate?")))
      return COULD_NOT_RUN;
    const copies = path.relative(process.cwd(), applyMigration(stack, migration));
    console.log(`Migrated. ${copies} has what was there before.`);
  }
  console.log(forThisStack("To see what the next up restarts: ./cloud preview --report"));
  return byHand ? FOUND_PROBLEM : 0;
}

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`${[title, ...lines].join("\n  ")}\n`);
}
