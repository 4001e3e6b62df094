import { type Change, changesOf, isProvider, type SecretChange } from "./changes";
import { type Event, eventsOf } from "./events";
import type { Cloud } from "../../components/config";
import type { Catalogue } from "../../components/config/catalogue";
import { unbundled } from "../bundles";
import { type Diagnostic, nameOf, plainMessage, type Plan } from "../plan";
import type { violations } from "../../components/guards/rules";
import { plural } from "../../components/util/text";
import { code, hostList, html, short, shortType } from "./text";
import { type Group, groupsOf, groupText } from "./diffs";
import { domainsSection } from "./domains";
import { changedOptions } from "./options";
import { isOwnText, ownChange } from "./own-change";

/** A plan as the comment of a pull request: the verdict, the operator's own change, its effects and then the details, within a limit. Pure. */

export interface ReportOptions {
  readonly stack: string;
  /** With the stack's extensions. */
  readonly catalogue: Catalogue;
  /** Bytes. Default 60,000: GitHub takes 65,536 characters, GitLab 1,000,000. */
  readonly limit?: number | undefined;
  /** Lines that say what was compared with what. */
  readonly notes?: readonly string[];
  /** What the guards refuse, each with its fix. */
  readonly refusals?: readonly string[];
  /** Left out where the rules were not checked. */
  readonly violations?: ReturnType<typeof violations>;
  /** Left out where the plan is of another stack. */
  readonly cloud?: Cloud;
}

const DEFAULT_LIMIT = 60_000;
/** Least that a report needs: its dangers, counts and groups. */
export const LEAST_LIMIT = 8_000;

/** Lines of the other diffs that are shown: the first that fits. With 0, only how many were added and removed. */
const DIFF_LINES = [Infinity, 400, 100, 25, 6, 0];
const CUT = "**Cut to fit into a comment.** See `./cloud preview --diff`.";

export function report(resources: Plan, options: ReportOptions): string {
  const plan = unbundled(resources);
  const {
    catalogue,
    cloud,
    limit = DEFAULT_LIMIT,
    notes = [],
    stack,
    violations: broken,
  } = options;
  const changes = changesOf(plan);
  const events = eventsOf(catalogue, plan, changes);
  const head = [
    `## ${code(stack)}: ${refusal(plan, events, options) ?? verdict(changes, events)}`,
    // All stacks of a pull request share a comment: their verdicts stand below each other.
    `<details><summary>${summary(plan, changes)}</summary>`,
    ...notes.map((note) => `> ${note}`),
  ];
  const effects = [
    dangers(events, changes),
    broken ? rules(broken, cloud?.acceptedRisks) : "",
    problems(plan),
  ];
  const domains = cloud ? domainsSection(cloud) : "";
  const render = (own: string, ...details: readonly string[]): string =>
    `${[...head, own, ...effects, ...details, "</details>"].filter(Boolean).join("\n\n")}\n`;
  // The details give way to the operator's own change. The effects take at most half of the room from it.
  const room = Math.max(limit - Buffer.byteLength(render(" ", CUT)), limit / 2);
  const own = ownChange(changedOptions(plan), changes, room);
  const groups = groupsOf(changes, (change, text) => !isOwnText(change, text));
  for (const lines of DIFF_LINES) {
    const details = [unknowns(changes), otherTexts(changes, groups, lines), resourceList(changes)];
    const text = render(own, domains, ...details, lines < Infinity ? CUT : "");
    if (Buffer.byteLength(text) <= limit) return text;
  }
  const shortest = [render(own, domains, CUT), render(own, CUT)];
  return shortest.find((text) => Buffer.byteLength(text) <= limit) ?? clipped(render(own), limit);
}

/** Whether the report's verdict is that `up` refuses the change. */
export function isRefused(resources: Plan, options: Omit<ReportOptions, "stack">): boolean {
  const plan = unbundled(resources);
  return refusal(plan, eventsOf(options.catalogue, plan, changesOf(plan)), options) !== undefined;
}

/** Whole lines from the beginning, where the dangers are. */
function clipped(text: string, limit: number): string {
  const end = `\n\n${CUT}\n\n</details>\n`;
  const kept: string[] = [];
  let left = limit - Buffer.byteLength(end);
  for (const line of text.split("\n")) {
    left -= Buffer.byteLength(line) + 1;
    if (left < 0) break;
    kept.push(line);
  }
  return kept.join("\n") + end;
}

// ---- The head ---------------------------------------------------------------------------------------------------

const COUNTED = ["to replace", "to delete", "to update", "to create", "with another operation"];

function counted({ op }: Change): string {
  if (op.includes("replace")) return "to replace";
  return COUNTED.find((words) => words === `to ${op}`) ?? "with another operation";
}

function summary(plan: Plan, changes: readonly Change[]): string {
  const total = new Set(plan.steps.map(({ urn }) => urn)).size;
  if (changes.length === 0) return `all ${total} resources stay as they are`;
  const found = changes.map(counted);
  const counts = COUNTED.filter((words) => found.includes(words)).map(
    (words) => `${found.filter((each) => each === words).length} ${words}`,
  );
  const hosts = new Set(changes.flatMap(({ host }) => host ?? [])).size;
  return `Details: ${changes.length} of ${total} resources change, on ${plural(hosts, "host")}: ${counts.join(", ")}`;
}

