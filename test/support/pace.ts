import * as fs from "node:fs";
import * as path from "node:path";
import { parse, parseDocument } from "yaml";
import { PACKAGE } from "../../components/core/paths";

/** The timers of a test's lab on a slow machine. They are those that docs/lab.md gives to people. */

function timersOfGuide(): Record<string, number | Record<string, number>> {
  const guide = fs.readFileSync(path.join(PACKAGE, "docs/lab.md"), "utf8");
  const [, block] = /^## Run a lab on a slow machine\n[^]*?```yaml\n([^]*?)```/m.exec(guide)!;
  return parse(block!) as Record<string, number | Record<string, number>>;
}

/** A stack file with those timers, except the ones that it sets itself. */
export function withFewerChecks(text: string): string {
  const file = parseDocument(text);
  const add = (key: readonly string[], value: number): void => {
    if (!file.hasIn(key)) file.setIn(key, value);
  };
  for (const [option, value] of Object.entries(timersOfGuide())) {
    if (typeof value === "number") add(["config", option], value);
    else for (const [name, each] of Object.entries(value)) add(["config", option, name], each);
  }
  return file.toString({ lineWidth: 0 });
}

/** With SLOW_LAB=1, the file of a lab gets those timers. */
export function forThisMachine(text: string): string {
  if (process.env.SLOW_LAB !== "1") return text;
  const backend = parseDocument(text).getIn(["config", "openstack-ha:backend"]) ?? "lab";
  return backend === "lab" ? withFewerChecks(text) : text;
}
