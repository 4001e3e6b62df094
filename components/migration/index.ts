import { ConfigError } from "../config";
import type { Names } from "../config/cloud";
import type { Options } from "../config/tree";
import type { State } from "../core/state";
import { REFUSED } from "../guards/messages";
import { formerOptions } from "./options";
import { isOlder } from "./state";

/** Only this folder knows stack files and states from before 0.5.0. All other code refuses them here, and `./cloud migrate` converts them. */

const command = (stack: string): string => `./cloud migrate -s ${stack}`;

/** @throws ConfigError */
export function refuseOlderOptions(names: Names, options: Options): void {
  const mistakes = formerOptions(options).map((path) => ({
    path,
    what: "this option is from before version 0.5.0",
    fix: command(names.stack),
  }));
  if (mistakes.length > 0) throw new ConfigError(names, mistakes);
}

export function refuseOlderState(stack: string, state: State): void {
  if (isOlder(state))
    throw new Error(`${REFUSED}\nthe state is from before version 0.5.0. Fix: ${command(stack)}`);
}
