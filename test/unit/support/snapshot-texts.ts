import * as fs from "node:fs";
import * as path from "node:path";
import { structuredPatch } from "diff";
import { PACKAGE } from "../../../components/util/paths";
import { grouped } from "../../../components/util/text";
import { type Document, type Planned, stepsOf } from "./plan";
import { filesOf, hostsOf, labSpecs, type RenderedFile } from "./rendered";

/**
 * A plan as a reviewer reads it: one text for each service, with its steps and then its files. What several hosts have alike stands
 * once, and for each further variant only the lines that differ from the first.
 */

/** A script for a host is not written twice into the repository. */
const sources = new Map(
  ["scripts", "components"]
    .flatMap((folder) =>
      fs.readdirSync(path.join(PACKAGE, folder), {
        recursive: true,
        withFileTypes: true,
      }),
    )
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name))
    .map((file) => [fs.readFileSync(file, "utf8"), path.relative(PACKAGE, file)]),
);

interface Part {
  readonly service: string;
  readonly title: string;
  readonly host: string;
  readonly text: string;
}

/** By the names of their files. */
export function snapshotsOf(plan: Planned): Map<string, string> {
  const hosts = hostsOf(plan);
  const parts = [
    ...stepsOf(plan).map(({ document }) => stepPart(document)),
    ...filesOf(plan).map(filePart),
  ].sort((a, b) => hosts.indexOf(a.host) - hosts.indexOf(b.host));
  const texts = grouped(parts, ({ service }) => service).map((own): [string, string] => [
    `${own[0]!.service}.txt`,
    grouped(own, ({ title }) => title)
      .sort(([a], [b]) => (sortKey(a!) < sortKey(b!) ? -1 : 1))
      .map(section)
      .join("\n"),
  ]);
  return new Map([...texts, ["LAB.txt", labText(plan)]]);
}

const sortKey = ({ title }: Part): string => `${Number(title.startsWith("/"))}${title}`;

/** All of a step but its files and script. */
function stepPart({ absent, directories = {}, params = {}, secrets, step }: Document): Part {
  const lines = [
    `timeout ${step.timeout} s`,
    ...Object.entries(directories).map(
      ([name, spec]) => `directory ${name} ${JSON.stringify(spec)}`,
    ),
    ...(absent ? [`absent: ${absent.join(" ")}`] : []),
    ...(secrets ? [`secrets: ${JSON.stringify(secrets)}`] : []),
    ...Object.entries(params).map(([name, value]) =>
      String(value).includes("\n")
        ? `${name}:\n${[value]
            .flat()
            .join("\n")
            .trimEnd()
            .replace(/^(?=.)/gm, "  ")}`
        : `${name}: ${JSON.stringify(value)}`,
    ),
  ];
  const { host, service, stage } = step;
  return { host, service, title: `step ${stage}`, text: `${lines.join("\n")}\n` };
}

function filePart({
  content,
  group = "root",
  host,
  mode = "0644",
  owner = "root",
  path: title,
  step,
  validate,
}: RenderedFile): Part {
  const source = sources.get(content);
  const head = [
    `${mode} ${owner}:${group} by ${step}`,
    ...(validate ? [`checked by: ${validate.join(" ")}`] : []),
  ];
  const body = content.endsWith("\n") ? content : `${content}\n(no line break at the end)\n`;
  const text = `${head.join("\n")}\n${source ? `is ${source}\n` : `\n${body}`}`;
  return { host, service: step.replace(/-[a-z]+$/, ""), title, text };
}

function section(parts: readonly Part[]): string {
  const { text: first } = parts[0]!;
  return grouped(parts, ({ text }) => text)
    .map((alike, i) => {
      const { text, title } = alike[0]!;
      const hosts = alike.map(({ host }) => host).join(" ");
      return i === 0
        ? `==== ${title} on ${hosts}\n${text}`
        : `---- on ${hosts} instead\n${difference(first, text)}\n`;
    })
    .join("");
}

/** Without line numbers, which would change with each line that all hosts gain. */
function difference(from: string, to: string): string {
  return structuredPatch("", "", from, to, "", "", { context: 0 })
    .hunks.flatMap(({ lines }) => lines)
    .join("\n");
}

/** What the lab is given. Of images, the list of steps: the services' texts have their content. */
function labText(plan: Planned): string {
  return [...labSpecs(plan)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, spec]) => {
      const shown =
        "steps" in spec
          ? {
              ...spec,
              runner: { path: (spec.runner as { path: string }).path },
              steps: (spec.steps as { name: string }[]).map((each) => each.name),
            }
          : spec;
      return `==== ${name}\n${JSON.stringify(shown, null, 2)}\n`;
    })
    .join("\n");
}
