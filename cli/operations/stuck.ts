import { onHost } from "../../components/access/ssh";
import type { Cloud } from "../../components/config";
import type { Health } from "../../components/guards/health";
import { servicesIn } from "../../components/services";

const MINUTES = 10;

/**
 * A line for each request of a user that has made no progress for long. It is no failed check: a large copy takes its time, and users
 * must not be able to hold up an `up`.
 */
export async function stuckWork(cloud: Cloud, health: readonly Health[]): Promise<string[]> {
  const where = (name: string): string | undefined =>
    health.find(({ ok, service }) => ok && service === name)?.host;
  const host = cloud.hosts.find(({ name }) => name === where("mariadb"));
  const queries = servicesIn(cloud).flatMap(({ name, unfinished }) =>
    unfinished && where(name) ? unfinished.list : [],
  );
  if (!host || queries.length === 0) return [];
  const minutes = MINUTES * cloud.timeFactor;
  const rows = await onHost(cloud.stack, host, "mariadb --batch --skip-column-names", {
    input: [`SET @before = UTC_TIMESTAMP() - INTERVAL ${minutes} MINUTE;`, ...queries].join("\n"),
    limitSeconds: 30,
  });
  return rows
    .split("\n")
    .filter(Boolean)
    .map(
      (row) =>
        `stuck: ${row.replace(/\t(.*)\t/, " $1 has been ")} for more than ${minutes} minutes`,
    );
}
