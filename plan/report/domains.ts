import type { Cloud } from "../../components/config";
import { domainsOf, type Loss, lossOf } from "../domains";
import { code, hostList, html, table } from "./text";

/** The report's table of failure domains. It is folded, because most changes leave it as it is. Pure. */

const cell = (items: readonly string[]): string => items.map(html).join("<br>") || "nothing";

const cellsOf = ({ loses, pauses, stops }: Loss): string[] => [stops, loses, pauses].map(cell);

export function domainsSection(cloud: Cloud): string {
  const losses = domainsOf(cloud).map((domain) => lossOf(cloud, domain));
  const names = (some: readonly Loss[], format = code): string =>
    hostList(
      some.map(({ domain }) => domain),
      format,
    );
  const fatal = losses.filter(({ isFatal }) => isFatal);
  const rows = [...Map.groupBy(losses, (loss) => cellsOf(loss).join()).values()];
  return [
    `<details><summary>${
      fatal.length > 0
        ? `Failure domains that the cloud can't do without: ${names(fatal, html)}`
        : "The cloud survives the loss of any one failure domain"
    }</summary>`,
    table(
      ["failure domain", "stops", "lost with its disks", "pauses for seconds"],
      rows.map((alike) => [names(alike), ...cellsOf(alike[0]!)]),
    ),
    "</details>",
  ].join("\n\n");
}
