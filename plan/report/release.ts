import { changedVersions } from "../../components/config/release";
import { MOVE_STAGES, type StepDocument } from "../../components/core/document";
import type { Service } from "../../components/core/service";
import { some } from "../../components/util/text";
import type { Direction } from "../../components/release/history";
import { FINAL_NOTICE, haltsOf, moveNotice, switchOrder } from "../../components/release/upgrade";
import type { Change } from "./changes";
import type { Effect } from "./events";

/** What another release of OpenStack, or another lock file, does. The plan of a pull request has no state, and so lacks a move's steps. Pure. */

export interface Move {
  readonly from: string;
  readonly to: string;
  readonly direction: Direction;
  readonly order: readonly Service[];
}

export function moveOf(services: readonly Service[], changes: readonly Change[]): Move | undefined {
  const { after, before } =
    changes.find(({ name }) => name.startsWith("keystone-bootstrap-")) ?? {};
  const [from, to] = [before?.params?.release, after?.params?.release];
  if (typeof from !== "string" || typeof to !== "string" || from === to) return undefined;
  const direction = to > from ? "forward" : "back";
  const changed = services.filter(({ name }) =>
    changes.some((each) => each.after?.step.service === name),
  );
  return { from, to, direction, order: switchOrder(changed, direction) };
}

/** When it leaves the plan, nothing that it has started keeps running. */
export function isOfRelease({ before, component }: Change): boolean {
  return component === "release" || MOVE_STAGES.some((stage) => stage === before?.step.stage);
}

/** Instead of a rolling restart. */
export function halts({ after }: Change, move: Move | undefined): Effect[] | undefined {
  const service = move?.order.find(
    ({ name }) => name === after?.step.service && after.step.stage === "start",
  );
  const found = service && haltsOf(service, move?.direction);
  return (
    found && [
      {
        what: service.name,
        how: "stops everywhere, then starts",
        notice: found.notice,
        apiCallsMayFail: true,
      },
    ]
  );
}

export function releaseEffects({ after, before, name }: Change, move: Move | undefined): Effect[] {
  const common = { everywhere: true, first: true } as const;
  if (move && name.startsWith("keystone-bootstrap-")) {
    const { direction, from, order, to } = move;
    const how = `${direction === "back" ? "goes back" : "is upgraded"} to ${to}`;
    return [{ ...common, what: `OpenStack ${from}`, how, notice: moveNotice(from, to, order) }];
  }
  if (move || !name.startsWith("release-configure-") || !before || !after) return [];
  const changed = [
    ...changedPatches(before, after),
    ...changedVersions(versionsIn(before), versionsIn(after)),
  ];
  return [
    ...(changed.length > 0
      ? [
          {
            ...common,
            what: "OpenStack's environment",
            how: "is updated",
            notice: some(changed, 20),
          },
        ]
      : []),
    ...(after.params?.final && !before.params?.final
      ? [{ ...common, what: "the upgrade", how: "becomes final", notice: FINAL_NOTICE }]
      : []),
  ];
}

function versionsIn({ params }: StepDocument): Record<string, string> {
  return Object.fromEntries(
    (params!.versions as string[]).map((line) => line.split(" ") as [string, string]),
  );
}

/** Each has the line `FILE DIGEST CVE...`. */
function changedPatches(before: StepDocument, after: StepDocument): string[] {
  const [was, now] = [before, after].map(({ params }) => (params!.patches ?? []) as string[]);
  const only = (these: string[], others: string[], verb: string, cves: string): string[] =>
    these
      .filter((line) => !others.includes(line))
      .map((line) => {
        const [file, , ...named] = line.split(" ");
        return `${verb} ${file!}${named.length > 0 ? ` (${cves} ${named.join(" and ")})` : ""}`;
      });
  return [...only(now!, was!, "gets", "closes"), ...only(was!, now!, "loses", "was for")];
}
