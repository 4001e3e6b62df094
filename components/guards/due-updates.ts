import { type Cloud, type HostConfig, presentHosts } from "../config";
import { deepFreeze } from "../config/parse";
import type { StepDocument } from "../core/document";
import { documentOf, type State } from "../core/state";
import { grouped } from "../util/text";
import { RECORD, recordText, updateOf } from "../operations/updates/updates";
import { skipped } from "./skip";

/** What the last `up` has applied, by host. */
export type Applied = ReadonlyMap<string, readonly StepDocument[]>;

export function appliedSteps({ resources }: State): Applied {
  const documents = resources.flatMap((each) => documentOf(each) ?? []);
  return new Map(
    grouped(documents, ({ step }) => step.host).map((own) => [own[0]!.step.host, own]),
  );
}

/** The hosts whose part of the record is not in the state yet. A new host installs the recorded archive anyway. */
export function dueHosts(cloud: Cloud, applied: Applied): HostConfig[] {
  return presentHosts(cloud.hosts).filter((host) => {
    const update = updateOf(cloud, host);
    const text = update && recordText(cloud, update);
    return text && applied.get(host.name)?.every(({ files }) => files?.[RECORD]?.content !== text);
  });
}

/** An `up` that skips the update keeps it out of the state. Otherwise it would count as installed. */
export function withoutSkippedUpdate(cloud: Cloud, state: State): Cloud {
  if (!cloud.update || !skipped().includes("updates")) return cloud;
  const due = new Set(dueHosts(cloud, appliedSteps(state)).map(({ name }) => name));
  const groups = cloud.update.groups.map((group) => ({
    ...group,
    hosts: group.hosts.filter((name) => !due.has(name)),
  }));
  return Object.freeze({ ...cloud, update: deepFreeze({ ...cloud.update, groups }) });
}
