import * as path from "node:path";
import { parse } from "yaml";
import { ROOT } from "../../components/util/paths";
import { readText } from "../../components/config/text-file";

export function projectName(): string {
  return (parse(readText(path.join(ROOT, "Pulumi.yaml"), "Pulumi.yaml")) as { name: string }).name;
}

/**
 * The stack's own name, which its file, folder and secrets have.
 * @param given `STACK`, `ORG/STACK` or `ORG/PROJECT/STACK`.
 */
export function shortStack(given: string, project: () => string = projectName): string {
  const parts = given.split("/");
  if (parts.length > 3 || parts.includes(""))
    throw new Error(
      `--stack: expected STACK, ORG/STACK or ORG/PROJECT/STACK, got ${JSON.stringify(given)}. Fix: use a name such as acme/production`,
    );
  if (parts.length === 3 && parts[1] !== project())
    throw new Error(
      `--stack: expected the project ${project()}, got ${parts[1]!}. Fix: leave it out: ${parts[0]!}/${parts[2]!}`,
    );
  return parts.at(-1)!;
}
