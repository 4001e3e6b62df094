import * as fs from "node:fs";
import * as path from "node:path";
import { quoted } from "./text";

/** There are two roots: this package's code, and the site's Pulumi project. In a checkout they are the same folder. */

/** The package's name, and the namespace of its options whatever the project is called. */
export const NAMESPACE = "openstack-ha";

/** The folder of this package. Nothing is written there. */
export const PACKAGE = path.join(__dirname, "..", "..");

/** A folder and those above it, the nearest first. */
export function foldersUp(folder: string): string[] {
  const parent = path.dirname(folder);
  return parent === folder ? [folder] : [folder, ...foldersUp(parent)];
}

/** The project's folder, found as Pulumi finds it. Outside of a project, the working directory. */
export const ROOT =
  foldersUp(process.cwd()).find((folder) => fs.existsSync(path.join(folder, "Pulumi.yaml"))) ??
  process.cwd();

/** Folder of a stack's credentials and logs; only its owner can read it. */
export function cloudFolder(stack: string): string {
  return path.join(ROOT, ".cloud", stack);
}

/** A program in the package's scripts/, such as `lab/lab`. */
export function scriptPath(name: string): string {
  return path.join(PACKAGE, "scripts", name);
}

/**
 * The same for a local command, which Pulumi runs in the program's folder. The text is an input of its resource, so it has to be
 * equal on every machine: relative, and without resolving links.
 */
export function scriptCommand(name: string): string {
  const command = scriptFromProgram(name);
  return /^[\w./-]+$/.test(command) ? command : quoted(command);
}

/** The same path without quotes. */
export function scriptFromProgram(name: string): string {
  const here = process.cwd();
  const scripts = fs.realpathSync(scriptPath(""));
  const usual = foldersUp(here)
    .flatMap((folder) => [folder, path.join(folder, "node_modules", NAMESPACE)])
    .map((folder) => path.join(folder, "scripts"))
    .find((folder) => fs.existsSync(folder) && fs.realpathSync(folder) === scripts);
  return path.relative(here, path.join(usual ?? scripts, name));
}

export function packageVersion(): string {
  return (
    JSON.parse(fs.readFileSync(path.join(PACKAGE, "package.json"), "utf8")) as { version: string }
  ).version;
}
