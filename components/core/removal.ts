import type { Cloud, HostConfig } from "../config";
import { SERVICES, servicesIn } from "../services";
import type { Context } from "./deploy";
import type { StepContent } from "./document";
import type { Service } from "./service";

/** A service that is removed from `services` stops. Its database, files and account stay, so it can come back with its data. */

/** The services that the cloud had, and has no longer. */
export function removedServices({ cloud, journal }: Pick<Context, "cloud" | "journal">): Service[] {
  const present = servicesIn(cloud);
  const wasDeployed = ({ name }: Service): boolean =>
    cloud.hosts.some((host) =>
      ["install", "stop"].some((stage) => journal.has(`${name}-${stage}-${host.name}`)),
    );
  return SERVICES.filter((each) => !present.includes(each) && wasDeployed(each));
}

export function stopContent(
  { ownUnits = [], removal, units = [] }: Service,
  cloud: Cloud,
  host: Pick<HostConfig, "name">,
): StepContent {
  if (removal) return removal.content(cloud, host);
  return { params: { units: [...units, ...ownUnits] }, script: "lib/stop-units.sh" };
}
