import * as yaml from "yaml";
import { LIMITS } from "./limits";
import { Unreadable } from "./text-file";

/** Refuses YAML that would take minutes, all memory or the stack once its aliases are expanded. It expands none. */

export type YamlLimits = Readonly<Record<"aliases" | "depth" | "values", number>>;

interface Extent {
  readonly size: number;
  /** The levels below a node. */
  readonly height: number;
}

/**
 * After this, `toJS({ maxAliasCount: -1 })` is safe.
 *
 * @param placeOf `FILE:LINE` of a node.
 * @param onMap Gets each map, and what an alias stands for at that place.
 * @throws Unreadable
 */
export function checkLimits(
  document: yaml.Document,
  placeOf: (node: unknown) => string,
  limits: YamlLimits = LIMITS,
  onMap?: (map: yaml.YAMLMap, resolved: (node: unknown) => unknown) => void,
): void {
  const anchors = new Map<string, Extent & { node: yaml.Node }>();
  const resolved = (node: unknown): unknown =>
    yaml.isAlias(node) ? anchors.get(node.source)?.node : node;
  let aliases = 0;
  function refuse(node: unknown, what: string, fix: string): never {
    throw new Unreadable(placeOf(node), what, fix);
  }

  function ofAlias(alias: yaml.Alias, depth: number): Extent {
    if (++aliases > limits.aliases)
      refuse(alias, `there are more than ${limits.aliases} aliases`, "use fewer");
    const anchor =
      anchors.get(alias.source) ??
      refuse(
        alias,
        "this alias has no anchor that ends above it",
        "correct its name, or put text that begins with * in quotes",
      );
    if (depth + anchor.height > limits.depth)
      refuse(alias, `this alias nests more than ${limits.depth} levels`, "don't nest aliases");
    return anchor;
  }

  function ofItem(item: unknown, depth: number): Extent {
    const value = yaml.isPair(item) ? item.value : item;
    const merges = yaml.isPair(item) && yaml.isScalar(item.key) && item.key.source === "<<";
    const isAliases = yaml.isSeq(value) && value.items.every(yaml.isAlias);
    // A merged map's keys join those of the map that it is in.
    const levels = merges && yaml.isAlias(value) ? 0 : merges && isAliases ? -1 : 1;
    const { size, height } = extentOf(value, depth + levels);
    return { size, height: height + levels };
  }

  function extentOf(node: unknown, depth: number): Extent {
    if (!yaml.isNode(node)) return { size: 1, height: 0 };
    if (depth > limits.depth)
      refuse(node, `more than ${limits.depth} levels are nested`, "check the brackets");
    if (yaml.isAlias(node)) return ofAlias(node, depth);
    if (node.anchor) anchors.delete(node.anchor);
    let [size, height] = [1, 0];
    for (const item of yaml.isCollection(node) ? node.items : []) {
      const inner = ofItem(item, depth);
      [size, height] = [size + inner.size, Math.max(height, inner.height)];
    }
    if (size > limits.values)
      refuse(node, `this expands to more than ${limits.values} values`, "don't nest aliases");
    if (yaml.isMap(node)) onMap?.(node, resolved);
    if (node.anchor && !anchors.has(node.anchor)) anchors.set(node.anchor, { node, size, height });
    return { size, height };
  }

  extentOf(document.contents, 0);
}
