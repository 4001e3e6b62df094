import type { Source } from "../../../components/config";
import type { Catalogue } from "../../../components/config/catalogue";
import { chooseAmong, formatPath } from "../../../components/config/errors";
import { optionOf, ownOptions } from "../../../components/config/namespace";
import { jsonSchema, keysOf, schemaAt } from "../../../components/config/schema";
import { respellKey } from "../../../components/config/spelling";
import { type Path, valueAt } from "../../../components/config/tree";
import type { Stack } from "../../project/open";
import { namesOf } from "../../project/stack-file";

/** An option on the command line, as Pulumi's `--path` takes it: `hosts[3].id`, `config["nova.conf"].DEFAULT.debug`. */

/** @returns Undefined for a key that names another namespace, such as `pulumi:tags`. */
export function optionPath(stack: Stack, text: string): Path | undefined {
  const parts = [...text.matchAll(/\.?\[(\d+)\]|\.?\["([^"]+)"\]|(?:^|\.)([^.[\]]+)/gy)];
  if (parts.map(([part]) => part).join("") !== text || text === "")
    throw new Error(
      `"${text}" is not the path of an option. Fix: write it like haproxy.fall or 'hosts[3].id'`,
    );
  const [first, ...rest] = parts.map(([, index, quoted, name]) => quoted ?? name ?? Number(index));
  const key = String(first);
  const { site } = stack.file();
  // Refuses a misspelt namespace.
  ownOptions({ [key]: null }, namesOf(stack.name), site);
  const name = key.includes(":") ? optionOf(key, site) : key;
  if (name === undefined) return undefined;
  return rest.reduce<Path>(
    (path, each) => [...path, typeof each === "string" ? respellKey(path, each) : each],
    [name],
  );
}

/** @throws Error if there is no such option, or if it would leave a gap in a list. */
export function refuseUnknown(option: Path, { catalogue, raw: options }: Source): void {
  for (const [i, key] of option.entries()) {
    const parent = option.slice(0, i);
    const here = formatPath([...parent, key]);
    if (!schemaAt(jsonSchema(catalogue), [...parent, key]))
      throw new Error(
        `${here}: there is no such option. Fix: ${alternative(catalogue, parent, String(key))}`,
      );
    const list = valueAt(options, parent);
    const length = Array.isArray(list) ? list.length : 0;
    if (typeof key === "number" && key > length)
      throw new Error(`${here}: expected an index up to ${length}, got ${key}. Fix: count from 0`);
  }
}

function alternative(catalogue: Catalogue, parent: Path, key: string): string {
  const schema = schemaAt(jsonSchema(catalogue), parent);
  if (schema?.properties) return chooseAmong(key, keysOf(schema));
  if (schema?.items) return `name an item by its index, such as '${formatPath([...parent, 0])}'`;
  if (parent[0] === "config") return `write it like 'config["nova.conf"].DEFAULT.debug'`;
  return `write ${formatPath(parent)}`;
}
