import { changes, losses, otherUrns, type Previewed } from "./judge";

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
];

/** A new service of all clouds, which has no daemon: its component, and its steps on the controllers. */
const NEW_SERVICE = /^(?:create |new urn:\S+::)after-fencing(?:-(?:install|configure|start)-\S+)?$/;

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
  ].filter((line) => !NEW_SERVICE.test(line));
}

/** The services whose files a fix has changed in all clouds, each with the reason. A new release empties these lists too. */
const FIXED = [
  // A helper for restores, which no daemon reads.
  "ceph",
  // Uploads of imported images with 2025.1, and newer libraries with 2026.1.
  "cinder",
  // Uploads from the dashboard.
  "glance",
  // It shares its waiting clients, and tells Galera's members whether it reaches their writer.
  "haproxy",
  // A login in any domain.
  "horizon",
  // Notices follow a certificate's lifetime.
  "housekeeping",
  // It leaves a host alone that is being installed.
  "instance-ha",
  // Its check looks at the disk, and asks HAProxy. The database doesn't restart.
  "mariadb",
  // It reads OVN's hash ring sooner.
  "neutron",
  // Live migration on real servers.
  "nova-compute",
  // Its fence agents leave a host alone that is being installed. Nothing restarts for them.
  "pacemaker",
  // It detaches the volumes of deleted servers.
  "unfinished",
  // It lets Neutron's periodic workers sleep longer.
  "watchdog",
];

const stepsOf = (...services: readonly string[]): string[] =>
  services.flatMap((name) => [`${name}-configure stdin`, `${name}-start stdin`]);

const FIXED_IN: Readonly<Record<string, readonly string[]>> = {
  // The lock file of 2026.1 has security fixes.
  init: [
    ...stepsOf("keystone", "neutron-metadata", "nova", "placement"),
    "release-configure stdin",
    "release-copy create",
  ],
  // The alert for a certificate's end.
  inventory: ["exporters-start stdin", ...stepsOf("prometheus")],
};

/** What `withoutHosts` has to give for the `differences` of a recording. */
export function fixedSteps(recording: string): string[] {
  // They treat a removed service with more care, and restart nothing.
  const removal = ["pacemaker-bootstrap stdin", "rabbitmq-start stdin"];
  // Each gateway sends with a MAC address of its own. Nothing restarts for that.
  const gateways = "ovn-chassis-start stdin";
  // Its check, new ports, and the power button on bare metal.
  const base = "base-configure stdin";
  // They query Ceph through its library, and restart nothing.
  const ceph = ["ceph-bootstrap stdin", "ceph-verify stdin"];
  return [...stepsOf(...FIXED), ...removal, gateways, base, ...ceph, ...(FIXED_IN[recording] ?? [])]
    .map((each) => `update ${each}`)
    .sort();
}

export function withoutHosts(lines: readonly string[]): string[] {
  return [...new Set(lines.map((line) => line.replace(/^(update \S+)-[a-z]+\d+ /, "$1 ")))].sort();
}
