import * as path from "node:path";
import { readText } from "../../components/config/text-file";
import { filesBelow } from "./files";
import { type Ini, parseIni } from "./ini";
import { commonest, type Found, type Settings } from "./settings";
import { textOf } from "./template";

/** A file of a service: the overrides that kolla-ansible merges into it, and the hosts that have it. A later override wins. */
export interface Merged {
  /** `HOST` stands for a host's name. */
  readonly files: readonly string[];
  readonly hosts: readonly string[];
}

/** The `SERVICE.conf` of one container. */
export function confOf(service: string, container: string, hosts: readonly string[]): Merged {
  const names = [container, `HOST/${service}`, `HOST/${container}`];
  const files = ["global", service, ...names.map((name) => `${service}/${name}`)];
  return { files: files.map((file) => `${file}.conf`), hosts };
}

/** The site's folder `config`. Keyrings are never read. */
export class Overrides {
  /** From that folder. */
  readonly files: readonly string[];
  /** The settings that an override has replaced. */
  readonly replaced = new Set<string>();
  private readonly parsed = new Map<string, Ini>();

  constructor(
    readonly folder: string,
    private readonly settings: Settings,
  ) {
    this.files = filesBelow(folder).map((file) => path.relative(folder, file));
    for (const file of this.files.filter((name) => /\.(?:conf|ini)$/.test(name)))
      this.parsed.set(file, parseIni(this.text(file)));
  }

  text(file: string): string {
    return readText(path.join(this.folder, file), `config/${file}`);
  }

  /** As `Ledger` names it. */
  inputOf(file: string, option?: string): string {
    return [`${path.basename(this.folder)}/${file}`, option ?? []].flat().join(" ");
  }

  /** Undefined if most of the hosts don't have it. */
  option({ files, hosts }: Merged, section: string, name: string): Found | undefined {
    const all = hosts.map((host) => this.optionOn(host, files, section, name));
    const chosen = commonest(all.map((each) => each && [each.value]));
    const agrees = (each?: Found): boolean =>
      each ? chosen !== undefined && each.value === chosen[0] : !chosen;
    if (!all.every(agrees))
      for (const each of all) if (each) this.settings.uneven.add(each.from[0]!);
    const from = new Set(all.filter(agrees).flatMap((each) => each?.from ?? []));
    return chosen && { value: chosen[0], from: [...from] };
  }

  /** The same, or else the setting that kolla-ansible writes into this option. */
  over(setting: Found, merged: Merged, section: string, name: string): Found {
    const own = this.option(merged, section, name);
    if (own) for (const input of setting.from) this.replaced.add(input);
    return own ?? setting;
  }

  /** The names of the options in each section. */
  sections({ files, hosts }: Merged): Map<string, Set<string>> {
    const all = new Map<string, Set<string>>();
    for (const file of new Set(hosts.flatMap((host) => filesOf(host, files))))
      for (const { name, section } of this.parsed.get(file)?.entries ?? [])
        all.getOrInsert(section, new Set()).add(name);
    return all;
  }

  /** A file's `SECTION.OPTION`, and its other lines. Empty for a file of another kind. */
  partsOf(file: string): string[] {
    const { entries = [], strange = [] } = this.parsed.get(file) ?? {};
    return [
      ...new Set(entries.map(({ name, section }) => `${section}.${name}`)),
      ...strange.map((line) => `line ${line}`),
    ];
  }

  private optionOn(
    host: string,
    files: readonly string[],
    section: string,
    name: string,
  ): Found | undefined {
    const { settings } = this;
    for (const file of filesOf(host, files).toReversed())
      for (const entry of this.parsed.get(file)?.entries.toReversed() ?? []) {
        if (entry.section !== section || entry.name !== name) continue;
        const holds = entry.conditions.map((each) =>
          settings.render(`{{ true if (${each}) else false }}`, host),
        );
        if (holds.includes(false)) continue;
        const input = this.inputOf(file, `${section}.${name}`);
        const value = holds.includes(undefined) ? undefined : settings.render(entry.value, host);
        if (value === undefined) settings.unknown.add(input);
        return { value: textOf(value), from: [input, ...settings.partsOf(entry.value)] };
      }
    return undefined;
  }
}

export const filesOf = (host: string, files: readonly string[]): string[] =>
  files.map((file) => file.replace("HOST", () => host));
