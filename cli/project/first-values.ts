import {
  BEFORE_THE_RECORD,
  type FirstValues,
  newCloudValues,
  newestValues,
  setsAll,
} from "../../components/config/first-values";
import { remember } from "../../components/util/once";
import type { Options } from "../../components/config/tree";
import { NO_STACK } from "../../components/core/pulumi";
import { readState } from "../../components/core/state";
import { firstValues } from "../../components/guards/first-values";
import { openStackFile } from "./stack-file";

/** What a stack's left-out options are for the commands: the same as for the program. */

const read = new Map<string, FirstValues>();

/** @param options As the stack sets them. */
export function stackFirstValues(stack: string, options: Options): FirstValues {
  if (setsAll(options)) return {};
  // `enter` sets it. A command without Pulumi has only the file.
  if (!process.env.PULUMI_STACK) return valuesOfFile(openStackFile(stack).options);
  return remember(read, stack, () => ofState(stack, options));
}

/** Every cloud has a seed, and the commands that make one write these options too. So a file with a seed is of an older cloud. */
export function valuesOfFile(options: Options): FirstValues {
  return options.seed === undefined ? newestValues(options) : BEFORE_THE_RECORD;
}

function ofState(stack: string, options: Options): FirstValues {
  try {
    return firstValues(readState(stack), options);
  } catch (error) {
    const file = openStackFile(stack).options;
    const { message } = error as Error;
    // Reports and `explain` work without the state. Any other command fails when it reads the state itself.
    if (!message.includes(NO_STACK))
      console.error(
        `warning: without the state, only the stack file tells the release: ${message}`,
      );
    return file.seed === undefined ? newCloudValues(options) : valuesOfFile(file);
  }
}
