/** Options as they were given: maps and lists of anything. No function changes its argument. */

export type Options = Readonly<Record<string, unknown>>;
export type Path = readonly (string | number)[];

/** A value without quotes whose spelling Pulumi loses, such as `021`, `1.10` or `2025-01-02`. Its option decides whether that matters. */
export class Literal {
  constructor(
    readonly text: string,
    /** What Pulumi reads. */
    readonly value: number | "date",
    /** `FILE:LINE`. */
    readonly place: string,
  ) {}
}

export function isMap(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Literal)
  );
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

/** Sets a value, making maps and lists on the way, or removes it if it is undefined. */
export function withValue<T>(tree: T, [key, ...rest]: Path, value: unknown): T {
  if (key === undefined) return value as T;
  const inner = withValue(valueAt(tree, [key]), rest, value);
  if (typeof key === "number") {
    const list: unknown[] = Array.isArray(tree) ? tree : [];
    return [
      ...list.slice(0, key),
      ...(inner === undefined ? [] : [inner]),
      ...list.slice(key + 1),
    ] as T;
  }
  const entries = Object.entries({ ...(isMap(tree) ? tree : {}), [key]: inner });
  return Object.fromEntries(entries.filter(([, each]) => each !== undefined)) as T;
}

/** The paths of all values that match. It doesn't look inside of those. */
export function pathsOf(
  tree: unknown,
  matches: (value: unknown) => boolean,
  path: Path = [],
): Path[] {
  if (matches(tree)) return [path];
  const entries = Array.isArray(tree)
    ? [...tree.entries()]
    : Object.entries(isMap(tree) ? tree : {});
  return entries.flatMap(([key, value]) => pathsOf(value, matches, [...path, key]));
}

/** With each `Literal` as a plain number or text. */
export function withoutLiterals(tree: unknown): unknown {
  if (tree instanceof Literal) return tree.value === "date" ? tree.text : tree.value;
  if (Array.isArray(tree)) return tree.map(withoutLiterals);
  if (!isMap(tree)) return tree;
  return Object.fromEntries(
    Object.entries(tree).map(([key, each]) => [key, withoutLiterals(each)]),
  );
}

/** @param defaults By `OPTION` or `BLOCK.OPTION`. A block with a mistake stays as it is. */
export function withDefaults(options: Options, defaults: Options): Options {
  const filled = { ...options };
  for (const [option, value] of Object.entries(defaults)) {
    const [block, name] = option.split(".") as [string, string?];
    const given = filled[block] ?? {};
    if (name === undefined) filled[block] ??= value;
    else if (isMap(given) && given[name] === undefined) filled[block] = { ...given, [name]: value };
  }
  return filled;
}
