import * as path from "node:path";
import { columns, some } from "../../components/util/text";
import { type Fate, fateOf, INSTEAD } from "./fates";
import { unreadIn } from "./files";
import type { Site } from "./site";
import type { Options } from "../../components/config/tree";

/** What became of each host, group, setting and file. It has names only, because values can be secrets. */

const NOT_NEEDED = {
  "built in": "the new cloud has these",
  off: "off in both clouds",
  "no effect": "without an effect in the old cloud",
  replaced: "replaced by the site's overrides",
  internal: "the new cloud sets up these parts in its own way",
  tool: "about Ansible and containers",
} as const;

const LEFT_OUT: Record<Exclude<Fate, keyof typeof NOT_NEEDED>, string> = {
  feature: "services and features",
  "on anyway": "off there, but on in the new cloud",
  other: "other settings",
  "other hosts": "only for hosts that are left out",
  unknown: "unknown to kolla-ansible, so misspelled or the site's own",
};

const line = (title: string, names: readonly string[]): string[] =>
  names.length > 0 ? [`${title}: ${names.join(", ")}`] : [];

/** Lines by their title. Each input is in exactly one. */
export function account(
  site: Site,
  stack: Options,
  blockers: ReadonlyMap<string, readonly string[]>,
): Record<string, string[]> {
  const { ledger, overrides, reading, settings } = site;
  const blocking = new Set([...blockers.values()].flat());
  const taken = ledger.taken(stack);
  const stateOf = (input: string): "blocker" | "marked" | "rest" | "taken" => {
    if (blocking.has(input)) return "blocker";
    if (taken.has(input)) return "taken";
    return ledger.marked.has(input) ? "marked" : "rest";
  };
  const groups = reading.withHosts.map((name) => `[${name}]`);
  const files = overrides.files.map((file) => ({ file, parts: overrides.partsOf(file) }));
  const inputs = [
    ...groups,
    ...settings.names,
    ...files.flatMap(({ file, parts }) =>
      (parts.length > 0 ? parts : [undefined]).map((part) => overrides.inputOf(file, part)),
    ),
  ];
  const inState = (state: string, all: readonly string[]): string[] =>
    all.filter((input) => stateOf(input) === state);
  const fates = Map.groupBy(inState("rest", [...settings.names]), (name) =>
    fateOf(site, stack, name),
  );
  const linesOf = (titles: Partial<Record<Fate, string>>): string[] =>
    (Object.entries(titles) as [Fate, string][]).flatMap(([fate, title]) =>
      line(
        title,
        (fates.get(fate) ?? []).map((name) =>
          fate === "feature" && name in INSTEAD
            ? `${name} (see the option ${INSTEAD[name]!})`
            : name,
        ),
      ),
    );
  return {
    "Blockers, which the new cloud lacks:": [...blockers].flatMap(([lack, names]) =>
      line(`no ${lack}`, names),
    ),
    "Hosts of the inventory:": hostsOf(site),
    "Taken, with the options that each one wrote:": columns(
      inState("taken", inputs).map((input) => [input, optionsOf(taken.get(input)!)]),
    ),
    "Not taken, but marked in the stack file:": inState("marked", inputs),
    "Not needed:": linesOf(NOT_NEEDED),
    "Left out of kolla-ansible's configuration:": [
      ...linesOf(LEFT_OUT),
      ...line("groups that give no role", inState("rest", groups)),
      ...files.flatMap(({ file, parts }) => {
        const name = overrides.inputOf(file);
        if (parts.length === 0) return inState("rest", [name]);
        const rest = parts.filter((part) => stateOf(overrides.inputOf(file, part)) === "rest");
        return line(name, rest);
      }),
      ...line("files that were not read", unreadOf(site)),
    ],
  };
}

/** One name for the same option of several hosts. */
function optionsOf(options: readonly string[]): string {
  const names = options.map((option) =>
    option.replace(/^(hosts|services)\.\d+/, "$1[]").replace(/\.(\d+)/g, "[$1]"),
  );
  return [...new Set(names)].join(", ");
}

function unreadOf({ folder, inventories, overrides, reading }: Site): string[] {
  const files = unreadIn([folder, ...inventories], [...reading.read, overrides.folder]);
  return files.map((file) => {
    const relative = path.relative(folder, file);
    return relative.startsWith("..") ? file : relative;
  });
}

function hostsOf({ hosts, reading }: Site): string[] {
  const roles = new Map(hosts.map((host) => [host.name, host.roles.join(", ")]));
  return columns(
    [...reading.hosts.keys()].map((name) => {
      const groups = reading.withHosts.filter((group) => reading.groups.get(group)!.includes(name));
      return [name, roles.get(name) ?? `left out: it is only in ${some(groups)}`];
    }),
  );
}
