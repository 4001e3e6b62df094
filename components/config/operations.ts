import type { Cloud } from "./cloud";
import type { Receiver } from "./given-secrets";
import { hasCompute } from "./layout";
import { DEBIANS_RELEASE, parseFix, parseLock } from "./release";
import { type Candidate, checkNames, type Report } from "./rules";
import { read } from "./tls";
import { parseRecord } from "./update-record";

/** The rules for `backup`, `logs`, `monitoring`, `release`, `secondSite`, `serverBackups`, `undelete` and `updates`. */
export function checkOperations(candidate: Candidate, report: Report, warn: Report): void {
  const { backup, logs, serverBackups } = candidate.settings;
  for (const [name, block] of Object.entries({ backup, logs, serverBackups }))
    if (block?.authority) read(`${name}.authority`, block.authority, candidate.texts, report);
  checkRepositories(candidate, report);
  checkDisksInCeph(candidate, report);
  checkServerBackups(candidate, report);
  checkSecondSite(candidate, report);
  checkReceivers(candidate, report);
  checkUpdates(candidate, report);
  checkRelease(candidate, report, warn);
}

function checkRepositories(
  { settings: { backup, serverBackups } }: Candidate,
  report: Report,
): void {
  for (const [name, block, secret] of [
    ["backup", backup, "backup-bucket"],
    ["serverBackups", serverBackups, "server-backup-bucket"],
  ] as const)
    for (const [kind, option, fix] of [
      ["s3", "accessKey", `set it, and the secret ${secret}`],
      ["sftp", "hostKey", "set what `ssh-keyscan -t ed25519 HOST` shows"],
    ] as const) {
      const isNeeded = block?.repository.startsWith(`${kind}:`);
      if (isNeeded && !block?.[option])
        report(`${name}.${option}`, `is missing, and a repository with ${kind} needs it`, fix);
      if (!isNeeded && block?.[option])
        report(`${name}.${option}`, `only a repository with ${kind} has one`, "remove it");
    }
  if (backup && backup.repository === serverBackups?.repository)
    report(
      "serverBackups.repository",
      "is also backup.repository, which has another password",
      "choose another bucket or folder",
    );
}

export const takesSnapshots = ({ secondSite, serverBackups }: Cloud): boolean =>
  serverBackups !== undefined || secondSite !== undefined;

/** Backups and copies need it too: their snapshots would keep Nova and Cinder from removing a disk. */
export const keepsDeleted = (cloud: Cloud): boolean =>
  cloud.ceph.enabled &&
  hasCompute(cloud.hosts) &&
  (cloud.undelete.keepHours > 0 || takesSnapshots(cloud));

function checkDisksInCeph({ named, settings, shape }: Candidate, report: Report): void {
  const { ceph, secondSite, serverBackups, undelete } = settings;
  if (!ceph || !shape || (ceph.enabled && hasCompute(shape.hosts))) return;
  const asked = {
    secondSite,
    serverBackups,
    undelete: named.includes("undelete") && undelete?.keepHours,
  };
  for (const [name, isAsked] of Object.entries(asked))
    if (isAsked) report(name, "the cloud has no servers (VMs) with disks in Ceph", "remove it");
}

function checkServerBackups({ settings: { serverBackups } }: Candidate, report: Report): void {
  if (!serverBackups) return;
  const policies = Object.entries(serverBackups.policies);
  if (policies.length === 0)
    report(
      "serverBackups.policies",
      "is empty, so nothing would get a backup",
      "remove it, or add a policy",
    );
  if ("none" in serverBackups.policies)
    report("serverBackups.policies.none", "users choose this name for no backups", "rename it");
  const [first, second] = policies.filter(([, policy]) => policy.default).map(([name]) => name);
  if (second)
    report(
      `serverBackups.policies.${second}.default`,
      `${first!} is the default already`,
      "remove it from one",
    );
}

