import * as fs from "node:fs";
import * as yaml from "yaml";
import type { Mistake } from "./errors";
import { LIMITS } from "./limits";
import { Literal } from "./tree";

/** Reads YAML as Pulumi's parser (go-yaml 3) does, within LIMITS. */

/** A file that can't be read. It never quotes a line, which may hold a secret. */
export class Unreadable extends Error {
  readonly mistake: Mistake;

  constructor(place: string, what: string, fix: string) {
    super(`${place}: ${what}. Fix: ${fix}`);
    this.mistake = { place, path: "", what, fix };
  }
}

export interface YamlFile {
  readonly document: yaml.Document;
  /** With aliases and merge keys resolved. It may contain `Literal`s. */
  readonly value: unknown;
  /** `FILE:LINE`. */
  readonly placeOf: (node: unknown) => string;
}

/**
 * @param name The file as messages call it.
 * @throws Unreadable
 */
export function readText(file: string, name: string, mostBytes: number = LIMITS.fileBytes): string {
  const stat = fs.statSync(file);
  if (!stat.isFile()) throw new Unreadable(name, "it is not a file", "name a YAML file");
  if (stat.size > mostBytes) {
    const what = `expected at most ${mostBytes} bytes, got ${stat.size}`;
    throw new Unreadable(name, what, "check that it is the right file");
  }
  const bytes = fs.readFileSync(file);
  const encoding = { fffe: "utf-16le", feff: "utf-16be" }[bytes.toString("hex", 0, 2)] ?? "utf-8";
  return new TextDecoder(encoding).decode(bytes).replace(/\r(?!\n)/g, "\n");
}

const FIXES: Partial<Record<yaml.ErrorCode, string>> = {
  TAB_AS_INDENT: "indent with spaces",
  BAD_INDENT: "align the line with its neighbours, and close each bracket",
  TAG_RESOLVE_FAILED: "put the value in quotes",
};

/** Writes a `Literal` back as it was. */
const LITERAL: yaml.ScalarTag = {
  tag: "!literal",
  default: true,
  identify: (value) => value instanceof Literal,
  resolve: (text) => text,
  stringify: ({ value }) => (value as Literal).text,
};

/** @throws Unreadable */
export function parseYaml(text: string, name: string): YamlFile {
  const lineCounter = new yaml.LineCounter();
  const at = (offset = 0): string => `${name}:${lineCounter.linePos(offset).line}`;
  const placeOf = (node: unknown): string => at((node as yaml.Node).range?.[0]);
  // The library's own search for duplicate keys takes quadratic time.
  const options = {
    customTags: [LITERAL],
    lineCounter,
    merge: true,
    prettyErrors: false,
    uniqueKeys: false,
  };
  const [first, ...others] = yaml.parseAllDocuments(text, options);
  const document = first ?? yaml.parseDocument(text, options);
  const errors = [...document.errors, ...document.warnings];
  // A tab causes other errors, also above its line.
  const error = errors.find(({ code }) => code === "TAB_AS_INDENT") ?? errors[0];
  if (error) {
    const fix =
      FIXES[error.code] ?? "check indentation, brackets and quotes on this line and the next";
    throw new Unreadable(
      at(error.pos[0]),
      `invalid YAML (${error.message.replace(/: .*/s, "")})`,
      fix,
    );
  }
  const second = others.find(({ contents }) => !yaml.isScalar(contents) || contents.value !== null);
  if (second) {
    const what = "a second YAML document begins here, which Pulumi would ignore";
    throw new Unreadable(at(second.range[0]), what, "remove the line ---");
  }
  checkStructure(document, placeOf);
  yaml.visit(document, {
    Scalar(key, node) {
      const { source = "", tag, type } = node;
      const value = key !== "key" && type === "PLAIN" && !tag ? numberOrDate(source) : undefined;
      if (value !== undefined && String(value) !== source)
        node.value = new Literal(source, value, placeOf(node));
    },
  });
  return { document, placeOf, value: document.toJS({ maxAliasCount: -1 }) };
}

/** What Pulumi makes of text without quotes, if it is a number or a date. */
export function numberOrDate(text: string): number | "date" | undefined {
  if (/^\d{4}-\d\d?-\d\d?(?:$|[Tt ]\d\d?:\d\d?:\d)/.test(text)) return "date";
  if (!/^[-+.\d]/.test(text)) return undefined;
  const digits = text.replace(/^[-+]|_/g, "");
  const value = /^0[0-7]+$/.test(digits) ? parseInt(digits, 8) : Number(digits);
  if (!/^[.\d]/.test(digits) || !Number.isFinite(value)) return undefined;
  return text.startsWith("-") ? -value : value;
}

/** Checks keys and aliases, and counts what the aliases stand for without expanding them. */
function checkStructure(document: yaml.Document, placeOf: YamlFile["placeOf"]): void {
  const anchors = new Map<string, { node: yaml.Node; size: number }>();
  let aliases = 0;
  function refuse(node: unknown, what: string, fix: string): never {
    throw new Unreadable(placeOf(node), what, fix);
  }

  function checkKeys(map: yaml.YAMLMap): void {
    const seen = new Map<string | undefined, yaml.Node>();
    for (const { key, value } of map.items) {
      if (!yaml.isScalar(key)) refuse(map, "expected a name as a key", "check the brackets");
      const earlier = seen.get(key.source);
      if (earlier)
        refuse(key, `${key.source} is already set at ${placeOf(earlier)}`, "join the two");
      seen.set(key.source, key);
      if (key.source !== "<<") continue;
      for (const each of yaml.isSeq(value) ? value.items : [value]) {
        if (!yaml.isMap(yaml.isAlias(each) ? anchors.get(each.source)?.node : each))
          refuse(key, "<< can only merge maps", "write <<: *NAME, with &NAME on a map above");
      }
    }
  }

  function sizeOf(node: unknown, depth: number): number {
    if (yaml.isPair(node)) return sizeOf(node.value, depth);
    if (!yaml.isNode(node)) return 1;
    if (depth > LIMITS.depth)
      refuse(node, `more than ${LIMITS.depth} levels are nested`, "check the brackets");
    if (yaml.isAlias(node)) {
      const { source } = node;
      if (++aliases > LIMITS.aliases)
        refuse(node, `there are more than ${LIMITS.aliases} aliases`, "use fewer");
      return (
        anchors.get(source)?.size ??
        refuse(
          node,
          "this alias has no anchor that ends above it",
          "correct its name, or put text that begins with * in quotes",
        )
      );
    }
    if (node.anchor) anchors.delete(node.anchor);
    const items: unknown[] = yaml.isCollection(node) ? node.items : [];
    const size = items.reduce<number>((sum, item) => sum + sizeOf(item, depth + 1), 1);
    if (size > LIMITS.values)
      refuse(node, `this expands to more than ${LIMITS.values} values`, "don't nest aliases");
    if (yaml.isMap(node)) checkKeys(node);
    if (node.anchor && !anchors.has(node.anchor)) anchors.set(node.anchor, { node, size });
    return size;
  }

  sizeOf(document.contents, 0);
}
