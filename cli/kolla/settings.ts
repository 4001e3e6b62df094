import { pathsOf } from "../../components/config/tree";
import type { Reading } from "./ansible";
import { isTrue, rendered, textOf } from "./template";
import { defaultOf, isKnown } from "./variables";

/** A value, and the settings or options of the site that it is from. */
export interface Found<T = string> {
  /** Undefined if it is empty, or can't be worked out. */
  readonly value: T | undefined;
  readonly from: readonly string[];
}

export const isIncomplete = (value: unknown): boolean =>
  pathsOf(value, (each) => each === undefined).length > 0;

/** The first of those that occur most often. */
export function commonest<T>(values: readonly T[]): T | undefined {
  const alike = Map.groupBy(values, (each) => JSON.stringify(each));
  return [...alike.values()].sort((a, b) => b.length - a.length)[0]?.[0];
}

/** A site's variables with Ansible's precedence: globals, then the inventory, then the defaults. */
export class Settings {
  /** What the converter has looked at. That alone takes nothing: see `Ledger`. */
  readonly consulted = new Set<string>();
  /** Those of them whose templates can't be worked out. */
  readonly unknown = new Set<string>();
  /** Settings of the whole cloud that hosts have different values for. */
  readonly uneven = new Set<string>();
  /** Of all that the site sets. */
  readonly names: ReadonlySet<string>;
  private readonly groups: Readonly<Record<string, readonly string[]>>;

  /** @param hosts Those that count for a setting of the whole cloud, a controller first. */
  constructor(
    private readonly reading: Pick<Reading, "globals" | "groups" | "hosts">,
    readonly hosts: readonly string[],
  ) {
    this.names = new Set([reading.globals, ...reading.hosts.values()].flatMap(Object.keys).sort());
    this.groups = Object.fromEntries(reading.groups);
  }

  isSet(name: string, hosts = this.hosts): boolean {
    return hosts.some((host) => (this.written(name, host) ?? "") !== "");
  }

  /** Undefined if it is empty, or can't be worked out. */
  of(host: string, name: string): string | undefined {
    return textOf(this.value(name, [host]));
  }

  /** Each host's value, without a note. */
  peek(name: string, hosts = this.hosts): unknown[] {
    return hosts.map((host) => this.resolve(name, host, false));
  }

  /** A setting that the new cloud has only once. Most of these hosts decide. */
  value(name: string, hosts = this.hosts): unknown {
    const values = hosts.map((host) => this.resolve(name, host, true) ?? undefined);
    if (new Set(values.map((each) => JSON.stringify(each))).size > 1) this.uneven.add(name);
    return commonest(values);
  }

  text(name: string, hosts = this.hosts): string | undefined {
    return textOf(this.value(name, hosts));
  }

  found(name: string, hosts = this.hosts): Found {
    return { value: this.text(name, hosts), from: [name] };
  }

  isOn(name: string, hosts = this.hosts): boolean {
    const values = hosts.map((host) => isTrue(this.of(host, name)));
    if (new Set(values).size > 1) this.uneven.add(name);
    return commonest(values) ?? false;
  }

  /** A template in one of the site's other files. */
  render(text: string, host = this.hosts[0]!): unknown {
    return rendered(text, (name) => this.resolve(name, host, true, [""]));
  }

  /** The variables whose values a template passes on: the site's own, and those that it only inserts. */
  partsOf(template: string): string[] {
    return [...template.matchAll(/\{[{%](.*?)[%}]\}/gs)].flatMap(([, expression = ""]) =>
      (expression.match(/\w+/g) ?? []).filter((name) =>
        isKnown(name)
          ? name === expression.trim() && !name.startsWith("enable_")
          : this.names.has(name),
      ),
    );
  }

  /** The setting, and all that its value is made of. */
  sourcesOf(name: string): Set<string> {
    const all = new Set([name]);
    for (const each of all) {
      const values = this.hosts.map((host) => this.written(each, host) ?? defaultOf(each) ?? "");
      for (const value of new Set(values))
        for (const part of this.partsOf(JSON.stringify(value))) all.add(part);
    }
    return all;
  }

  private written(name: string, host: string): unknown {
    const { globals, hosts } = this.reading;
    return [globals, hosts.get(host)!].find((each) => Object.hasOwn(each, name))?.[name];
  }

  /** Null if nothing sets it. */
  private resolve(
    name: string,
    host: string,
    notes: boolean,
    above: readonly string[] = [],
  ): unknown {
    if (name === "inventory_hostname") return host;
    if (name === "groups") return this.groups;
    // Nothing that the stack file gets is a password, whatever a template says.
    if (above.includes(name) || /pass(?:word|phrase)?$|secret|token$/.test(name)) return undefined;
    const written = this.written(name, host);
    const template = written ?? defaultOf(name);
    if (template === undefined)
      // kolla-ansible has a default, which the filter `default` would not replace.
      return above.length > 0 && isKnown(name) && !name.startsWith("ansible_") ? undefined : null;
    const value = rendered(template, (other) => this.resolve(other, host, notes, [...above, name]));
    if (notes) this.consulted.add(name);
    if (notes && template === written && isIncomplete(value)) this.unknown.add(name);
    return value;
  }
}
