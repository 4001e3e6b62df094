import type { Cloud } from "../config";
import { grouped, printable, some, table } from "../util/text";
import type { Health } from "./health";

/** More hosts than these are counted, instead of getting a column each. */
const MOST_COLUMNS = 10;
const MOST_LINES = 20;

interface View {
  readonly columns?: number;
  /** Leave nothing out. */
  readonly all?: boolean | undefined;
}

/** The result of all checks, for a person. */
export function healthTable(
  { hosts }: Pick<Cloud, "hosts">,
  health: readonly Health[],
  { all, columns = process.stdout.columns || Number(process.env.COLUMNS) || Infinity }: View = {},
): string {
  const names = hosts.map(({ name }) => name);
  const failed = health.filter(({ ok }) => !ok);
  const isLarge = names.length > MOST_COLUMNS && !all;
  return [
    ...(isLarge ? counts(health) : grid(names, health, columns)),
    "",
    failed.length === 0
      ? `all ${health.length} checks passed`
      : `${failed.length} of ${health.length} checks failed:`,
    ...shortened(problemLines(failed, isLarge), isLarge ? MOST_LINES : Infinity),
  ].join("\n");
}

/** Indented. */
export function shortened(lines: readonly string[], most: number): string[] {
  const more = lines.length - most;
  return [
    ...lines.slice(0, most),
    ...(more > 0 ? [`and ${more} more: see ./cloud status --all`] : []),
  ].map((line) => `  ${printable(line)}`);
}

/** Services down, hosts across. Where the terminal is too narrow, without the details of healthy services. */
function grid(hosts: readonly string[], health: readonly Health[], columns: number): string[] {
  const draw = (details: boolean): string[] =>
    table([
      ["", ...hosts],
      ...grouped(health, ({ service }) => service).map((checks) => [
        checks[0]!.service,
        ...hosts.map((name) => {
          const found = checks.find(({ host }) => host === name);
          if (!found) return "";
          return found.ok ? `ok  ${details ? found.detail : ""}`.trim() : "NOT OK";
        }),
      ]),
    ]);
  const whole = draw(true);
  return whole.some((line) => line.length > columns) ? draw(false) : whole;
}

function counts(health: readonly Health[]): string[] {
  return table([
    ["", "healthy", "NOT OK"],
    ...grouped(health, ({ service }) => service).map((checks) => {
      const failed = checks.filter(({ ok }) => !ok).map(({ host }) => host);
      return [
        checks[0]!.service,
        `${checks.length - failed.length} of ${checks.length}`,
        some(failed),
      ];
    }),
  ]);
}

/** A host that does not answer is one line, not one a check. In a large cloud, so are hosts with the same problem. */
function problemLines(failed: readonly Health[], isLarge: boolean): string[] {
  const found = grouped(failed, ({ host }) => host).flatMap((here) => {
    const { detail, host } = here[0]!;
    return here.length > 1 && here.every((each) => each.detail === detail)
      ? [{ host, text: `: ${detail} (all ${here.length} checks)` }]
      : here.map((each) => ({ host, text: ` ${each.service}: ${each.detail}` }));
  });
  return grouped(found, ({ host, text }) =>
    isLarge ? text.replaceAll(host, "").replace(/\d+/g, "") : host + text,
  ).map((alike) => some(alike.map(({ host }) => host)) + alike[0]!.text);
}
