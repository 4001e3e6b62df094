import * as fs from "node:fs";
import * as path from "node:path";
import { ownFolder } from "../../components/core/pulumi";
import { projectName } from "./name";
import { privateFolder } from "../../components/util/files";

/**
 * Pulumi needs a stack even to read, and writes a salt into a stack file that has none. So a command that only reads gets temporary
 * ones, for the rest of its process.
 */

/** The variables that were changed, with their values from before. */
const replaced = new Map<string, string | undefined>();

/** The path of a new file with this text. */
export function temporaryFile(text: string): string {
  const file = path.join(privateFolder("stand-in"), "stack.yaml");
  fs.writeFileSync(file, text);
  return file;
}

/** Pulumi reads and writes this text instead of the stack's file. */
export function useStackText(text: string): void {
  replace("PULUMI_OPTION_CONFIG_FILE", temporaryFile(text));
}

/**
 * Pulumi finds an empty stack of this name.
 * @param isEncrypted The stack's file has a key already, so no other passphrase would do.
 */
export function useEmptyState(stack: string, isEncrypted: boolean): void {
  const folder = privateFolder("stand-in");
  const project = projectName();
  const write = (name: string, text: string): string => {
    const file = path.join(folder, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
    return file;
  };
  // `pulumi stack init` would need the passphrase, and write to the stack's file.
  write(".pulumi/meta.yaml", "version: 1\n");
  write(
    `.pulumi/stacks/${project}/${stack}.json`,
    JSON.stringify({ version: 3, checkpoint: { stack: `organization/${project}/${stack}` } }),
  );
  replace("PULUMI_BACKEND_URL", `file://${folder}`);
  replace("PULUMI_STACK", stack);
  const passphrase = path.join(ownFolder(), "passphrase");
  // By its path, the policies know it for a generated one.
  if (!isEncrypted && process.env.PULUMI_CONFIG_PASSPHRASE_FILE === passphrase)
    replace("PULUMI_CONFIG_PASSPHRASE_FILE", write("openstack-ha/passphrase", "of no cloud"));
}

/** Before anything that has to last. */
export function endStandIns(): void {
  for (const [name, value] of replaced) {
    if (value === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = value;
  }
  replaced.clear();
}

function replace(name: string, value: string): void {
  if (!replaced.has(name)) replaced.set(name, process.env[name]);
  process.env[name] = value;
}
