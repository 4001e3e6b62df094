import * as fs from "node:fs";
import * as path from "node:path";
import { ARGUMENTS_FILE } from "../../components/config/arguments";
import type { Options } from "../../components/config/tree";
import { ROOT } from "../../components/util/paths";
import { useToolchain } from "./environment";
import { Room } from "./room";
import { mayBeInCode, programArguments } from "./stack-file";

/** If the stack file has no options, asks the program for its arguments. It runs without the stack's state and secrets. */
export async function readArguments(stack: string): Promise<void> {
  if (!mayBeInCode(stack)) return;
  useToolchain(undefined);
  const room = await Room.open(ROOT, stack);
  const file = path.join(room.folder, "arguments.json");
  try {
    await room.preview({ [ARGUMENTS_FILE]: file }).catch((error: unknown) => {
      // It ends with an error after it has answered.
      if (!fs.existsSync(file)) throw error;
    });
    if (!fs.existsSync(file))
      throw new Error(
        `expected an OpenStackCloud in the program, got none for the stack ${stack}. Fix: declare one in index.ts`,
      );
    const args = JSON.parse(fs.readFileSync(file, "utf8")) as Options | null;
    if (args) programArguments.set(stack, args);
  } finally {
    room.close();
  }
}
