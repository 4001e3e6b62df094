import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { ESLint } from "eslint";
import tseslint from "typescript-eslint";
import { PACKAGE } from "../../components/util/paths";

// Without types, the rule needs no program, and the files need not exist.
const eslint = new ESLint({
  cwd: PACKAGE,
  overrideConfig: [tseslint.configs.disableTypeChecked],
  ruleFilter: ({ ruleId }) =>
    ["own/floors", "@typescript-eslint/no-restricted-imports"].includes(ruleId),
});

async function findings(file: string, text: string): Promise<string[]> {
  const [result] = await eslint.lintText(text, { filePath: `components/${file}` });
  return result!.messages.map(({ message }) => message.split(". Fix")[0]!);
}

test("ESLint refuses an import from a higher floor, also of a type (slow)", async (t) => {
  for (const text of ['import type { A } from "../services";', 'export * from "../services";'])
    t.deepEqual(await findings("core/a.ts", text), ["core imports services, which is above it"]);
  t.deepEqual(await findings("ha/a/a.ts", 'import "../guards"; import "../../core/url";'), []);
  t.deepEqual(await findings("new/a.ts", ""), ["new has no floor"]);
});

test("ESLint keeps the floors of cli, and what changes a host out of the guards (slow)", async (t) => {
  t.deepEqual(await findings("../cli/project/a.ts", 'import "../operations/lock";'), [
    "project imports operations, which is above it",
  ]);
  t.deepEqual(await findings("../cli/commands/a.ts", 'import "../../components/cloud";'), []);
  t.deepEqual(await findings("../cli/import/a.ts", 'import "../project/state";'), [
    "cli/import imports cli/project/state, which is not on its list",
  ]);
  const changes = 'import { applyOnHost } from "../access/ssh";';
  t.regex((await findings("guards/a.ts", changes)).join(), /Guards only look and refuse/);
  t.deepEqual(await findings("procedures/a.ts", changes), []);
});

test("docs/architecture.md has a line for each floor", (t) => {
  const page = fs.readFileSync(path.join(PACKAGE, "docs/architecture.md"), "utf8");
  const shown = [
    ...page
      .split("## The folders")[1]!
      .split("\n## ")[0]!
      .matchAll(/^ {2}([\w.]+)/gm),
  ];
  t.deepEqual(
    shown.map(([, name]) => name).sort(),
    fs.readdirSync(path.join(PACKAGE, "components")).filter((name) => !name.endsWith(".js")),
  );
});
