import { type Cloud, type HostConfig, presentHosts } from "../config";
import type { Catalogue } from "../config/catalogue";
import { roles } from "../config/schema";
import { findService, servicesIn } from "./catalogue";
import type { Context } from "./context";
import type { StepContent } from "./document";
import type { Host } from "./host";
import type { Journal } from "./journal";
import { hostsRunning, runsOn } from "./runs-on";
import { componentType, type Service } from "./service";
import { documentOf, nameOf, type ResourceState } from "./state";

/** A service that is removed from `services` or `extensions` stops. Its database, files and account stay, so it can come back with its data. */

function had(journal: Journal, { name }: Service, host: Pick<Host, "name">): boolean {
  return ["install", "stop"].some((stage) => journal.has(`${name}-${stage}-${host.name}`));
}

function isRemoved(
  { cloud, journal }: Pick<Context, "cloud" | "journal">,
  entry: Service,
): boolean {
  return (
    !servicesIn(cloud).includes(entry) && cloud.hosts.some((host) => had(journal, entry, host))
  );
}

/** The services that the cloud had, and has no longer. */
export function removedServices(context: Pick<Context, "cloud" | "journal">): Service[] {
  return context.cloud.catalogue.services.filter((each) => isRemoved(context, each));
}

/** The hosts that get a service's step `stop`. A site can also take a role from one of its own, which then stops there alone. */
export function stoppingOn(context: Context, entry: Service): readonly Host[] {
  if (entry.layer !== "site")
    return isRemoved(context, entry) ? presentHosts(hostsRunning(context, entry)) : [];
  const { cloud, hosts, journal } = context;
  const stays = servicesIn(cloud).includes(entry);
  return presentHosts(hosts).filter(
    (host) => had(journal, entry, host) && !(stays && runsOn(host, entry)),
  );
}

export function stopContent(
  { ownUnits = [], removal, units = [] }: Service,
  cloud: Cloud,
  host: Pick<HostConfig, "name">,
): StepContent {
  if (removal) return removal.content(cloud, host);
  return { params: { units: [...units, ...ownUnits] }, script: "lib/stop-units.sh" };
}

/** The same with the services of extensions that only the state still knows. No cloud has them, so they stop. */
export function withDeletedServices(
  catalogue: Catalogue,
  resources: readonly ResourceState[],
): Catalogue {
  const deleted = resources
    .filter(({ type, urn }) => type === componentType({ layer: "site", name: nameOf(urn) }))
    .map(({ urn }) => nameOf(urn))
    .filter((name) => !findService(catalogue, name));
  if (deleted.length === 0) return catalogue;
  // Keystone keeps a disabled account, which needs a password.
  const accounts = deleted.map(
    (name) => [name, { kind: "password", meaning: `the former account of ${name}` }] as const,
  );
  return {
    ...catalogue,
    services: [...catalogue.services, ...deleted.map((name) => deletedService(name, resources))],
    options: { deleted: { secrets: Object.fromEntries(accounts) }, ...catalogue.options },
  };
}

function deletedService(name: string, resources: readonly ResourceState[]): Service {
  const units = resources.flatMap((each) => {
    const { params = {}, step } = documentOf(each) ?? {};
    return step?.service === name && ["install", "stop"].includes(step.stage)
      ? ([params.units ?? [], params.own_units ?? []].flat() as string[])
      : [];
  });
  const gone = "its extension was removed";
  return {
    ...{ name, layer: "site", roles, rare: true, when: () => false, mode: "per host" },
    ...{ why: gone, whenItDies: gone, health: gone, memoryMiB: 0 },
    ...{ packages: [], units: [...new Set(units)], ports: [], impacts: [] },
    check: () => ({}),
    stages: {},
  };
}
