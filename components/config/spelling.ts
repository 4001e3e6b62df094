import type { Catalogue } from "./catalogue";
import { formatPath, type Mistake } from "./errors";
import { shortName } from "./hosts";
import { jsonSchema, isSecretOption, type JsonSchema, schemaAt } from "./schema";
import { isMap, Literal, type Options, type Path } from "./tree";
import { amountFor } from "./units";
import { hyphenated } from "./primitives";
import { withoutPrefixes } from "./prefixes";

/**
 * Gives each value the type of its option: `"110"`, `8G`, `yes`, `Controller`, one item for a list. It follows the schema, so a new
 * option needs nothing here. What it doesn't understand stays, for the schema to refuse.
 */

export interface Notes {
  readonly mistakes: Mistake[];
  readonly warnings: Mistake[];
}

export function respell(catalogue: Catalogue, options: Options): Notes & { options: Options } {
  const notes: Notes = { mistakes: [], warnings: [] };
  const clean = respellAt(catalogue, [], options, notes) as Options;
  return { ...notes, options: withoutPrefixes(clean, notes.mistakes) };
}

/** The value of one option. */
export function respellAt(catalogue: Catalogue, path: Path, given: unknown, notes: Notes): unknown {
  const schema = schemaAt(jsonSchema(catalogue), path);
  if (!schema) return given;
  const decodes = path.length === 1 && (schema.type === "object" || schema.type === "array");
  const value = decodes ? decoded(given) : given;
  if (schema.type === "object" && isMap(value)) return respellMap(catalogue, path, value, notes);
  if (isSecretOption(String(path[0]))) return value;
  if (schema.type === "array") {
    const list = asList(value, schema);
    return list?.map((item, i) => respellAt(catalogue, [...path, i], item, notes)) ?? value;
  }
  if (value instanceof Literal) return respellLiteral(path, value, schema, notes);
  if (schema.type === "string" && typeof value === "number") return String(value);
  return typeof value === "string" ? respellText(path, value, schema, notes) : value;
}

/** Pulumi passes lists and maps as JSON, and a stack file may have them so too. */
export function decoded(value: unknown): unknown {
  if (typeof value !== "string" || !/^[[{]/.test(value)) return value;
  try {
    return JSON.parse(value);
  } catch {
    // The schema refuses it as text.
    return value;
  }
}

function respellMap(catalogue: Catalogue, path: Path, map: Options, notes: Notes): Options {
  const result = new Map<string, unknown>();
  for (const [written, value] of Object.entries(map)) {
    const key = respellKey(path, written);
    const inner = [...path, key];
    if (isLeftOut(catalogue, inner, value)) continue;
    if (result.has(key)) {
      const what = "it is set twice, for two spellings of the host's name";
      notes.mistakes.push({ path: formatPath(inner), what, fix: "keep one" });
    }
    result.set(key, respellAt(catalogue, inner, value, notes));
  }
  return Object.fromEntries(result);
}

/** A host in the name of a secret or file has its short name. */
export function respellKey(parent: Path, key: string): string {
  const block = formatPath(parent);
  if (/\.provider(?:Ports|Bridges)$/.test(block)) return hyphenated(key);
  if (block === "config") return key.replace(/^[^/]+(?=\/)/, shortName);
  const isSecret = block === "secrets" || block === "secretVersions";
  return isSecret ? key.replace(/(?<=^(?:bmc|ssh-host)-).+/, shortName) : key;
}

/** An option without a value has its default. At the top, Pulumi makes it empty text. In `config` it could mean either. */
function isLeftOut(catalogue: Catalogue, path: Path, value: unknown): boolean {
  const isEmpty = value === null || (value === "" && path.length === 1);
  return (
    value === undefined ||
    (isEmpty && typeof schemaAt(jsonSchema(catalogue), path)?.type === "string")
  );
}

function asList(value: unknown, { items }: JsonSchema): unknown[] | undefined {
  if (Array.isArray(value)) return value as unknown[];
  if (items?.type !== "string" || isMap(value)) return undefined;
  return typeof value === "string" ? value.split(",") : [value];
}

function respellText(path: Path, value: string, schema: JsonSchema, notes: Notes): unknown {
  const text = value.trim();
  switch (schema.type) {
    case "string":
      return schema.enum?.find((each) => String(each).toLowerCase() === text.toLowerCase()) ?? text;
    case "boolean":
      if (/^(?:true|yes|on|y)$/i.test(text)) return true;
      return /^(?:false|no|off|n)$/i.test(text) ? false : value;
    case "integer":
    case "number": {
      const doubt = doubtAbout(text, schema);
      if (doubt) notes.mistakes.push({ path: formatPath(path), ...doubt });
      return amountFor(String(path.at(-1)), text) ?? value;
    }
    default:
      return value;
  }
}

function respellLiteral(path: Path, literal: Literal, schema: JsonSchema, notes: Notes): unknown {
  const { text, value, place } = literal;
  const where = { place, path: formatPath(path) };
  const what = `without quotes, YAML reads ${text} as ${value === "date" ? "a date" : value}`;
  if (schema.type === "string" || value === "date") {
    notes.mistakes.push({ ...where, what, fix: `write "${text}"` });
    return text;
  }
  const doubt = doubtAbout(text, schema);
  if (doubt) {
    notes.mistakes.push({ ...where, ...doubt });
    // The other reading could clash with other options, for a second error.
    return Number(text.replaceAll("_", ""));
  }
  // In `config`, 2.10 may be a version.
  if (takesAnything(schema) && !/^\d+\.0$/.test(text))
    notes.warnings.push({ ...where, what, fix: `write "${text}" or ${value}` });
  return value;
}

function takesAnything({ type }: JsonSchema): boolean {
  return Array.isArray(type);
}

/** Why a number has two readings. 07 and 09 have one. */
function doubtAbout(text: string, schema: JsonSchema): Pick<Mistake, "what" | "fix"> | undefined {
  const digits = text.replaceAll("_", "");
  const [decimal, octal] = [Number(digits), parseInt(digits, 8)];
  if (/^[-+]?0[0-7]+$/.test(digits) && decimal !== octal) {
    return {
      what: `${text} has a leading zero, so it can mean ${decimal} or, as an octal number, ${octal}`,
      fix: `write ${takesAnything(schema) ? `"${text}"` : decimal}, or ${octal} if the cloud was deployed with that`,
    };
  }
  if (schema.type === "integer" && /^[1-9]\d{0,2}\.000$/.test(text))
    return {
      what: `${text} can mean ${decimal} or ${decimal}000`,
      fix: "write it without the dot",
    };
  return undefined;
}
