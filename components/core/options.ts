import * as path from "node:path";
import { type Cloud, ConfigError } from "../config";
import { chooseAmong } from "../config/errors";
import type { Host } from "./host";
import type { IniSections } from "../util/render";

/** The option `config`: what an operator adds to the files of services. */

/** The names that `config` can give a file on a host, the one that counts most last. */
function keysOf({ name, roles }: Pick<Host, "name" | "roles">, file: string): readonly string[] {
  const base = path.basename(file);
  return [base, ...roles.map((role) => `${role}/${base}`), `${name}/${base}`];
}

export function operatorOptions(
  { config }: Pick<Cloud, "config">,
  host: Pick<Host, "name" | "roles">,
  file: string,
): readonly IniSections[] {
  return keysOf(host, file).flatMap((key) => (config[key] ? [config[key]] : []));
}

/**
 * @param files The files that can have such options, on each host.
 * @throws ConfigError for options of any other file.
 */
export function refuseUnusedOptions(
  cloud: Cloud,
  files: readonly (readonly [host: Host, file: string])[],
): void {
  const known = new Set(files.flatMap(([host, file]) => keysOf(host, file)));
  const unknown = Object.keys(cloud.config).filter((key) => !known.has(key));
  if (unknown.length === 0) return;
  throw new ConfigError(
    cloud,
    unknown.map((key) => ({
      path: `config["${key}"]`,
      what: "no host has this file, or its options can't be set here",
      fix: chooseAmong(key, [...known].filter((name) => !name.includes("/")).sort()),
    })),
  );
}
