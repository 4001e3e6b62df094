import { type Check, withParams } from "../core/document";
import type { Service, ServiceFiles, Target } from "../core/service";

/** For a daemon on every host whose restart nobody notices: one step writes its files and starts it, and waits for no other host. */
export function restartedAtOnce(
  what: string,
  unit: string,
  paths: readonly string[],
  files: (target: Target) => ServiceFiles,
  ...scriptsBefore: readonly string[]
): Pick<Service, "check" | "impacts" | "stages"> {
  const check: Check = () => ({ params: { units: [unit], urls: [] }, verify: "lib/verify-api.sh" });
  return {
    impacts: [
      {
        files: paths,
        how: "restarts",
        what,
        turns: false,
        notice: "nobody",
        apiCallsMayFail: false,
      },
    ],
    check,
    stages: {
      start: {
        content: (target) => ({
          ...withParams(check(target.cloud, target.host), { files: paths }),
          files: files(target),
          script: [...scriptsBefore, "lib/restart-at-once.sh", "lib/start-units.sh"],
        }),
      },
    },
  };
}