const MOST_REFUSALS = 10;

/** The verdict with its reasons, if `up` refuses. */
function refusal(
  { diagnostics = [] }: Plan,
  events: readonly Event[],
  { refusals = [], violations: broken = [] }: Pick<ReportOptions, "refusals" | "violations">,
): string | undefined {
  const facts = [
    ...broken
      .filter(({ rule }) => rule.severity === "mandatory")
      .map(({ rule }) => code(rule.name)),
    ...events.filter(({ how }) => how === "is refused").map(named),
  ];
  const hasError = diagnostics.some(({ severity }) => severity === "error");
  if (facts.length + refusals.length === 0 && !hasError) return undefined;
  const more = refusals.length - MOST_REFUSALS;
  const lines = [
    ...refusals.slice(0, MOST_REFUSALS).map((line) => `- ${code(line)}`),
    ...(more > 0 ? [`- and ${more} more`] : []),
  ];
  return [sentence("`up` refuses this change", facts), lines.join("\n")]
    .filter(Boolean)
    .join("\n\n");
}

/** The worst that the plan does, and then what does it. */
function verdict(changes: readonly Change[], events: readonly Event[]): string {
  const lost = events
    .filter(({ loses }) => loses === "itself" || loses === "address")
    // Hosts with their disks first.
    .sort((a, b) => Number(b.hosts.length > 0) - Number(a.hosts.length > 0));
  if (lost.some(({ loses }) => loses === "itself"))
    return sentence("something is deleted or replaced", lost.map(named));
  if (lost.length > 0)
    return sentence("the APIs' address changes, and API calls fail during `up`", lost.map(named));
  const pausing = events.filter(({ serversPause }) => serversPause);
  if (pausing.length > 0)
    return sentence("running servers (VMs) pause for seconds during `up`", pausing.map(named));
  const failing = events.filter(({ apiCallsMayFail }) => apiCallsMayFail);
  if (failing.length > 0) return sentence("API calls can fail during `up`", failing.map(named));
  if (events.length > 0) return sentence("no API call fails during `up`", events.map(named));
  return changes.length > 0 ? "nothing restarts" : "nothing changes";
}

/** The table has all of them. */
const MOST_NAMED = 3;

function sentence(title: string, facts: readonly string[]): string {
  if (facts.length === 0) return title;
  const more = facts.length - MOST_NAMED;
  const shown = facts.slice(0, MOST_NAMED).join(", ");
  return `${title}\n\n**${shown}**${more > 0 ? `, and ${more} more` : ""}.`;
}

function named({ hosts, how, what }: Event): string {
  return `${code(what)} ${how}${hosts.length > 0 ? ` (${hostList(hosts)})` : ""}`;
}

// ---- What somebody may notice -----------------------------------------------------------------------------------

function dangers(events: readonly Event[], changes: readonly Change[]): string {
  if (changes.length === 0) return "";
  if (events.length === 0) return "### Nothing restarts, moves or is removed";
  return [
    "### What restarts, moves or is removed",
    [
      "| # | what | hosts | who notices | API calls can fail |",
      "| --- | --- | --- | --- | --- |",
      ...merged(events).map((event) =>
        [
          "",
          String(event.order),
          `${event.loses ? "**" : ""}${code(event.what)} ${event.how}${event.loses ? "**" : ""}`,
          event.hosts.length > 0
            ? `${hostList(event.hosts)}${event.hosts.length > 1 ? `, ${pace(event)}` : ""}`
            : "",
          html(event.notice),
          event.apiCallsMayFail ? "**yes**" : "no",
          "",
        ]
          .join(" | ")
          .trim(),
      ),
    ].join("\n"),
    "Rows with the same number may happen at the same time.",
  ].join("\n\n");
}

function pace({ batches, turns }: Event): string {
  return turns ? "one at a time" : batches ? "in batches" : "all at once";
}

/** Most rows of one kind: a plan can delete a thousand things, and the table has to stay. */
const MOST_ALIKE = 20;

/** More events of a kind than can be shown are one row that counts them. */
function merged(events: readonly Event[]): Event[] {
  const kinds = new Map<string, Event[]>();
  for (const event of events) {
    const key = JSON.stringify([event.how, event.notice, event.loses]);
    kinds.set(key, [...(kinds.get(key) ?? []), event]);
  }
  return events.flatMap((event) => {
    const alike = kinds.get(JSON.stringify([event.how, event.notice, event.loses])) ?? [];
    const place = alike.indexOf(event);
    if (alike.length <= MOST_ALIKE || place < MOST_ALIKE - 1) return [event];
    if (place > MOST_ALIKE - 1) return [];
    const rest = alike.slice(place);
    return [
      {
        ...event,
        what: `${rest.length} more such as ${event.what}`,
        apiCallsMayFail: rest.some((each) => each.apiCallsMayFail),
      },
    ];
  });
}

// ---- Policies and messages ---------------------------------------------------------------------------------------

