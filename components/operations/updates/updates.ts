import type { Cloud, HostConfig } from "../../config";
import {
  closedBy,
  type HostUpdate,
  notClosedBy,
  withoutCreditForPython,
} from "../../config/update-record";
import { lines } from "../../util/render";
import type { Service } from "../../core/service";
import { hasEnvironment } from "../../release/environment";
import { release } from "../release/release";

export const RECORD = "/etc/openstack-ha/last-update";

/** It puts each host's part of the record into the plan, for previews. components/procedures/rollout.ts does the work. */
export const updates: Service = {
  name: "updates",
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  rare: true,
  when: ({ update }) => update !== undefined,
  mode: "per host",
  why: "which versions of Debian's packages the host has got",
  whenItDies: "nothing runs that could die",
  health: "no package is half installed",
  memoryMiB: 0,
  packages: [],
  ports: [],
  impacts: [],
  check: () => ({ verify: "updates/verify.sh" }),
  stages: {
    configure: {
      content: ({ cloud, host }) => {
        const update = updateOf(cloud, host);
        if (!update) return { absent: [RECORD] };
        const { packages, reboot, restarts } = update;
        const isUnsure = cloud.update?.format === 1 && runsEnvironment(cloud, host);
        const credited = isUnsure ? withoutCreditForPython(update) : update;
        const replaced = notClosedBy(credited);
        return {
          files: { [RECORD]: { content: recordText(cloud, update) } },
          params: {
            closes: closedBy(credited),
            packages: Object.keys(packages),
            reboot,
            ...(replaced.length > 0 && { replaced }),
            restarts,
          },
        };
      },
    },
  },
};

export function runsEnvironment(cloud: Cloud, { roles }: HostConfig): boolean {
  return hasEnvironment(cloud) && release.roles.some((role) => roles.includes(role));
}

export function updateOf({ update }: Cloud, { name }: HostConfig): HostUpdate | undefined {
  return update?.groups.find(({ hosts }) => hosts.includes(name));
}

export function recordText(
  { updates: { snapshot = "" } }: Cloud,
  { packages }: HostUpdate,
): string {
  return lines(
    `# Debian's archive at ${snapshot}`,
    ...Object.entries(packages).map(([name, { closes = [], from = "none", to = "none" }]) =>
      [name, from, "->", to, ...closes].join(" "),
    ),
  );
}

/** What restarts by default. */
export function updatedUnits({
  operations,
  ownUnits = [],
  units = [],
}: Service): readonly string[] {
  return (
    operations?.update?.units ??
    [...units, ...ownUnits].filter((unit) => /\.(service|target)$/.test(unit))
  );
}
