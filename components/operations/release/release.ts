import { type Check, TURN_SECONDS, withParams } from "../../core/document";
import type { Service } from "../../core/service";
import { hasEnvironment, lockOf, prefix } from "../../release/environment";

const check: Check = (cloud) => ({ params: { home: prefix(cloud) }, verify: "release/verify.sh" });

/** The Python environment of a release that Debian doesn't have. components/engine/moves.ts has how a cloud moves between releases. */
export const release: Service = {
  name: "release",
  layer: "operations",
  roles: ["controller", "compute", "volume"],
  rare: true,
  when: hasEnvironment,
  mode: "per host",
  why: "OpenStack's code, in a Python environment beside Debian's packages",
  whenItDies: "nothing runs that could die",
  health: "the environment is there",
  memoryMiB: 0,
  packages: ["sudo"],
  ports: [],
  impacts: [],
  check,
  stages: {
    configure: {
      afterCopy: true,
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          // For the report.
          final: cloud.finalRelease === cloud.release,
          ...(cloud.fixes && {
            patches: cloud.fixes.map(({ closes, digest, file }) =>
              [file, digest.slice(0, 8), ...closes].join(" "),
            ),
          }),
          versions: Object.entries(lockOf(cloud).versions).map((pair) => pair.join(" ")),
        }),
        script: "release/configure.sh",
        timeout: TURN_SECONDS,
      }),
    },
  },
};
