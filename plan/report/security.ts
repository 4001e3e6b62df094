import type { Cloud } from "../../components/config";
import { ROTATION_STEPS, TLS_STEPS } from "../../components/core/tls-stages";
import type { Change } from "./changes";
import type { Effect } from "./events";

/** The steps of `security.tls` and of a new seed. Pure. */
export function securitySteps({ after, before, name }: Change): Effect[] {
  if (!name.startsWith("base-configure-") || !before || !after) return [];
  type Params = Partial<Pick<Cloud["security"], "rotation" | "tls">> | undefined;
  const [was, now] = [before.params as Params, after.params as Params];
  const [tls, common] = [now?.tls ?? "off", { everywhere: true, first: true } as const];
  return [
    ...(was?.tls === now?.tls
      ? []
      : [{ ...common, what: "TLS between the hosts", how: `is ${tls}`, notice: TLS_STEPS[tls] }]),
    ...(was?.rotation === now?.rotation
      ? []
      : [
          {
            ...common,
            what: "the seed",
            how: "is replaced",
            notice: ROTATION_STEPS[now?.rotation ?? "done"],
          },
        ]),
    ...(now?.rotation === "offered" && !was?.rotation
      ? [
          {
            ...common,
            what: "the cloud's own Ceph monitors, if it has any,",
            how: "restart together",
            notice: "new volumes and attachments wait for seconds",
          },
        ]
      : []),
  ];
}
