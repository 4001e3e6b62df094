import type { OnHost, Task } from "./jobs";
import { runsOn } from "./runs-on";
import type { Service } from "./service";

/** The questions that `status` asks a host, and that the host asks itself for the alerts. */

/** Seconds that a host has for all of its checks. */
export const CHECK_SECONDS = 60;

export function healthTask({ cloud, host }: OnHost, { check, name }: Service): Task {
  const { verify = [], ...content } = check(cloud, host);
  const scripts = [verify, "lib/verify.sh"].flat();
  return { ...content, scripts, service: name, stage: "verify", timeout: CHECK_SECONDS };
}

/** @param services All of the cloud. */
export function noticeTasks({ cloud, host }: OnHost, services: readonly Service[]): Task[] {
  const stuck = services.flatMap(({ unfinished }) => unfinished?.list ?? []);
  return services
    .filter((each) => runsOn(host, each))
    .flatMap(({ name, operations: { notices } = {} }) =>
      notices
        ? {
            params: { ...notices.params?.(cloud, stuck), vip: cloud.vips.internal },
            scripts: ["lib/notices.sh", notices.script],
            service: name,
            stage: "notices",
            timeout: CHECK_SECONDS,
          }
        : [],
    );
}
