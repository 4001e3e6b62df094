import * as path from "node:path";
import { readText } from "../../../../components/config/text-file";
import { filesBelow } from "./files";
import type { Settings } from "./settings";

type Sections = Map<string, Map<string, string>>;

/** The folder `config`, whose files kolla-ansible merges into those of the services. It notes what was read. Keyrings never are. */
export class Overrides {
  /** From that folder. */
  readonly files: readonly string[];
  private readonly parsed = new Map<string, Sections>();
  /** Names of files, and `FILE SECTION.OPTION`. */
  private readonly used = new Set<string>();

  constructor(
    private readonly folder: string,
    private readonly settings: Settings,
  ) {
    this.files = filesBelow(folder).map((file) => path.relative(folder, file));
    for (const file of this.files.filter((name) => /\.(?:conf|ini)$/.test(name)))
      this.parsed.set(file, sectionsOf(this.text(file)));
  }

  /** The whole file counts as taken. */
  take(file: string): string {
    this.used.add(file);
    return this.text(file);
  }

  /** @param files A later one wins. */
  option(files: readonly string[], section: string, name: string): string | undefined {
    const own = files.filter((file) => this.parsed.get(file)?.get(section)?.has(name));
    const text = this.parsed
      .get(own.at(-1) ?? "")
      ?.get(section)!
      .get(name);
    const value = text === undefined ? undefined : this.settings.render(text);
    if (value !== undefined) for (const file of own) this.used.add(`${file} ${section}.${name}`);
    return value;
  }

  /** The names of the options in each section. */
  sections(files: readonly string[]): Map<string, string[]> {
    const all = new Map<string, string[]>();
    for (const [section, options] of files.flatMap((file) => [...(this.parsed.get(file) ?? [])]))
      all.set(section, [...new Set([...(all.get(section) ?? []), ...options.keys()])]);
    return all;
  }

  /** A line for each file with options that were taken, or that were not. Without values, which can be secrets. */
  account(taken: boolean): string[] {
    return this.files.flatMap((file) => {
      const options = [...this.sections([file])].flatMap(([section, names]) =>
        names.map((name) => `${section}.${name}`),
      );
      if (options.length === 0) return this.used.has(file) === taken ? `config/${file}` : [];
      const own = options.filter((option) => this.used.has(`${file} ${option}`) === taken);
      return own.length > 0 ? `config/${file}: ${own.join(", ")}` : [];
    });
  }

  private text(file: string): string {
    return readText(path.join(this.folder, file), `config/${file}`);
  }
}

function sectionsOf(text: string): Sections {
  const sections: Sections = new Map();
  let options = new Map<string, string>();
  for (const line of text.split(/\r?\n/)) {
    const [, section] = /^\s*\[([^\]]+)\]\s*(?:[#;].*)?$/.exec(line) ?? [];
    // Ceph takes blanks for underscores. A short name only: this could be a line of a key.
    const [, name, value = ""] =
      /^\s*([a-z][a-z0-9_ -]{0,63}?)\s*[=:]\s*(.*?)\s*$/.exec(line) ?? [];
    if (section)
      sections.set(section, (options = sections.get(section) ?? new Map<string, string>()));
    else if (name) options.set(name.replaceAll(" ", "_"), value.replace(/^(["'])(.*)\1$/, "$2"));
  }
  return sections;
}