function checkSecondSite({ settings: { secondSite, vips } }: Candidate, report: Report): void {
  if (secondSite && Object.values(vips ?? {}).includes(secondSite.address))
    report("secondSite.address", "is this cloud's own VIP", "write the other cloud's public VIP");
}

const OF_TYPE: Readonly<Record<Receiver["type"], readonly string[]>> = {
  email: ["from", "hello", "server", "to", "user"],
  heartbeat: ["url"],
  pagerduty: ["url"],
  slack: [],
  webhook: ["url"],
};

function checkReceivers({ settings: { monitoring } }: Candidate, report: Report): void {
  if (!monitoring?.receivers.length) return;
  if (!monitoring.enabled || !monitoring.prometheus)
    report(
      "monitoring.receivers",
      "no Alertmanager would send to them",
      `set monitoring.${monitoring.enabled ? "prometheus" : "enabled"} to true, or remove them`,
      { unfinished: true },
    );
  checkNames("monitoring.receivers", monitoring.receivers, "receiver", report);
  monitoring.receivers.forEach((receiver, i) => {
    const { name, type } = receiver;
    for (const option of ["from", "hello", "server", "to", "url", "user"] as const) {
      const [path, fits] = [`monitoring.receivers[${i}].${option}`, OF_TYPE[type].includes(option)];
      if (receiver[option] && !fits)
        report(
          path,
          `the type ${type} has no such option`,
          type === "slack" ? `remove it. The URL is the secret alert-${name}` : "remove it",
        );
      if (!receiver[option] && fits && type === "email" && option !== "hello" && option !== "user")
        report(path, "is missing, and email needs it", "set it");
    }
  });
}

function checkUpdates({ settings: { updates }, texts }: Candidate, report: Report): void {
  if (!updates) return;
  const { record, snapshot, sources } = updates;
  if (!snapshot && sources.some((line) => line.includes("{snapshot}")))
    report(
      "updates.snapshot",
      "is missing, and updates.sources names it",
      "set a state that your mirror has",
    );
  for (const [i, file] of updates.patches.entries()) checkPatch(i, file, texts[file], report);
  if (!record) return;
  const problem = recordProblem(texts[record], snapshot);
  if (problem)
    report("updates.record", `${record} ${problem}`, "run ./cloud update, which writes it");
}

function checkPatch(index: number, file: string, text: string | undefined, report: Report): void {
  try {
    if (text === undefined) throw new Error("it does not exist");
    parseFix(file, text);
  } catch (error) {
    report(
      `updates.patches[${index}]`,
      `${file}: ${(error as Error).message}`,
      "save the advisory's patch there, as git diff or git format-patch prints it",
    );
  }
}

function recordProblem(text: string | undefined, snapshot = "none"): string | undefined {
  if (text === undefined) return "does not exist";
  try {
    const found = parseRecord(text).snapshot;
    return found === snapshot ? undefined : `is for ${found}, but updates.snapshot is ${snapshot}`;
  } catch (error) {
    return `cannot be read (${(error as Error).message.split("\n")[0]!})`;
  }
}

function checkRelease(
  { settings: { finalRelease, release, updates }, texts }: Candidate,
  report: Report,
  warn: Report,
): void {
  // No error, because the way back from an upgrade is one changed line.
  if (release === DEBIANS_RELEASE && updates?.patches.length)
    warn(
      "updates.patches",
      `has no effect: OpenStack ${release} comes from Debian's packages`,
      "remove it",
    );
  if (finalRelease && release && finalRelease > release)
    report(
      "finalRelease",
      `expected ${release}, as in release, got ${finalRelease}`,
      "remove it, or raise release",
    );
  if (!updates?.lock) return;
  try {
    const content = texts[updates.lock];
    if (content === undefined) throw new Error("it does not exist");
    parseLock(content);
  } catch (error) {
    report(
      "updates.lock",
      `${updates.lock}: ${(error as Error).message}`,
      "remove the option, and run ./cloud update",
    );
  }
}
