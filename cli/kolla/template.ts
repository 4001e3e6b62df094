import { isMap, valueAt } from "../../components/config/tree";

/**
 * The part of Jinja that settings are usually written in: variables, `not`, `and`, `or`, `==`, `!=`, `in`, `is defined`, `~`, lists, `if … else`, and a few filters.
 * Ansible's own evaluation would also run a site's lookups. Undefined stands for what can't be worked out.
 */

/** Null if nothing sets the variable. */
type Lookup = (name: string) => unknown;

export const isTrue = (value: unknown): boolean => /^(?:yes|true|on|1)$/i.test(textOf(value) ?? "");

export function textOf(value: unknown): string | undefined {
  return ["boolean", "number", "string"].includes(typeof value) && value !== ""
    ? String(value)
    : undefined;
}

export const listOf = (text = ""): string[] => text.split(/\s*,\s*/).filter(Boolean);

export function rendered(value: unknown, lookup: Lookup): unknown {
  if (Array.isArray(value)) return value.map((each) => rendered(each, lookup));
  if (isMap(value)) {
    if ("__ansible_vault" in value) return undefined;
    if ("__ansible_unsafe" in value) return value.__ansible_unsafe;
    return Object.fromEntries(
      Object.entries(value).map(([key, each]) => [key, rendered(each, lookup)]),
    );
  }
  if (typeof value !== "string") return value;
  if (/\{[%#]/.test(value)) {
    const chosen = withoutIf(value, lookup);
    return chosen === undefined ? undefined : rendered(chosen, lookup);
  }
  const parts = value
    .trim()
    .split(/\{\{(.*?)\}\}/s)
    .map((part, i) => (i % 2 === 1 ? new Expression(part, lookup).value() : part))
    .filter((part) => part !== "");
  if (parts.length === 0) return "";
  if (parts.length === 1) return parts[0] ?? undefined;
  return parts.every((part) => textOf(part) !== undefined) ? parts.join("") : undefined;
}

/** A block that has no other in it. */
const IF_BLOCK =
  /\{%-?\s*if\b([^%]*?)-?%\}((?:(?!\{%).)*)(?:\{%-?\s*else\s*-?%\}((?:(?!\{%).)*))?\{%-?\s*endif\s*-?%\}/s;

function withoutIf(text: string, lookup: Lookup): string | undefined {
  const [block, condition = "", then = "", otherwise = ""] = IF_BLOCK.exec(text) ?? [];
  const value = new Expression(condition, lookup).value();
  if (block === undefined || !isKnown(value)) return undefined;
  return text.replace(block, () => (isTruthy(value) ? then : otherwise));
}

/** As in Python, which takes an empty list or map for false. */
const isTruthy = (value: unknown): boolean =>
  typeof value === "object" && value !== null ? Object.keys(value).length > 0 : Boolean(value);

const FILTERS = new Map<string, (value: unknown) => unknown>([
  ["bool", isTrue],
  ["int", (value) => (Number.isInteger(Number(value)) ? Number(value) : undefined)],
  [
    "length",
    (value) => (typeof value === "string" || Array.isArray(value) ? value.length : undefined),
  ],
  ["lower", (value) => textOf(value)?.toLowerCase()],
  ["string", textOf],
]);

const isKnown = (value: unknown): boolean => value !== undefined && value !== null;

class Expression {
  private readonly tokens: string[];
  private isValid = true;

  constructor(
    text: string,
    private readonly lookup: Lookup,
  ) {
    this.tokens = text.match(/'[^']*'|"[^"]*"|[\w.]+|[=!]=|\S/g) ?? [];
  }

  value(): unknown {
    const value = this.choice();
    return this.isValid && this.tokens.length === 0 ? value : undefined;
  }

  private takes(token: string): boolean {
    return this.tokens[0] === token && this.tokens.shift() !== undefined;
  }

  private expect(token: string): void {
    if (!this.takes(token)) this.isValid = false;
  }

  private choice(): unknown {
    const value = this.either();
    if (!this.takes("if")) return value;
    const condition = this.either();
    this.expect("else");
    const other = this.choice();
    if (!isKnown(condition)) return undefined;
    return isTruthy(condition) ? value : other;
  }

  private either(): unknown {
    const left = this.both();
    if (!this.takes("or")) return left;
    const right = this.either();
    return isKnown(left) && !isTruthy(left) ? right : left;
  }

  private both(): unknown {
    const left = this.negation();
    if (!this.takes("and")) return left;
    const right = this.both();
    return isTruthy(left) ? right : left;
  }

  private negation(): unknown {
    if (this.takes("not")) {
      const value = this.negation();
      return isKnown(value) ? !isTruthy(value) : undefined;
    }
    const left = this.joined();
    if (this.takes("is")) {
      const isNegated = this.takes("not");
      this.expect("defined");
      return left === undefined ? undefined : (left !== null) !== isNegated;
    }
    const operator = ["==", "!=", "in", "not"].find((each) => this.takes(each));
    if (!operator) return left;
    if (operator === "not") this.expect("in");
    const right = this.joined();
    if (!isKnown(left) || !isKnown(right)) return undefined;
    if (operator.endsWith("=")) return (left === right) === (operator === "==");
    if (typeof right === "string")
      return right.includes(textOf(left) ?? "") === (operator === "in");
    if (!Array.isArray(right) || !right.every(isKnown)) return undefined;
    return right.includes(left) === (operator === "in");
  }

  private joined(): unknown {
    const parts = [this.filtered()];
    while (this.takes("~")) parts.push(this.filtered());
    if (parts.length === 1) return parts[0];
    return parts.every((part) => ["number", "string"].includes(typeof part))
      ? parts.join("")
      : undefined;
  }

  private filtered(): unknown {
    let value = this.operand();
    while (this.takes("|")) {
      const name = this.tokens.shift() ?? "";
      if (name === "default" || name === "d") {
        this.expect("(");
        const fallback = this.choice();
        this.expect(")");
        if (value === null) value = fallback;
      } else value = isKnown(value) ? FILTERS.get(name)?.(value) : undefined;
    }
    return value;
  }

  private operand(): unknown {
    const token = this.tokens.shift() ?? "";
    if (token === "(") {
      const value = this.choice();
      this.expect(")");
      return value;
    }
    if (token === "[") {
      const items = this.tokens[0] === "]" ? [] : [this.choice()];
      while (this.takes(",")) items.push(this.choice());
      this.expect("]");
      return items;
    }
    if (/^["']./.test(token)) return token.slice(1, -1);
    if (/^\d+$/.test(token)) return Number(token);
    if (/^(?:true|false)$/i.test(token)) return isTrue(token);
    const [name = "", ...keys] = token.split(".");
    while (this.takes("[")) {
      keys.push(textOf(this.choice()) ?? "");
      this.expect("]");
    }
    // Ansible would have these from the hosts.
    if (
      !/^\w+$/.test(name) ||
      /^(?:ansible_(?!host$|user$)|hostvars$|group_names$|inventory_hostname_short$|omit$)/.test(
        name,
      )
    )
      return undefined;
    return keys.reduce((value, key) => valueAt(value, [key]), this.lookup(name));
  }
}
