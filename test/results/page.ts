import * as path from "node:path";
import { PACKAGE } from "../../components/util/paths";
import { withSections } from "../../tools/architecture";
import { described, SCENARIOS } from "../scenarios/runner/catalogue";
import { type Kind, newest, type Result } from "./results";
import { type Described, SUITES } from "./suites";

/** The tables of docs/tested.md. */

export const PAGE = path.join(PACKAGE, "docs/tested.md");

export const DECLARED: readonly (Described & { readonly kind: Kind; readonly name: string })[] = [
  ...Object.keys(SCENARIOS).map((name) => ({
    ...described(name),
    kind: "scenario" as const,
    name,
  })),
  ...Object.entries(SUITES).map(([name, each]) => ({ ...each, kind: "suite" as const, name })),
];

export function summary({ commit, date, machine, minutes, remark, result, tests }: Result): string {
  const verdict = result === "passed" ? result : `**${result}**, ${tests} passed`;
  return [verdict, date, commit, minutes && `${minutes} min`, machine, remark]
    .filter(Boolean)
    .join(", ");
}

export function pageWith(text: string, results: readonly Result[]): string {
  const table = (kind: Kind): string =>
    [
      `| ${kind} | where | what it shows | newest result |`,
      "| --- | --- | --- | --- |",
      ...DECLARED.filter((each) => each.kind === kind).map(({ name, shows, where }) => {
        const result = newest(kind, name, results);
        return `| \`${name}\` | ${where} | ${shows} | ${result ? summary(result) : "none"} |`;
      }),
    ].join("\n");
  return withSections(text, { scenarios: table("scenario"), suites: table("suite") });
}
