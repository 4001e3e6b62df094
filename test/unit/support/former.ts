import { FORMER } from "../../../cli/former";
import { scripts } from "../../../package.json";
import { table } from "../../../tools/architecture";

const code = (text: string): string => `\`${text}\``;

/** The generated sections of docs/upgrade.md. */
export function formerTables(): Record<string, string> {
  return {
    former: table(
      ["commands", "former", "today"],
      FORMER.map(({ commands, was, now }) => [commands.map(code).join(", "), code(was), code(now)]),
    ),
    aliases: table(
      ["script", "runs"],
      Object.entries(scripts)
        .filter(([name, line]) => line.startsWith("./cloud ") && !name.startsWith("bench:"))
        .map(([name, line]) => [code(`npm run ${name}`), code(line)]),
    ),
  };
}
