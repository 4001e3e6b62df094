import { isMap } from "../../../components/config/tree";
import { parse } from "yaml";

/** An inventory of Ansible, as INI or YAML. */
export class Inventory {
  /** Each host's own variables, in the order of the file. */
  readonly hosts = new Map<string, Variables>();
  private readonly groups = new Map<
    string,
    { hosts: string[]; children: string[]; vars: Variables }
  >();

  constructor(text: string) {
    if (/^\s*\[[\w:-]+\]/m.test(text)) this.readIni(text);
    else this.readYaml(parse(text, { merge: true }));
  }

  members(name: string, seen: readonly string[] = []): string[] {
    const { children, hosts } = this.group(name);
    return seen.includes(name)
      ? []
      : [...hosts, ...children.flatMap((child) => this.members(child, [...seen, name]))];
  }

  variables(host: string): Variables {
    const groups = [...this.groups.keys()].filter(
      (name) => name !== "all" && this.members(name).includes(host),
    );
    return Object.assign(
      {},
      ...["all", ...groups].map((name) => this.group(name).vars),
      this.hosts.get(host),
    ) as Variables;
  }

  private group(name: string) {
    if (!this.groups.has(name)) this.groups.set(name, { hosts: [], children: [], vars: {} });
    return this.groups.get(name)!;
  }

  private add(group: string, pattern: string, variables: Variables): void {
    for (const each of expanded(pattern)) {
      const [name = "", port] = each.split(":");
      this.group(group).hosts.push(name);
      this.hosts.set(name, {
        ...this.hosts.get(name),
        ...(port && { ansible_port: port }),
        ...variables,
      });
    }
  }

  private readIni(text: string): void {
    let [group, part] = ["ungrouped", ""];
    for (const line of text
      .split(/\r?\n/)
      .map((each) => each.replace(/^\s*;.*|(?:^|\s)#.*/, "").trim())
      .filter(Boolean)) {
      const head = /^\[([\w-]+)(?::(children|vars))?\]$/.exec(line);
      const variables = Object.fromEntries(
        [...line.matchAll(/(\w+)\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S*))/g)].map(
          ([, name, ...value]) => [name!, value.join("")],
        ),
      );
      if (head) [group, part] = [head[1]!, head[2] ?? ""];
      else if (part === "children") this.group(group).children.push(line);
      else if (part === "vars") Object.assign(this.group(group).vars, variables);
      else this.add(group, line.split(/\s/)[0]!, variables);
    }
  }

  private readYaml(groups: unknown): void {
    for (const [name, content] of Object.entries(asMap(groups))) {
      const { children, hosts, vars } = asMap(content);
      Object.assign(this.group(name).vars, asMap(vars));
      this.group(name).children.push(...Object.keys(asMap(children)));
      for (const [host, own] of Object.entries(asMap(hosts))) this.add(name, host, asMap(own));
      this.readYaml(children);
    }
  }
}

export type Variables = Record<string, unknown>;

export const asMap = (value: unknown): Variables => (isMap(value) ? value : {});

/** The names in `node[01:03]` or `node-[a:c]`. */
function expanded(pattern: string): string[] {
  const [range, first = "", last = "", step = 1] =
    /\[(\d{1,4}|[a-z]):(\d{1,4}|[a-z])(?::([1-9]\d*))?\]/.exec(pattern) ?? [];
  if (range === undefined) return [pattern];
  const base = /\d/.test(first) ? 10 : 36;
  const names: string[] = [];
  for (let n = parseInt(first, base); n <= parseInt(last, base); n += Number(step))
    names.push(...expanded(pattern.replace(range, n.toString(base).padStart(first.length, "0"))));
  return names;
}
