import type { z } from "zod";
import { chooseAmong, formatPath } from "../config/errors";

/** An extension is compiled without a check of its types, so the builders check their arguments. @throws Error with the first mistake. */
export function checkArguments(builder: string, schema: z.ZodObject, given: unknown): void {
  const { issues = [] } = schema.safeParse(given, { reportInput: true }).error ?? {};
  // A misspelt argument is also a missing one.
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0];
  if (!issue) return;
  const { name } = (given ?? {}) as { name?: unknown };
  const where = typeof name === "string" ? `${builder} ${name}` : builder;
  if (issue.code === "unrecognized_keys" && issue.path.length === 0) {
    const key = issue.keys[0]!;
    const fix = chooseAmong(key, Object.keys(schema.shape));
    throw new Error(`${where}: there is no argument ${key}. Fix: ${fix}`);
  }
  const [what, fix] = explained(issue);
  throw new Error(
    `${[where, formatPath(issue.path)].filter(Boolean).join(": ")}: ${what}. Fix: ${fix}`,
  );
}

function explained(issue: z.core.$ZodIssue): [what: string, fix: string] {
  const [what = "", fix] = issue.message.split("; ");
  if (fix !== undefined) return [what, fix];
  if (issue.input === undefined) return ["is missing", "add it"];
  if (issue.code === "invalid_value" && typeof issue.input === "string")
    return [`there is no "${issue.input}"`, chooseAmong(issue.input, issue.values.map(String))];
  return [what.replace("Invalid input: ", ""), "see extend.md in the manual"];
}
