import * as readline from "node:readline/promises";
import { buffer } from "node:stream/consumers";
import type { Catalogue } from "../../../components/config/catalogue";
import { jsonSchema, schemaAt } from "../../../components/config/schema";
import { type Notes, respellAt } from "../../../components/config/spelling";
import type { Path } from "../../../components/config/tree";
import { parseYaml } from "../../../components/config/yaml";
import { decodeText } from "../../../components/config/text-file";

/** The value of `config set`. */

/** From standard input, without its last line break. A terminal doesn't show a secret. */
export async function askValue(secret: boolean): Promise<string> {
  const { stdin: input, stderr } = process;
  if (!input.isTTY)
    return decodeText(await buffer(input), "standard input")
      .replaceAll("\r\n", "\n")
      .replace(/\n$/, "");
  const terminal = readline.createInterface({ input, terminal: secret });
  stderr.write("value: ");
  try {
    for await (const line of terminal) return line;
    throw new Error("expected a value, got none. Nothing was changed");
  } finally {
    terminal.close();
    if (secret) stderr.write("\n");
  }
}

/** With the type of its option. A doubtful one stays as it is, for the check to refuse. */
export function typedValue(catalogue: Catalogue, option: Path, given: string): unknown {
  const { type } = schemaAt(jsonSchema(catalogue), option)!;
  if (Array.isArray(type)) {
    // Only what reads the same again: 0644 and 2.10 stay text.
    return (
      [true, false, Number(given)].find(
        (each) => String(each) === given && isFinite(Number(each)),
      ) ?? given
    );
  }
  const value = type === "array" || type === "object" ? parseYaml(given, "the value").value : given;
  const notes: Notes = { mistakes: [], warnings: [] };
  const typed = respellAt(catalogue, option, value, notes);
  return notes.mistakes.length + notes.warnings.length > 0 ? value : typed;
}
