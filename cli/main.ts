import { CommanderError } from "commander";
import { translate } from "./former";
import { COULD_NOT_RUN, forThisStack, FOUND_PROBLEM, Problem, program } from "./program";

// A reader that has seen enough, such as `head`, must not end an `up`.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
});

const { words, warnings } = translate(process.argv.slice(2), process.env);
for (const warning of warnings) console.error(warning);
// A command may start itself again with these.
process.argv.splice(2, Infinity, ...words);

program.parseAsync().catch((error: unknown) => {
  if (error instanceof CommanderError) {
    // It has printed what is wrong, or the help.
    process.exitCode = error.exitCode && COULD_NOT_RUN;
    return;
  }
  console.error(forThisStack(`error: ${error instanceof Error ? error.message : String(error)}`));
  // Whatever else the command waits for has no use now.
  process.exit(error instanceof Problem ? FOUND_PROBLEM : COULD_NOT_RUN);
});
