import { isDeepStrictEqual } from "node:util";
import { applyPatch, structuredPatch } from "diff";
import * as yaml from "yaml";
import { isMap, type Options, withoutLiterals } from "../../components/config/tree";
import { Unreadable } from "../../components/config/text-file";
import { numberOrDate, parseYaml } from "../../components/config/yaml";
import { keepingEmptyKeys } from "./empty-keys";

/** Changes a YAML file, and keeps its comments, anchors and spellings. Pulumi's own `config set` loses them. */

const STYLES: readonly yaml.ToStringOptions[] = [2, 4].flatMap((indent) =>
  [true, false].flatMap((indentSeq) =>
    [false, true].map((flowCollectionPadding) => ({
      indent,
      indentSeq,
      flowCollectionPadding,
      lineWidth: 0,
    })),
  ),
);

/** The text of a file, changed so that it has this content. An alias is written out only if its anchor no longer fits. */
export function withContent(text: string, name: string, content: unknown): string {
  return keepingEmptyKeys(text, name, (filled) => changed(filled, name, content));
}

function changed(text: string, name: string, content: unknown): string {
  const before = parseYaml(text, name).document;
  const after = parseYaml(text, name).document;
  after.contents = adjusted(after, after.contents, content) as yaml.Node;
  // The library formats the whole file. Its difference alone, in the file's own style, leaves the other lines as they are.
  for (const style of STYLES) {
    const patch = structuredPatch(
      name,
      name,
      before.toString(style),
      after.toString(style),
      "",
      "",
      { context: 1 },
    );
    const patched = applyPatch(text, patch);
    if (patched !== false && hasContent(patched, content)) return patched;
  }
  const whole = after.toString(STYLES[0]);
  if (hasContent(whole, content)) return whole;
  throw new Error(`${name}: this change would alter other options too. Fix: make it in an editor`);
}

function hasContent(text: string, content: unknown): boolean {
  try {
    return isDeepStrictEqual(withoutLiterals(parseYaml(text, "").value), withoutLiterals(content));
  } catch (error) {
    if (error instanceof Unreadable) return false;
    throw error;
  }
}

/** Undefined if it has an alias whose anchor was removed. */
function valueOf(document: yaml.Document, node: unknown): unknown {
  if (!yaml.isNode(node)) return node;
  const aliases: yaml.Alias[] = [];
  yaml.visit(node, { Alias: (_, alias) => void aliases.push(alias) });
  return aliases.every((alias) => alias.resolve(document))
    ? node.toJS(document, { maxAliasCount: -1 })
    : undefined;
}

/** The node, changed from top to bottom until it has the value, or a new one. */
function adjusted(document: yaml.Document, node: unknown, value: unknown): unknown {
  if (yaml.isMap(node) && isMap(value)) adjustMap(document, node, value);
  else if (yaml.isSeq(node) && Array.isArray(value)) adjustList(document, node, value);
  else if (!isDeepStrictEqual(valueOf(document, node), value))
    return newNode(document, value, node);
  return node;
}

const keyOf = ({ key }: yaml.Pair): string =>
  yaml.isScalar(key) && key.source === "<<" ? "<<" : String(key);

function adjustMap(document: yaml.Document, map: yaml.YAMLMap, value: Options): void {
  const merge = map.items.find((pair) => keyOf(pair) === "<<");
  const sources = merge ? [valueOf(document, merge.value)].flat() : [];
  // A map can override what it merges, but not remove it.
  const fits = sources.every(
    (each) => isMap(each) && Object.keys(each).every((key) => key in value),
  );
  const merged = fits ? (Object.assign({}, ...sources.reverse()) as Options) : {};
  map.items = map.items.filter((pair) =>
    pair === merge ? fits : Object.hasOwn(value, keyOf(pair)),
  );
  for (const pair of map.items)
    if (pair !== merge) pair.value = adjusted(document, pair.value, value[keyOf(pair)]);
  const own = new Set(map.items.map(keyOf));
  for (const [key, each] of Object.entries(value)) {
    if (!own.has(key) && !isDeepStrictEqual(merged[key], each))
      map.items.push(new yaml.Pair(newNode(document, key), newNode(document, each)));
  }
}

function adjustList(
  document: yaml.Document,
  { items }: yaml.YAMLSeq,
  values: readonly unknown[],
): void {
  while (items.length > values.length) {
    items.splice(
      items.findIndex(
        (item, i) => i === values.length || !isDeepStrictEqual(valueOf(document, item), values[i]),
      ),
      1,
    );
  }
  for (const [i, value] of values.entries()) items[i] = adjusted(document, items[i], value);
}

function newNode(document: yaml.Document, value: unknown, replaced?: unknown): yaml.Node {
  const node: yaml.Node = document.createNode(value, { aliasDuplicateObjects: false });
  yaml.visit(node, {
    Scalar(_, scalar) {
      if (typeof scalar.value === "string" && numberOrDate(scalar.value) !== undefined)
        scalar.type = "QUOTE_DOUBLE";
    },
  });
  const { comment, commentBefore, spaceBefore } = (replaced ?? {}) as Partial<yaml.Node>;
  return Object.assign(node, { comment, commentBefore, spaceBefore });
}
