import * as fs from "node:fs";
import * as path from "node:path";
import type { Catalogue, Extended } from "./catalogue";
import type { Mistake } from "./errors";
import type { FirstValues } from "./first-values";
import { configSchema } from "./schema";
import { respell } from "./spelling";
import { isMap, type Options } from "./tree";
import { readText, Unreadable } from "./text-file";
import { parseYaml } from "./yaml";
import { LIMITS } from "./limits";

const NAME_ONE = "set the path of a YAML file with the hosts, from the project's folder";

/** A stack's options, with those of the YAML file that it names for its hosts. */
export interface Source {
  /** With the stack's extensions. */
  readonly catalogue: Catalogue;
  readonly raw: Readonly<Record<string, unknown>>;
  /** Where `hosts` and the options of `inventory` are written, if not in the stack's file. */
  readonly file?: string;
  /** Texts of other files that options name, by path; those that can be read. */
  readonly texts?: Readonly<Record<string, string>>;
  /** For options that `raw` leaves out. Default: the schema's. */
  readonly firstValues?: FirstValues;
  readonly mistakes: readonly Mistake[];
  readonly warnings?: readonly Mistake[];
  /** An extension or a file that an option names can't be read, so there is no use in checking the rest. */
  readonly unreadable?: true;
}

/**
 * The options in their clean spelling, with what the files hold that they name.
 *
 * @param folder The project's: paths are from there.
 * @param edited Stands in for the content of `inventory.file`, to check a change before it is written.
 */
export function withFiles(
  builtIn: Catalogue,
  raw: Options,
  folder = process.cwd(),
  edited?: unknown,
): Source {
  const { catalogue, mistakes } = withExtensions(builtIn, raw, folder);
  const own = respell(catalogue, raw);
  if (mistakes.length > 0) return { catalogue, raw: own.options, mistakes, unreadable: true };
  const source = withInventoryFile(own.options, folder, edited);
  const all = respell(catalogue, source.raw);
  const { texts, refused } = namedFiles(all.options, folder);
  return {
    ...source,
    ...(refused.length > 0 && { unreadable: true }),
    catalogue,
    raw: all.options,
    texts,
    mistakes: [...own.mistakes, ...source.mistakes, ...all.mistakes, ...refused],
    warnings: [...own.warnings, ...all.warnings],
  };
}

/** The catalogue that these options are meant for. */
export function withExtensions(builtIn: Catalogue, raw: Options, folder: string): Extended {
  const given = respell(builtIn, { extensions: raw.extensions }).options.extensions;
  // Its form is the schema's to judge.
  const modules = configSchema(builtIn).shape.extensions.safeParse(given).data ?? [];
  return builtIn.extended(modules, folder);
}

/** The rules name a file that is missing. */
function namedFiles(
  {
    backup,
    inventory,
    ldap,
    logs,
    openid,
    security,
    serverBackups,
    tls,
    updates,
  }: Readonly<Record<string, unknown>>,
  folder: string,
): { texts: Record<string, string>; refused: Mistake[] } {
  const paths = [
    tls,
    ldap,
    openid,
    backup,
    serverBackups,
    logs,
    updates,
    security,
    isMap(inventory) && inventory.bmc,
  ]
    .filter(isMap)
    .flatMap((each) =>
      [each.certificate, each.authority, each.record, each.lock, each.patches].flat(),
    )
    .filter((value) => typeof value === "string");
  const texts: Record<string, string> = {};
  const refused: Mistake[] = [];
  for (const name of new Set(paths)) {
    const file = path.join(folder, name);
    if (!fs.existsSync(file)) continue;
    try {
      texts[name] = readText(file, name, LIMITS.otherFileBytes);
    } catch (error) {
      const what = `it cannot be read (${(error as Error).message})`;
      const { mistake } =
        error instanceof Unreadable ? error : new Unreadable(name, what, "correct it");
      // Windows exports certificates in binary form, with the same name.
      const isCertificate = /\.(?:pem|crt)$/.test(name) && error instanceof Unreadable;
      refused.push(
        isCertificate ? { ...mistake, fix: "use a file in PEM, saved as UTF-8" } : mistake,
      );
    }
  }
  return { texts, refused };
}

function withInventoryFile(
  raw: Readonly<Record<string, unknown>>,
  folder: string,
  edited?: unknown,
): Omit<Source, "catalogue"> {
  const { inventory } = raw;
  const file = raw.backend === "inventory" && isMap(inventory) ? inventory.file : undefined;
  // Its form is the schema's to judge.
  if (typeof file !== "string" || !/\.ya?ml$/.test(file)) return { raw, mistakes: [] };
  const refused = (what: string, fix: string): Omit<Source, "catalogue"> => ({
    raw,
    unreadable: true,
    mistakes: [{ path: "inventory.file", what: `${file} ${what}`, fix }],
  });
  let read: unknown;
  try {
    read = edited ?? parseYaml(readText(path.join(folder, file), file), file).value;
  } catch (error) {
    if (error instanceof Unreadable) return { raw, unreadable: true, mistakes: [error.mistake] };
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return refused("does not exist", NAME_ONE);
    return refused(`cannot be read (${message})`, "correct it");
  }
  if (!isMap(read)) return refused(read === null ? "is empty" : "contains no options", NAME_ONE);
  const { hosts, ...rest } = read;
  const twice = [
    ...("hosts" in raw ? ["hosts"] : []),
    ...Object.keys(inventory as object)
      .filter((key) => key !== "file")
      .map((key) => `inventory.${key}`),
  ];
  return {
    raw: { ...raw, hosts, inventory: { ...rest, file } },
    file,
    mistakes: twice.map((key) => ({
      path: key,
      what: `it belongs in ${file}, because inventory.file is set`,
      fix: "move it there",
      inStack: true,
    })),
  };
}
