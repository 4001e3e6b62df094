import { checkOnHost, HostError } from "../../components/access/ssh";
import type { Cloud, HostConfig } from "../../components/config";
import { servicesIn } from "../../components/core/catalogue";
import { CHECK_SECONDS, noticeTasks } from "../../components/core/checks";
import { taskDocument } from "../../components/core/jobs";
import { grouped, some } from "../../components/util/text";
import { unverifiedLine } from "../../components/guards/bmc-trust";
import type { Health } from "../../components/guards/health";
import { lacksAlerts, lacksBackups } from "../../components/guards/rules";
import { valueAt } from "../../components/config/tree";
import { shortened } from "../../components/guards/health-table";
import { Stack } from "../project/open";

/** What `status` begins with. None of it is a failed check: a full disk or a user's stuck request must not hold up an `up`. */

/** A line of scripts/lib/notices.sh. */
export interface Notice {
  readonly kind: string;
  readonly topic: string;
  readonly text: string;
  /** Undefined for what concerns the whole cloud. */
  readonly host?: string;
}

/** Whether `status` fails for it. */
export const isUrgent = ({ topic }: Pick<Notice, "topic">): boolean =>
  ["backup", "bmc-unverified", "closed", "expiry", "exposed", "server-backup", "setup"].includes(
    topic,
  );

/** Lines of one topic, so that none hides another. */
const MOST_LINES = 8;

export async function cloudNotices(cloud: Cloud, health: readonly Health[]): Promise<Notice[]> {
  const asked = cloud.hosts.map(async (host) => {
    const healthy = health
      .filter((each) => each.ok && each.host === host.name)
      .map(({ service }) => service);
    return healthy.length > 0 ? hostNotices(cloud, host, healthy) : [];
  });
  return [...(await Promise.all(asked)).flat(), ...stackNotices(cloud)];
}

/** Of these services alone. */
export async function noticesOf(
  cloud: Cloud,
  hosts: readonly HostConfig[],
  names: readonly string[],
): Promise<Notice[]> {
  return (await Promise.all(hosts.map((host) => hostNotices(cloud, host, names, names)))).flat();
}

const attention = (topic: string, text: string, host?: string): Notice => ({
  kind: "attention",
  topic,
  text,
  ...(host && { host }),
});

async function hostNotices(
  cloud: Cloud,
  host: HostConfig,
  healthy: readonly string[],
  only?: readonly string[],
): Promise<Notice[]> {
  const [where, services] = [{ cloud, host }, servicesIn(cloud)];
  const documents = noticeTasks(where, services)
    .filter(({ service }) => only?.includes(service) ?? true)
    .map((task) => taskDocument(where, task));
  if (documents.length === 0) return [];
  try {
    const results = await checkOnHost(cloud.stack, host, documents, CHECK_SECONDS + 10);
    return results.flatMap(({ differences, facts, service }) => {
      const isOwn = services.some(({ mode, name }) => name === service && mode === "per host");
      // The check of a service that is down says more.
      const errors = healthy.includes(service) ? differences : [];
      return [
        ...facts.map((line): Notice => {
          const [kind = "", topic = "", text = ""] = line.split("\t");
          return { kind, topic, text, ...(isOwn && { host: host.name }) };
        }),
        ...errors.map(({ found }) => attention("unknown", found)),
      ];
    });
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return [attention("unknown", error.message, host.name)];
  }
}

function stackNotices(cloud: Cloud): Notice[] {
  const { backend, hosts, security } = cloud;
  const gaps = [
    lacksBackups(cloud) &&
      "the cloud has no backups. Fix: set backup.repository (docs/backup.md), or backup to none",
    lacksAlerts(cloud) &&
      "no person gets alerts. Fix: add monitoring.receivers (docs/monitoring.md), or set it to none",
    backend !== "lab" &&
      security.tls === "off" &&
      valueAt(Stack.of(cloud).source().raw, ["security", "tls"]) === undefined &&
      "the hosts send tokens and SQL in clear text. Fix: move to TLS (docs/security.md), or set security.tls to off",
  ];
  const unverified = unverifiedLine(hosts);
  return [
    ...(unverified ? [attention("bmc-unverified", unverified)] : []),
    ...hosts
      .filter(({ retired, state }) => state === "absent" || (state === "drained" && !retired))
      .map(({ name, state }) =>
        attention("state", `${state}. Fix: ./cloud host activate NAME`, name),
      ),
    ...gaps.flatMap((text) => (text ? attention("setup", text) : [])),
  ];
}

/** With an empty line after each part. */
export function noticeLines(notices: readonly Notice[], all = false): string[] {
  const of = (wanted: string): Notice[] => notices.filter(({ kind }) => kind === wanted);
  const part = (title: string, kind: string): string[] => {
    const lines = grouped(of(kind), ({ topic }) => topic).flatMap((related) =>
      shortened(
        grouped(related, ({ text }) => text).map((alike) => {
          const hosts = some(
            alike.flatMap(({ host }) => host ?? []),
            all ? Infinity : undefined,
          );
          return (hosts && `${hosts}: `) + alike[0]!.text;
        }),
        all ? Infinity : MOST_LINES,
      ),
    );
    return lines.length > 0 ? [title, ...lines, ""] : [];
  };
  return [
    ...part("Needs attention", "attention"),
    ...part("Repaired in the last day", "repaired"),
    ...of("info").flatMap(({ text }) => [text, ""]),
  ];
}
