import * as yaml from "yaml";
import { Literal } from "./tree";
import { Unreadable } from "./text-file";
import { checkLimits, type YamlLimits } from "./yaml-limits";
import { LIMITS } from "./limits";

/** Reads YAML as Pulumi's parser (go-yaml 3) does, within LIMITS. */

export interface YamlFile {
  readonly document: yaml.Document;
  /** With aliases and merge keys resolved. It may contain `Literal`s. */
  readonly value: unknown;
  /** `FILE:LINE`. */
  readonly placeOf: (node: unknown) => string;
}

interface Lines extends Pick<YamlFile, "placeOf"> {
  /** For the parser to fill. */
  readonly lineCounter: yaml.LineCounter;
  readonly at: (offset?: number) => string;
}

/** Names places in a file as `FILE:LINE`. */
export function linesOf(name: string): Lines {
  const lineCounter = new yaml.LineCounter();
  const at = (offset = 0): string => `${name}:${lineCounter.linePos(offset).line}`;
  return { at, lineCounter, placeOf: (node) => at((node as yaml.Node | undefined)?.range?.[0]) };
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
  const { at, lineCounter, placeOf } = linesOf(name);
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
  // The parser's own stack has overflowed.
  if (error?.code === "RESOURCE_EXHAUSTION")
    throw new Unreadable(
      at(error.pos[0]),
      `more than ${LIMITS.depth} levels are nested`,
      "check the brackets",
    );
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

/** Checks keys, aliases and limits. After this, `toJS({ maxAliasCount: -1 })` is safe. @throws Unreadable */
export function checkStructure(
  document: yaml.Document,
  placeOf: YamlFile["placeOf"],
  limits?: YamlLimits,
): void {
  function refuse(node: unknown, what: string, fix: string): never {
    throw new Unreadable(placeOf(node), what, fix);
  }

  checkLimits(document, placeOf, limits, (map, resolved) => {
    const seen = new Map<string | undefined, yaml.Node>();
    for (const { key, value } of map.items) {
      if (!yaml.isScalar(key)) refuse(map, "expected a name as a key", "check the brackets");
      const earlier = seen.get(key.source);
      if (earlier)
        refuse(key, `${key.source} is already set at ${placeOf(earlier)}`, "join the two");
      seen.set(key.source, key);
      if (key.source !== "<<") continue;
      for (const each of yaml.isSeq(value) ? value.items : [value]) {
        if (!yaml.isMap(resolved(each)))
          refuse(key, "<< can only merge maps", "write <<: *NAME, with &NAME on a map above");
      }
    }
  });
}
