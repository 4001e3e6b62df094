/** The files that kolla-ansible merges into those of the services. They are templates. */

export interface Entry {
  readonly section: string;
  readonly name: string;
  readonly value: string;
  /** Of the blocks around it, as Jinja's expressions. */
  readonly conditions: readonly string[];
}

export interface Ini {
  readonly entries: readonly Entry[];
  /** The numbers of the lines that are neither a section, an option nor a comment. */
  readonly strange: readonly number[];
}

const TAG = /(\{%.*?%\})/;
const SECTION = /^\[([^\]]+)\]\s*(?:[#;].*)?$/;
/** Ceph takes blanks for underscores. A short name in lower case only: this could be a line of a key. */
const OPTION = /^([a-z][a-z0-9_ .-]{0,63}?)\s*[=:]\s*(.*)$/;
/** No expression has a value with it. */
const UNKNOWN = "?";

export function parseIni(text: string): Ini {
  const entries: Entry[] = [];
  const strange = new Set<number>();
  const blocks = new Blocks();
  const lines = text.replace(/\{#.*?#\}/gs, (comment) => comment.replace(/.+/g, "")).split("\n");
  let section = "DEFAULT";
  /** Of the last option, while the next line can continue it. */
  let depth = Infinity;
  for (const [i, line] of lines.entries()) {
    const indent = line.search(/\S/);
    // A tag inside a line is a part of its value.
    for (const part of /^\s*\{%/.test(line) ? line.split(TAG) : [line]) {
      const words = part.trim();
      const [, name, value = ""] = OPTION.exec(words) ?? [];
      const header = SECTION.exec(words)?.[1];
      if (/^(?:[#;]|$|\{%)/.test(words)) depth = Infinity;
      else if (header) [section, depth] = [header, Infinity];
      else if (indent > depth && !/^[\w -]+\s=/.test(words)) {
        const last = entries.pop()!;
        entries.push({ ...last, value: `${last.value} ${words}`.trim() });
      } else if (name) {
        depth = indent;
        entries.push({
          section,
          name: name.replaceAll(" ", "_"),
          value: value.replace(/^(["'])(.*)\1$/, "$2"),
          conditions: blocks.conditions,
        });
      } else strange.add(i + 1);
      for (const tag of words.split(TAG).filter((each) => TAG.test(each)))
        if (!blocks.follow(tag)) strange.add(i + 1);
    }
  }
  return { entries, strange: [...strange] };
}

/** Jinja's blocks that are open. */
class Blocks {
  /** For each, the conditions of its branches so far. */
  private readonly open: string[][] = [];

  get conditions(): string[] {
    return this.open.flatMap((branches) =>
      branches.map((each, i) => (i < branches.length - 1 ? `not (${each})` : each)),
    );
  }

  /** Whether it knows the tag. */
  follow(tag: string): boolean {
    const [, word = "", rest = ""] = /^\{%[+-]?\s*(\w+)(.*?)[+-]?%\}$/.exec(tag) ?? [];
    if (word === "if") this.open.push([rest]);
    else if (word === "elif" || word === "else") this.open.at(-1)?.push(rest.trim() || "true");
    else if (/^(?:filter|for|macro|raw|with)$/.test(word)) this.open.push([UNKNOWN]);
    else if (word.startsWith("end")) this.open.pop();
    else return false;
    return true;
  }
}
