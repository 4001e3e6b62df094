import * as fs from "node:fs";
import { RunError } from "@pulumi/pulumi/errors";
import type { CloudOptions } from "./cloud";

/** Names a file. The commands set it, and run the program, to learn the options that it passes as arguments. */
export const ARGUMENTS_FILE = "OPENSTACK_HA_ARGUMENTS_FILE";

/** If a command asks for the arguments: writes them, or `null` for none, and ends the program. */
export function reportArguments(args: CloudOptions | undefined): void {
  const file = process.env[ARGUMENTS_FILE];
  if (file === undefined) return;
  fs.writeFileSync(file, JSON.stringify(args ?? null));
  throw new RunError(`${ARGUMENTS_FILE} is set, so the program only reports its arguments`);
}
