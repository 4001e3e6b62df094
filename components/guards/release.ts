import type { Cloud } from "../config";
import { RELEASES } from "../config/release";
import { servicesIn } from "../core/catalogue";
import { sortedJson } from "../core/document";
import type { Journal } from "../core/journal";
import { deployedCloud, type State } from "../core/state";
import { hasEnvironment, lockOf } from "../release/environment";
import { deployedHistory } from "../release/history";
import { FINAL_NOTICE, moveNotice } from "../release/upgrade";

/** When a cloud may change its release. The way back is also for a cloud in trouble, so it needs less. */

export function releaseRefusals(cloud: Cloud, state: State, journal: Journal): string[] {
  return [...lockRefusals(cloud), ...moveRefusals(cloud, state, journal)];
}

function lockRefusals(cloud: Cloud): string[] {
  if (!hasEnvironment(cloud)) return [];
  return cloud.volumeBackends.flatMap(({ pythonPackages }, i) => {
    const lacking = pythonPackages.filter((name) => !Object.hasOwn(lockOf(cloud).versions, name));
    return lacking.length > 0
      ? `volumeBackends[${i}].pythonPackages: the lock file lacks ${lacking.join(", ")}. Fix: ./cloud update --lock`
      : [];
  });
}

function moveRefusals(cloud: Cloud, state: State, journal: Journal): string[] {
  const was = deployedHistory(state, journal);
  if (!was) return [];
  const { finalRelease, hosts, release } = cloud;
  if (release < was.oldest)
    return [
      `release: there is no way back, because ${was.upgradedTo ? "the cloud has declared" : "the cloud began with"} ${was.oldest}${was.upgradedTo ? " final" : ""}. Fix: set it to ${was.oldest}`,
    ];
  const next = RELEASES.find((each) => each > was.oldest);
  if (next && release > next)
    return [
      `release: a cloud of ${was.oldest} can only move to ${next}. Fix: upgrade to that, and set finalRelease`,
    ];
  const ends = finalRelease === release && release > was.oldest;
  if (ends && (was.isMoving || was.wanted !== release))
    return [
      `finalRelease: the upgrade to ${release} has not finished. Fix: run ./cloud up without this option first`,
    ];
  if (!ends && release <= was.wanted) return [];
  const away = hosts.find(({ state: now }) => now !== "active");
  if (away)
    return [
      `release: ${away.name} is ${away.state}, and Nova needs every host for an upgrade. Fix: bring it back or remove it, in an up of its own`,
    ];
  const deployed = deployedCloud(state.resources);
  const alone = "Fix: run ./cloud up without this change first";
  if (!deployed?.release || !journal.lastFinished)
    return [
      `release: the last up has not finished, or used an earlier version of openstack-ha. ${alone}`,
    ];
  if (cloud.security.rotation)
    return [
      "release: a rotation has not finished. Fix: ./cloud secret rotate --all, without this change",
    ];
  const changed = (["hosts", "services", "security", "secretVersions", "update"] as const).find(
    (name) => sortedJson(cloud[name]) !== sortedJson(deployed[name]),
  );
  return changed
    ? [
        `release: it can't change together with ${changed === "update" ? "updates" : changed}. ${alone}`,
      ]
    : [];
}

/** What this `up` begins, for the preview. Undefined if it leaves the release as it is, or resumes. */
export function releaseChange(
  cloud: Cloud,
  state: State,
  journal: Journal,
): { readonly line: string; readonly needsHealth: boolean } | undefined {
  const was = deployedHistory(state, journal);
  const { finalRelease, release } = cloud;
  if (was && was.wanted !== release)
    return {
      line: `release ${release}: ${moveNotice(was.wanted, release, servicesIn(cloud))}`,
      needsHealth: release > was.wanted,
    };
  if (was && finalRelease === release && release > was.oldest)
    return { line: `finalRelease ${release}: ${FINAL_NOTICE}`, needsHealth: true };
  return undefined;
}
