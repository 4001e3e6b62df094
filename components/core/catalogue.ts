import { type Cloud, hostsWith } from "../config";
import { type Catalogue, optionalServices } from "../config/catalogue";
import type { SiteRule } from "./rule";
import { type Carrier, runsOn } from "./runs-on";
import type { Service } from "./service";

/** Which services of its catalogue a cloud has. */

declare module "../config/catalogue" {
  interface Catalogue {
    /** The built-in ones, then the site's. */
    readonly services: readonly Service[];
    readonly purposes: Purposes;
    /** The site's. */
    readonly rules: readonly SiteRule[];
  }
}

/** The services that the engine relies on. It knows them only by what it needs them for. */
export interface Purposes<Name extends string = string> {
  /** Its step `configure` comes before all others of a host. */
  readonly host: Name;
  /** It sends clients to the APIs. */
  readonly proxy: Name;
  readonly database: Name;
  /** A site's API that needs it gets an account there. */
  readonly bus: Name;
  /** It has the accounts and endpoints of the APIs. Its step `verify` answers with the ids of its roles. */
  readonly identity: Name;
  /** It takes the provider networks. */
  readonly networks: Name;
  /** They take the first images, flavors, networks and quotas. */
  readonly content: readonly Name[];
  /** Their steps `start` empty a drained host. */
  readonly drains: readonly Name[];
  /** Its step `evacuate` takes the last servers from a drained host. */
  readonly evacuates: Name;
  /** It puts the release's code on a host. */
  readonly environment: Name;
  readonly backup: Name;
  /** The backup before an upgrade has their data beside the databases. */
  readonly savedBeforeUpgrade: readonly Name[];
  /** It has each host check its own services. */
  readonly checks: Name;
}

/** Undefined if no cloud of this catalogue can have it. */
export function findService({ services }: Catalogue, name?: string): Service | undefined {
  return services.find((each) => each.name === name);
}

export function service(catalogue: Catalogue, name: string): Service {
  const found = findService(catalogue, name);
  if (!found) throw new Error(`there is no service ${name}: add it to components/services.ts`);
  return found;
}

/** Whether a cloud runs servers, and so has all services. */
export function hasCompute(cloud: Pick<Cloud, "hosts">): boolean {
  return hostsWith(cloud, "compute").length > 0;
}

/** A whole cloud, or what decides the packages in a lab's images. */
export type Choice = Cloud | Pick<Cloud, "catalogue" | "hosts" | "services">;

/** The services that a cloud has. */
export function servicesIn(cloud: Choice): readonly Service[] {
  const { catalogue, services: named } = cloud;
  const compute = hasCompute(cloud);
  const left: string[] = optionalServices(catalogue).filter((name) => !named.includes(name));
  return catalogue.services.filter(
    ({ name, needsCompute, rare, when }) =>
      (compute || !needsCompute) &&
      !left.includes(name) &&
      ("stack" in cloud ? (when?.(cloud) ?? true) : !rare),
  );
}

/** The services that run on a host. */
export function servicesOf(cloud: Choice, host: Carrier): readonly Service[] {
  return servicesIn(cloud).filter((each) => runsOn(host, each));
}
