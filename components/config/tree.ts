/** Options as they were given: maps and lists of anything. No function changes its argument. */

export type Options = Readonly<Record<string, unknown>>;
export type Path = readonly (string | number)[];

export function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function valueAt(tree: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (node, key) =>
      typeof node === "object" && node !== null && Object.hasOwn(node, key)
        ? (node as Options)[key]
        : undefined,
    tree,
  );
}

/** Sets a value, or removes it if it is undefined. If something other than a map is in the way, it stays, for the schema to refuse. */
export function withValue(tree: Options, path: readonly string[], value: unknown): Options {
  const [key = "", ...rest] = path;
  if (rest.length > 0) {
    const inner = tree[key] ?? {};
    return isMap(inner) ? { ...tree, [key]: withValue(inner, rest, value) } : tree;
  }
  const entries = Object.entries({ ...tree, [key]: value });
  return Object.fromEntries(entries.filter(([, each]) => each !== undefined));
}
