import * as fs from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { readState, type State } from "./state";
import { discardAll } from "../util/files";

/** The program's dealings with the Pulumi that runs it. */

/** False under `pulumi.runtime.setMocks`, where there is neither a state nor a host. */
export function hasEngine(): boolean {
  return pulumi.runtime.getEngine() !== undefined;
}

/** The stack's full name. In Pulumi Cloud, a short one means that of the default organization. */
export function currentStack(): string {
  return `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
}

/** The state of the stack that is being previewed or updated, as the last update left it. */
export function currentState(): State {
  if (!hasEngine()) return { resources: [], pending: [] };
  return readState(currentStack());
}

/** An error for the operator, as the class that Pulumi prints without a stack. A TypeError and its like is a bug, and keeps it. */
export function forOperator(error: unknown): unknown {
  if (!(error instanceof Error && ["Error", "ConfigError"].includes(error.name))) return error;
  // Pulumi prints the same object only once.
  if (error.stack === error.message) return error;
  // Once the program's module has returned, Pulumi prints the stack of that class, too.
  return Object.assign(new pulumi.RunError(error.message), { stack: error.message });
}

/** The exit code of a program that has logged its error. */
const LOGGED = 32;

/** Fails the update at its end. After an exception, Pulumi would leave out the deletions of a change that is otherwise applied. */
export async function failAtEnd(error: unknown): Promise<void> {
  process.once("exit", () => (process.exitCode = LOGGED));
  await pulumi.log.error(error instanceof Error ? error.message : String(error));
}

/**
 * Fails the program unless this output becomes known, because Pulumi deletes nothing after a program that has failed.
 *
 * With `--continue-on-error`, it would otherwise delete what a skipped resource still depends on, and then refuse its own state.
 * It would also forget a removed service whose daemons were not stopped.
 */
export function deleteOnlyAfter(success: pulumi.Output<unknown>): void {
  // The engine has reported the failure. Pulumi's own listener runs last, and reads the code.
  const fail = (): void => void (process.exitCode = LOGGED);
  process.once("beforeExit", fail);
  success.apply(() => process.off("beforeExit", fail));
}

/** Prints a line if Pulumi ends the program, as it does at Ctrl-C. */
export function whenInterrupted(line: string): void {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => {
      try {
        fs.writeSync(process.stderr.fd, `${line}\n`);
        discardAll();
      } finally {
        process.kill(process.pid, signal);
      }
    });
  }
}
