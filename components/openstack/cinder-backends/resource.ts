import type { Cloud } from "../../config";
import { hasCompute } from "../../config/layout";
import { primitive } from "../../ha/pacemaker/xml";

/** The volume service of `volumeBackends` in Pacemaker's configuration. */

export const UNIT = "cinder-backends";
/** A node attribute: this controller has the packages and files. */
export const READY = "cinder-backends-ready";

export const hasBackends = ({ hosts, volumeBackends }: Cloud): boolean =>
  volumeBackends.length > 0 && hasCompute(hosts);

export function backendResources(cloud: Cloud): string[] {
  // Longer than systemd waits before it kills the daemon.
  const timeout = `${120 * cloud.timeFactor}s`;
  const operations = [
    { name: "monitor", interval: "10s", timeout },
    ...["start", "stop"].map((name) => ({ name, interval: "0s", timeout })),
  ];
  return hasBackends(cloud)
    ? [primitive(UNIT, { class: "systemd", type: UNIT }, {}, operations)]
    : [];
}

export function backendConstraints(cloud: Cloud): string[] {
  if (!hasBackends(cloud)) return [];
  return [
    `  <rsc_location id="${READY}" rsc="${UNIT}">
    <rule id="${READY}-rule" score="-INFINITY">
      <expression id="${READY}-expression" attribute="${READY}" operation="not_defined"/>
    </rule>
  </rsc_location>`,
  ];
}
