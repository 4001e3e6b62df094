import { createRequire } from "node:module";
import * as path from "node:path";
import { CommanderError } from "commander";
import { COULD_NOT_RUN, forThisStack, FOUND_PROBLEM, Problem } from "./outcome";
import { program } from "./program";
import type * as backend from "./project/backend";
import { discardAtSignals } from "../components/util/files";

// Neither a reader that has seen enough, such as `head`, nor a full disk may end an `up`.
let isCutShort = false;
process.stdout.on("error", ({ code, message }: NodeJS.ErrnoException) => {
  if (code === "EPIPE" || isCutShort) return;
  isCutShort = true;
  console.error(
    `error: cannot write to standard output (${message.replace(/,.*/s, "")}). Fix: make room there, or send it elsewhere`,
  );
  process.once("exit", () => (process.exitCode = COULD_NOT_RUN));
});
// There is nowhere to report this one.
process.stderr.on("error", () => undefined);
discardAtSignals();

program.parseAsync().catch((error: unknown) => {
  if (error instanceof CommanderError) {
    // It has printed what is wrong, or the help.
    process.exitCode = error.exitCode && COULD_NOT_RUN;
    return;
  }
  const message = error instanceof Error ? error.message : String(error);
  console.error(forThisStack(`error: ${withStateAdvice(message)}`));
  // Whatever else the command waits for has no use now.
  process.exit(error instanceof Problem ? FOUND_PROBLEM : COULD_NOT_RUN);
});

/** Any command can meet a damaged state, and Pulumi's message names no file. */
function withStateAdvice(message: string): string {
  const reason = /failed to load checkpoint.*/.exec(message)?.[0];
  if (reason === undefined) return message;
  const { brokenState } = createRequire(__filename)("./project/backend") as typeof backend;
  return brokenState(path.basename(process.env.STACK ?? "dev"), reason);
}
