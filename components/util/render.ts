import { createHash } from "node:crypto";
import { stringify } from "yaml";

/** Rendering of configuration files: pure, sorted where the format does not care, and so equal for equal input. */

/** A list repeats its option. */
type IniValue = string | number | boolean | readonly string[];
export type IniSections = Readonly<Record<string, Readonly<Record<string, IniValue>>>>;

export const MANAGED =
  "# Written by openstack-ha: a change made here is lost at the next `pulumi up`.";

/** An INI file as oslo.config and MariaDB read it: sections in the order given, options sorted. */
export function ini(sections: IniSections): string {
  const blocks = Object.entries(sections).map(([name, options]) =>
    [
      `[${name}]`,
      ...Object.entries(options)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .flatMap(([key, value]) =>
          [value].flat().map((each) => `${key} = ${String(each)}`.trimEnd()),
        ),
    ].join("\n"),
  );
  return `${[MANAGED, ...blocks].join("\n\n")}\n`;
}

/** Merge sections; later options win. */
export function merged(all: readonly IniSections[]): IniSections {
  const result: Record<string, IniSections[string]> = {};
  for (const [name, options] of all.flatMap((sections) => Object.entries(sections))) {
    result[name] = { ...result[name], ...options };
  }
  return result;
}

/** Lines below the header MANAGED. */
export function lines(...content: readonly string[]): string {
  return `${[MANAGED, ...content].join("\n")}\n`;
}

export function yaml(value: object): string {
  return `${MANAGED}\n${stringify(value, { aliasDuplicateObjects: false, lineWidth: 0, version: "1.1" })}`;
}

export function unitPath(unit: string): string {
  return `/etc/systemd/system/${unit}.service`;
}

/** Where a unit's drop-in is. */
export function dropInPath(unit: string): string {
  return `${unitPath(unit)}.d/openstack-ha.conf`;
}

/** For units that a failover needs, when all others want the processors too. */
export const URGENT = "Nice=-10";

/** For a program that polls or has time limits. On a slow host, polling at the usual pace would take most of the processor. */
export function slowerPolling({ timeFactor }: { readonly timeFactor: number }): string[] {
  return timeFactor === 1 ? [] : [`Environment=TIME_FACTOR=${timeFactor}`];
}

/** A unit for a program of this project, which comes back whatever ended it. */
export function programUnit(
  description: string,
  command: string,
  ...options: readonly string[]
): string {
  return lines(
    "[Unit]",
    `Description=${description}`,
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `ExecStart=${command}`,
    ...options,
    "Restart=always",
    "RestartSec=1",
    "",
    "[Install]",
    "WantedBy=multi-user.target",
  );
}

/** A reference to a secret, filled in on the host. */
export function secret(name: string): string {
  return `\${secret:${name}}`;
}

/** A short hash. */
export function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/** A stable UUID for something in this cloud. */
export function uuidFor(cloud: { readonly stack: string }, what: string): string {
  const hex = createHash("sha256").update(`openstack-ha/${cloud.stack}/${what}`).digest("hex");
  // Version 8 (RFC 9562): custom.
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    `8${hex.slice(17, 20)}`,
    hex.slice(20, 32),
  ].join("-");
}

/** Any text as one value in a file of this kind. */
export const QUOTED = {
  // Apache has no escape for ${NAME}, so the two are kept apart by a variable that is empty.
  apache: (text: string): string =>
    `"${text.replace(/["\\]/g, "\\$&").replaceAll("${", () => "$${NOTHING}{")}"`,
  // The file has nothing else.
  alone: (text: string): string => text,
  // oslo.config removes the outer quotes, and would replace $NAME.
  oslo: (text: string): string => `"${text.replace(/\$/g, "\\$")}"`,
};

/** Options whose texts an operator wrote. */
export function osloValues(
  options: Readonly<Record<string, string | number | boolean>>,
): IniSections[string] {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [
      name,
      typeof value === "string" ? QUOTED.oslo(value) : value,
    ]),
  );
}

/** A script that runs these words, and then its own arguments. */
export const launcher = (...words: readonly string[]): Record<"content" | "mode", string> => ({
  content: `#!/bin/sh\n${MANAGED}\nexec ${words.join(" ")} "$@"\n`,
  mode: "0755",
});
