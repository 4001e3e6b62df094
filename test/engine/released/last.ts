import { createHash } from "node:crypto";
import type { ExecutionContext } from "ava";
import { matchFile } from "../../unit/support/snapshots";
import { changes, losses, newInputs, otherUrns, preview, type Previewed } from "./judge";
import { readRecording } from "./site";

/** This code has to preview the states of this release with the same URNs, and with no change but those of `EXPECTED` and `fixedSteps`. */
export const LAST_RELEASE = "d0b33afd";

/** Lines of `changes` that restart nothing, each with the reason. A new release empties the list. */
const EXPECTED: readonly RegExp[] = [
  // It replaces the scripts that run steps. No step runs again because of it.
  /^update base-runner-\S+ stdin$/,
  // Only a host that is created or reinstalled boots from a new image.
  /^update lab-image-\S+ (create|environment|create,environment)$/,
  // It prepares and checks the machine that runs the lab, and touches no host.
  /^update lab-machine (create|environment|create,environment)$/,
  // New servers get the guest agent's channel. The images keep their data.
  /^update content-image-(debian-13|test) properties$/,
];

/** The services that every cloud has got since. */
const ADDED = /^(create |new \S+::)(audit-trail|capacity|server-exporter|undelete)(-[\w-]+)?$/;

/** A stack that doesn't name an end of its hosts' certificates gets ones that last as long as their CA. */
export const RENEWED = /^secret base-secrets-\S+ stdin\.tls-(?:controller-|host-|scraper)/;

/** These steps restart daemons, so no entry above can excuse them. */
const RESTARTING = /-(configure|start)-/;

/** A line for each difference between a recording of the last release and this code that is not expected. */
export function differences(previewed: Previewed): string[] {
  const isExpected = (line: string): boolean =>
    !RESTARTING.test(line) && EXPECTED.some((each) => each.test(line));
  return [
    ...otherUrns(previewed),
    ...changes(previewed).filter((line) => !isExpected(line)),
    ...losses(previewed),
  ].filter((line) => !RENEWED.test(line) && !ADDED.test(line));
}

/** The services whose files a fix has changed in all clouds, each with the reason. A new release empties these lists too. */
const FIXED = [
  // It gives no schedule to a trash with entries.
  "ceph",
  // Readers change nothing, and a volume may name any zone.
  "cinder",
  // It limits logins by kind.
  "haproxy",
  // New notices.
  "housekeeping",
  // It waits while the cloud is closed after a restore.
  "instance-ha",
  // Its health check and its start know an arbitrator.
  "mariadb",
  // It tells a server on a volume by its root disk.
  "nova-compute",
  // It loads its patch as all daemons do.
  "neutron-metadata",
  // It frees the allocations of dead migrations.
  "unfinished",
  // Patches and settings that close advisories.
  ...["glance", "horizon", "keystone", "neutron", "nova", "placement"],
];

const stepsOf = (...services: readonly string[]): string[] =>
  services.flatMap((name) => [`${name}-configure stdin`, `${name}-start stdin`]);

const WITH_TLS = [
  // The gate before OVN's southbound database.
  "ovn-configure stdin",
  "tls-proxy-start stdin",
];

const FIXED_IN: Readonly<Record<string, readonly string[]>> = {
  // The lock file of 2026.1 has another PyMySQL.
  init: [...WITH_TLS, "release-configure stdin", "release-copy create"],
  inventory: [
    ...WITH_TLS,
    // Patches, and new alerts.
    ...stepsOf("barbican", "heat", "prometheus"),
    "exporters-start stdin",
    // It loads the renewed certificates.
    "rabbitmq-configure stdin",
    ...["base-configure", "metrics-proxy-start"].map((step) => `${step} stdin`),
  ],
};

/** What `withoutHosts` has to give for the `differences` of a recording. */
function fixedSteps(recording: string): string[] {
  // It probes its members at a port that it is given. Without TLS, nothing restarts for that.
  const probe = "ovn-start stdin";
  // Their scripts know a witness. Nothing restarts for that.
  const voting = [
    "ceph-bootstrap",
    "ceph-verify",
    "ovn-bootstrap",
    "pacemaker-start",
    "rabbitmq-start",
  ];
  return [
    ...stepsOf(...FIXED),
    probe,
    // The password of the service capacity.
    "base-secrets stdin",
    ...voting.map((step) => `${step} stdin`),
    ...(FIXED_IN[recording] ?? []),
  ]
    .map((each) => `update ${each}`)
    .sort();
}

const withoutHost = (line: string): string => line.replace(/^(update \S+)-[a-z]+\d+ /, "$1 ");

/** A line for each fixed step, with a digest of what it changes to on all hosts. */
export function digests(previewed: Previewed): string {
  const inputsOf = newInputs(previewed);
  const updates = differences(previewed).filter((line) => line.startsWith("update "));
  return [...Map.groupBy(updates, withoutHost)]
    .map(([step, lines]) => {
      const text = JSON.stringify(lines.map((line) => [line, inputsOf(line)]));
      return `${step} ${createHash("sha256").update(text).digest("hex").slice(0, 12)}\n`;
    })
    .sort()
    .join("");
}

/** Only the listed steps change, and only to what the snapshot has: a listed service is no licence for the next change. */
export async function onlyFixedSteps(t: ExecutionContext, recording: string): Promise<void> {
  const previewed = await preview(readRecording(`${LAST_RELEASE}-${recording}`));
  t.deepEqual([...new Set(differences(previewed).map(withoutHost))].sort(), fixedSteps(recording));
  matchFile(t, `last-release/${recording}.txt`, digests(previewed));
}
