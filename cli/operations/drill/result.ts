import type { Cloud } from "../../../components/config";
import { plural, printable } from "../../../components/util/text";

export interface Result {
  readonly title: string;
  readonly outcome: "failed" | "not run" | "not set up" | "passed" | "skipped";
  readonly detail: string;
}

export const isGood = ({ outcome }: Result): boolean =>
  outcome === "passed" || outcome === "skipped";

/** One page of Markdown. Pure. */
export function resultTable(
  title: string,
  { hosts, release, stack }: Cloud,
  version: string,
  began: Date,
  results: readonly Result[],
): string {
  const cell = (text: string): string => printable(text).replace(/[\\`*_[\]<>|&]/g, "\\$&");
  const bad = results.filter((each) => !isGood(each)).length;
  return `# ${title} ${stack}: ${bad === 0 ? "passed" : `${bad} of ${results.length} not passed`}

${began.toISOString().slice(0, 16).replace("T", " ")} UTC. ${plural(hosts.length, "host")}, OpenStack ${release}, openstack-ha ${version}.

| trial | result | what happened |
| --- | --- | --- |
${results.map(({ detail, outcome, title }) => `| ${cell(title)} | ${outcome} | ${cell(detail)} |`).join("\n")}
`;
}

export function resultPage(
  cloud: Cloud,
  version: string,
  began: Date,
  results: readonly Result[],
): string {
  return `${resultTable("Drill of", cloud, version, began, results)}
No program can do these, so do them yourself:

- Pull one cable of each bond. \`./cloud status\` has to stay healthy.
- Check that you have a copy of the passphrase and of \`./cloud backup --password\`, away from this machine.
`;
}
