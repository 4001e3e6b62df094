import { stringify } from "yaml";
import { formatPath } from "../../components/config/errors";
import { isMap } from "../../components/config/tree";
import { plural } from "../../components/util/text";
import { BLINDED } from "../plan";
import { type Change, compare, type InputChange, type TextChange } from "./changes";
import { type Detail, type Group, groupsOf, groupText, isFile } from "./diffs";
import type { OptionChange } from "./options";
import { code, hostList, short, shortType, table } from "./text";

/** The report's first section: the options and resources that the operator has changed, and the lines that follow on hosts. Pure. */

export const isOwnText = ({ isSite, op }: Change, text: TextChange): boolean =>
  isSite || (op !== "create" && isFile(text));

interface Room extends Detail {
  /** Most rows of a table, and most diffs. */
  readonly items: number;
}

const WHOLE: Room = { lines: Infinity, items: Infinity };
const BARE: Room = { ...WHOLE, bare: true };
const SMALLER: readonly Room[] = [
  ...[100, 25, 10].map((lines) => ({ ...BARE, lines })),
  ...[400, 200, 100, 50, 35, 25, 18, 12, 8, 5, 3, 1].map((items) => ({
    ...BARE,
    lines: 10,
    items,
  })),
];

/**
 * The first that fits is used. `own` is for the tables and the files that `config` names, which give way last. `others` is for the
 * other files, which a new version of the package can change by the hundred.
 */
const ROOMS: readonly { readonly own: Room; readonly others: Room }[] = [
  { own: WHOLE, others: WHOLE },
  ...[BARE, ...SMALLER].map((others) => ({ own: BARE, others })),
  ...SMALLER.map((own) => ({ own, others: SMALLER.at(-1)! })),
];

/** Empty if there is no such change. If all of it has more bytes than these, it counts what it leaves out. */
export function ownChange(
  options: readonly OptionChange[],
  changes: readonly Change[],
  mostBytes: number,
): string {
  const resources = changes
    .filter(({ isSite }) => isSite)
    .sort((a, b) => compare(a.name, b.name) || compare(a.type, b.type));
  const groups = byRelevance(groupsOf(changes, isOwnText), options);
  const isNamed = namedBy(options);
  const [named, rest] = [groups.filter(isNamed), groups.filter((group) => !isNamed(group))];
  let text = "";
  for (const { others, own } of ROOMS) {
    text = [
      optionTable(options, own),
      resourceTable(resources, own),
      groups.length > 0 ? "### Changed lines" : "",
      ...diffs(named, own),
      ...diffs(rest, others),
    ]
      .filter(Boolean)
      .join("\n\n");
    if (Buffer.byteLength(text) <= mostBytes) break;
  }
  return text;
}

function optionTable(options: readonly OptionChange[], room: Room): string {
  if (options.length === 0) return "";
  const alike = [...Map.groupBy(options, kindOf).values()];
  const rows = alike.slice(0, room.items).map((same) => {
    const { after, before, path } = same[0]!;
    // The URL of a receiver is often its password.
    const shown = (value: unknown): string =>
      cell(path[1] === "receivers" ? withoutUrl(path.at(-1)!, value) : value, room);
    const hosts = same.map((each) => String(each.path[1]));
    const name =
      same.length > 1
        ? `${code(formatPath(path.slice(2)))} of ${hostList(hosts)}`
        : code(formatPath(path));
    return [name, shown(before), shown(after)];
  });
  const setsNames = options.some(({ after, path }) => path[0] === "config" && after !== undefined);
  return [
    "### Changed options",
    table(["option", "before", "after"], rows),
    ...leftOut(alike, room, "option"),
    ...(setsNames
      ? [
          "A preview can't check the names in `config`, so check their spelling. For most files of OpenStack, `up` checks them on the host, and stops at an unknown one.",
        ]
      : []),
  ].join("\n\n");
}

/** Hosts with the same change share a row. */
function kindOf({ after, before, path }: OptionChange): string {
  const isOfHost = path[0] === "hosts" && path.length > 2;
  return JSON.stringify([isOfHost, isOfHost ? path.slice(2) : path, before, after]);
}

function withoutUrl(key: number | string, value: unknown): unknown {
  if (key === "url") return value && BLINDED;
  return isMap(value) && "url" in value ? { ...value, url: BLINDED } : value;
}

function resourceTable(resources: readonly Change[], room: Room): string {
  if (resources.length === 0) return "";
  const rows = resources.slice(0, room.items).map(({ inputs, name, op, type }) => [
    op === "create" || op === "update" ? op : `**${code(op)}**`,
    code(shortType(type)),
    code(name),
    inputs
      .slice(0, room.lines)
      .map((input) => inputText(op, input, room))
      .join(", ") + (inputs.length > room.lines ? `, and ${inputs.length - room.lines} more` : ""),
  ]);
  return [
    "### Your program's resources",
    table(["change", "type", "name", "values"], rows),
    ...leftOut(resources, room, "resource"),
  ].join("\n\n");
}

function inputText(op: string, input: InputChange, room: Room): string {
  const { after, before, hasDiff, name, sources } = input;
  if (hasDiff) return `${code(name)}: see its diff`;
  const now = sources ? `from ${sources.map(code).join(" and ") || "`up`"}` : cell(after, room);
  const was = cell(before, room);
  return `${code(name)}: ${op === "create" ? now : op === "delete" ? was : `${was} → ${now}`}`;
}

/** Characters of a value, for each line that a diff may have. */
const VALUE_WIDTH = 20;

function cell(value: unknown, { lines }: Room): string {
  if (value === undefined) return "not set";
  // Such as a certificate.
  if (typeof value === "string" && value.includes("\n"))
    return `a text of ${plural(value.trimEnd().split("\n").length, "line")}`;
  const flow = { collectionStyle: "flow", flowCollectionPadding: false, lineWidth: 0 } as const;
  const text =
    value === BLINDED ? value : stringify(value, { ...flow, aliasDuplicateObjects: false });
  return code(short(text.trimEnd(), lines * VALUE_WIDTH));
}

function diffs(groups: readonly Group[], room: Room): string[] {
  return [
    ...groups.slice(0, room.items).map((group) => groupText(group, room)),
    ...leftOut(groups, room, "diff"),
  ];
}

function leftOut({ length }: readonly unknown[], { items }: Room, noun: string): string[] {
  return length > items ? [`**No room for ${plural(length - items, `more ${noun}`)}.**`] : [];
}

/** Whether a diff is of a file that a changed option of `config` names, or of a site's resource. */
function namedBy(options: readonly OptionChange[]): (group: Group) => boolean {
  const files = options.flatMap(({ path: [block, file] }) =>
    block === "config" ? `/${String(file).split("/").at(-1)!}` : [],
  );
  return (group) => !isFile(group) || files.some((file) => group.label.endsWith(file));
}

/** First the diffs whose lines have a changed value. Short ones come before long ones. */
function byRelevance(groups: readonly Group[], options: readonly OptionChange[]): Group[] {
  const values = new Set(options.map(({ after }) => stringify(after ?? null).trimEnd()));
  const rank = ({ diff }: Group): number => {
    const added = diff.lines.filter((line) => line.startsWith("+"));
    return added.some((line) => line.split(/[^\w.-]+/).some((word) => values.has(word))) ? 0 : 1;
  };
  return groups
    .map((group) => ({ group, rank: rank(group), size: group.diff.added + group.diff.removed }))
    .sort((a, b) => a.rank - b.rank || a.size - b.size || compare(a.group.label, b.group.label))
    .map(({ group }) => group);
}