function rules(broken: ReturnType<typeof violations>, accepted: readonly string[] = []): string {
  const others = accepted.length > 0 ? " that aren't in `acceptedRisks`" : "";
  if (broken.length === 0) return `The plan follows all rules of docs/policies.md${others}.`;
  const mandatory = broken.filter(({ rule }) => rule.severity === "mandatory");
  return [
    "### Broken rules",
    mandatory.length > 0
      ? `**\`up\` refuses this plan**: it breaks ${plural(mandatory.length, "mandatory rule")}.`
      : "`up` goes on: these are advice.",
    broken
      .map(
        ({ rule: { name, severity }, message }) =>
          `- ${severity === "mandatory" ? "**mandatory**" : severity} ${code(name)}: ${code(message)}`,
      )
      .join("\n"),
  ].join("\n\n");
}

function problems({ diagnostics = [] }: Plan): string {
  const shown = diagnostics.filter(
    // The upstream provider says this to everyone who does not use load balancers.
    ({ severity, message }) => severity !== "debug" && !message.includes("neutron-lbaas"),
  );
  if (shown.length === 0) return "";
  const isError = ({ severity }: Diagnostic): boolean => severity === "error";
  const sorted = [...shown].sort((a, b) => Number(isError(b)) - Number(isError(a)));
  return ["### Messages from Pulumi", sorted.map(problemLine).join("\n")].join("\n\n");
}

const MOST_MESSAGE = 400;

function problemLine({ severity, message, urn }: Diagnostic): string {
  return `- ${severity === "error" ? "**error**" : code(severity)}${urn ? ` ${code(nameOf(urn))}` : ""}: ${code(short(plainMessage(message), MOST_MESSAGE))}`;
}

function unknowns(changes: readonly Change[]): string {
  // What is to be created has a great many: ids that its provider gives.
  const unknown = changes.filter(({ op, unknown: paths }) => op !== "create" && paths.length > 0);
  if (unknown.length === 0) return "";
  return [
    "### Not known before `up`",
    "These get values that only `up` finds out.",
    unknown
      .map(({ name, unknown: paths }) => `- ${code(name)}: ${paths.map(code).join(", ")}`)
      .join("\n"),
  ].join("\n\n");
}

// ---- What changes, as texts -------------------------------------------------------------------------------------

function otherTexts(changes: readonly Change[], groups: readonly Group[], lines: number): string {
  const components = [...new Set(changes.map(({ component }) => component))].sort();
  const parts = components.flatMap((component) => {
    const own = groups
      .filter((group) => group.component === component)
      // What is changed says more than what is new.
      .sort((a, b) => Number(a.created) - Number(b.created));
    const secrets = secretLines(changes.filter((change) => change.component === component));
    if (own.length === 0 && secrets.length === 0) return [];
    return [
      [
        `#### ${code(component)}`,
        ...(secrets.length ? [secrets.join("\n")] : []),
        ...own.map((group) => groupText(group, { lines })),
      ].join("\n\n"),
    ];
  });
  return parts.length ? ["### Other changes", ...parts].join("\n\n") : "";
}

/** By version, never by value. */
function secretLines(changes: readonly Change[]): string[] {
  const lines = new Map<string, string[]>();
  const add = (text: string, where: string): void => {
    lines.set(text, [...(lines.get(text) ?? []), where]);
  };
  for (const change of changes) {
    const where = change.host ?? change.name;
    for (const secret of change.secrets)
      add(`secret ${code(secret.name)}: ${versions(secret)}, used by ${change.what}`, where);
    for (const input of change.blinded) {
      if (change.op === "update")
        add(`a secret in ${code(input)} of ${change.what} changes; its value is not shown`, where);
    }
  }
  return [...lines].map(([text, where]) => `- ${text}: ${hostList(where)}`);
}

function versions({ from, to }: SecretChange): string {
  if (from === undefined) return `new, version ${to ?? "?"}`;
  if (to === undefined) return `no longer used (was version ${from})`;
  return `version ${from} to ${to}`;
}

// ---- All of it --------------------------------------------------------------------------------------------------

/** Every resource that changes, none left out: by operation and name, with its hosts. */
function resourceList(changes: readonly Change[]): string {
  if (changes.length === 0) return "";
  const rows = new Map<string, { op: string; name: string; hosts: string[] }>();
  for (const { component, host, isSite, name, op, type, what } of changes) {
    const full = isSite || isProvider(type) ? `${name} (${shortType(type)})` : name;
    const key = host === undefined ? full : component === what ? what : `${component}-${what}`;
    const row = rows.get(`${op}\0${key}`) ?? { op, name: key, hosts: [] };
    if (host !== undefined) row.hosts.push(host);
    rows.set(`${op}\0${key}`, row);
  }
  const lines = [...rows.values()].map(
    ({ hosts, name, op }) => `- ${op} ${code(name)}${hosts.length ? ` on ${hostList(hosts)}` : ""}`,
  );
  return [
    "### All changed resources",
    `<details><summary>${plural(changes.length, "resource")}</summary>`,
    lines.join("\n"),
    "</details>",
  ].join("\n\n");
}
