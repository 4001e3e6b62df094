import type { Measure } from "../../../components/core/operations";
import { grouped, printable, table } from "../../../components/util/text";
import { shown, type Span } from "./span";

export interface ProjectUsage {
  readonly id: string;
  /** Both are empty for a project that Keystone deleted before the records began. */
  readonly domain: string;
  readonly name: string;
  /** By the name of the measure. */
  readonly hours: Readonly<Record<string, number>>;
}

export interface Usage extends Span {
  readonly measures: readonly Pick<Measure, "name" | "title">[];
  readonly projects: readonly ProjectUsage[];
  readonly recordedSince: Date;
  /** It has hours from before that. */
  readonly isEstimate: boolean;
}

/** @param lines Of housekeeping/report.sh. */
export function usageOf(span: Span, measures: Usage["measures"], lines: readonly string[]): Usage {
  const [first = "", isEstimate] = lines[0]!.split("\t");
  const text = (hex = ""): string => Buffer.from(hex, "hex").toString();
  const rows = lines.slice(1).map((line) => line.split("\t"));
  const projects = grouped(rows, ([id]) => id!).map((own): ProjectUsage => {
    const [id, domain, name] = own[0]!;
    const hoursOf = (measure: string): number =>
      Number(own.find((row) => row[3] === measure)?.[4] ?? 0);
    const hours = measures.map(
      (each) => [each.name, Number(hoursOf(each.name).toFixed(4))] as const,
    );
    return { id: id!, domain: text(domain), name: text(name), hours: Object.fromEntries(hours) };
  });
  const key = ({ domain, id, name }: ProjectUsage): string => [domain, name, id].join("\t");
  return {
    ...span,
    measures,
    projects: projects.sort((a, b) => key(a).localeCompare(key(b), "en")),
    recordedSince: new Date(`${first.replace(" ", "T")}Z`),
    isEstimate: isEstimate === "1",
  };
}

export function asTable({ from, measures, projects, to }: Usage): string {
  const title = `from ${shown(from)} to ${shown(to)}`;
  if (projects.length === 0) return `No project used anything ${title}.`;
  const figures = (of: readonly ProjectUsage[]): string[] =>
    measures.map(({ name, title }) =>
      of
        .reduce((sum, { hours }) => sum + hours[name]!, 0)
        .toFixed(2)
        .padStart(title.length),
    );
  const rows = projects.map((each) => [
    printable(each.name),
    printable(each.domain),
    ...figures([each]),
    each.id,
  ]);
  const head = ["project", "domain", ...measures.map((each) => each.title), "id"];
  return [
    `Usage ${title}`,
    "",
    ...table([head, ...rows, ["all", "", ...figures(projects), ""]]),
  ].join("\n");
}

/**
 * A spreadsheet takes a cell for a formula, a number or a date unless it begins with a letter or an apostrophe. Where the separator is
 * a semicolon, a cell also begins after one.
 */
export function asText(name: string): string {
  const marked = printable(name)
    .replace(
      /^(?=\P{L}|(?:true|false|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[ ./-]?\d+)$)/iu,
      "'",
    )
    .replace(/;(?=[\s"]*[=+@-])/g, ";'");
  return `"${marked.replaceAll('"', '""')}"`;
}

export function asCsv({ measures, projects }: Usage): string {
  return [
    ["id", "domain", "name", ...measures.map(({ name }) => name)],
    ...projects.map(({ domain, hours, id, name }) => [
      /^[\da-f]{32}$/.test(id) ? id : asText(id),
      asText(domain),
      asText(name),
      ...measures.map((each) => hours[each.name]),
    ]),
  ]
    .map((row) => row.join(","))
    .join("\n");
}

export function asJson({ from, projects, recordedSince, to }: Usage): string {
  const flat = projects.map(({ hours, ...project }) => ({ ...project, ...hours }));
  return JSON.stringify({ from, to, recordedSince, projects: flat }, null, 1);
}
