import type { Target } from "../../core/service";
import { primitive } from "./xml";

/** Services that must not run twice, in Pacemaker's configuration. single.sh is their part of a start step. */

type Planned = Pick<Target, "cloud" | "services">;

const singles = ({ cloud, services }: Planned): string[] =>
  services.filter(({ single }) => single === true || single?.(cloud)).map(({ name }) => name);

export function singleResources(target: Planned): string[] {
  // Longer than systemd waits before it kills the daemon.
  const timeout = `${120 * target.cloud.timeFactor}s`;
  const operations = [
    { name: "monitor", interval: "10s", timeout },
    ...["start", "stop"].map((name) => ({ name, interval: "0s", timeout })),
  ];
  return singles(target).map((unit) =>
    primitive(unit, { class: "systemd", type: unit }, {}, operations),
  );
}

/** With the node attribute NAME-ready, a controller has the packages and files. */
export function singleConstraints(target: Planned): string[] {
  return singles(target).map(
    (unit) => `  <rsc_location id="${unit}-ready" rsc="${unit}">
    <rule id="${unit}-ready-rule" score="-INFINITY">
      <expression id="${unit}-ready-expression" attribute="${unit}-ready" operation="not_defined"/>
    </rule>
  </rsc_location>`,
  );
}
