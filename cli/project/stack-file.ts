import * as fs from "node:fs";
import * as path from "node:path";
import { parse } from "yaml";
import { ROOT } from "../../components/core/paths";

/** The project's stack files. Loads nothing heavy: every command begins with it. */

/** The options of a stack as its file has them. */
export function stackFile(stack: string): Readonly<Record<string, unknown>> {
  const file = path.join(ROOT, `Pulumi.${stack}.yaml`);
  if (!fs.existsSync(file))
    throw new Error(
      `the stack ${stack} has no file Pulumi.${stack}.yaml. Fix: write it, or name another stack: -s dev`,
    );
  const { config } = (parse(fs.readFileSync(file, "utf8")) ?? {}) as {
    config?: Record<string, unknown>;
  };
  return config ?? {};
}
