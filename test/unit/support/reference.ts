import type { Command } from "commander";
import type { JsonSchema } from "../../../components/config/schema";
import { secretsOf } from "../../../components/config/secret-names";
import type { Rule } from "../../../components/core/rule";
import { BUILT_IN } from "../../../components/services";
import { table } from "../../../tools/architecture";

/** Reference documents, which docs.test.ts writes and compares. */

/** What a block restarts that acts only through other options. */
const INDIRECT: Readonly<Record<string, string>> = {
  controllerSize: "the services whose workers or caches change",
};

/**
 * The tables of docs/options.md.
 *
 * @param effects What a change of an option restarts, by the option's path.
 */
export function optionsReference(
  { properties = {} }: JsonSchema,
  effects: ReadonlyMap<string, string>,
): string {
  const blocks = Object.entries(properties).filter(([, option]) => partsOf(option) !== undefined);
  const others = Object.entries(properties).filter(([, option]) => partsOf(option) === undefined);
  return [
    ...blocks.map(([name, option]) => {
      const rows = leaves(option, "").map(([path, { description = "" }]): string[] => {
        return [`\`${path}\``, description, effects.get(`${name}.${path}`) ?? ""];
      });
      return `## ${name}\n\n${option.description ?? ""}\n\n${optionTable(rows, INDIRECT[name])}`;
    }),
    `## Others\n\n${optionTable(others.map(([name, { description = "" }]) => [`\`${name}\``, description, effects.get(name) ?? ""]))}`,
    `## Names of secrets\n\nFor \`secretVersions\`, and the passwords also for \`secrets\`.\n\n${secretsTable()}`,
  ].join("\n\n");
}

function secretsTable(): string {
  const rows = Object.entries(secretsOf(BUILT_IN))
    .filter(([, { kind, of }]) => of === undefined && kind !== "certificate")
    .map(([name, { fixed, kind, meaning, per }]) => [
      `\`${name}${per === "host" ? "-HOST" : per === "name" ? (name === "volume" ? "-BACKEND-OPTION" : "-NAME") : ""}\``,
      kind === "password" ? kind : "key",
      fixed ? `${meaning}. Only a new seed rotates it` : meaning,
    ]);
  return table(["Name", "Kind", "For"], rows);
}

/** If a change of each option restarts the same or nothing, a sentence says so instead of a column. */
function optionTable(rows: readonly (readonly string[])[], otherwise = "nothing"): string {
  const [restarted = otherwise, ...others] = new Set(
    rows.map((row) => row[2]!).filter((effect) => effect !== "nothing"),
  );
  if (others.length > 0) return table(["Option", "Meaning", "Restarts"], rows);
  const options = table(
    ["Option", "Meaning"],
    rows.map((row) => row.slice(0, 2)),
  );
  const idle = rows.filter((row) => row[2] === "nothing").map(([name]) => name);
  // Some options have an effect only together.
  const hasException = idle.length > 0 && idle.length < rows.length;
  const exception = hasException ? `, but not for ${idle.join(" and ")}` : "";
  return restarted ? `A change restarts: ${restarted}${exception}.\n\n${options}` : options;
}

/** The options inside of an object, or of a list's objects. */
function partsOf({ items, properties }: JsonSchema): JsonSchema["properties"] {
  return properties ?? items?.properties;
}

/** Options that are alike, such as those of the networks, share a line. */
function leaves(option: JsonSchema, path: string): [string, JsonSchema][] {
  const parts = partsOf(option);
  if (!parts) return [[path, option]];
  const groups = new Map<string, [string[], JsonSchema]>();
  for (const [name, part] of Object.entries(parts)) {
    const key = JSON.stringify(partsOf(part) ?? part);
    const [names] = groups.get(key) ?? [[]];
    groups.set(key, [[...names, name], part]);
  }
  const prefix = path && `${path}.`;
  return [...groups.values()].flatMap(([names, part]) =>
    leaves(part, prefix + (names.length > 1 ? `(${names.join("|")})` : names[0]!)),
  );
}

/** The table of docs/policies.md. */
export function policiesTable(rules: readonly Rule[]): string {
  return table(
    ["Rule", "Severity", "Demand", "Why"],
    rules.map(({ name, safeDefault, severity, demand, reason }) => [
      `\`${name}\``,
      safeDefault ? "mandatory with `safeDefaults`" : severity,
      demand,
      reason,
    ]),
  );
}

/** The help of all commands, for docs/commands.md, without the options that each has. */
export function reference(parent: Command, prefix = parent.name()): string {
  return parent.commands
    .map((command) => {
      const name = `${prefix} ${command.name()}`;
      if (command.commands.length > 0) return reference(command, name);
      const usage = `${name} ${command.usage().replace(/\[options\] ?/, "")}`.trim();
      const description = command.description();
      const [, options = ""] = command
        .helpInformation()
        .replace(/^ +-(?:s, --stack|h, --help).*\n/gm, "")
        .split("Options:\n");
      return [
        `### \`${usage}\``,
        `${description.charAt(0).toUpperCase()}${description.slice(1)}.`,
        ...(options.trim() ? [`\`\`\`text\n${options.trimEnd()}\n\`\`\``] : []),
      ].join("\n\n");
    })
    .join("\n\n");
}
