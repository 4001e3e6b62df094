import { type Catalogue, siteBlocks } from "../config/catalogue";
import { chooseAmong } from "../config/errors";
import { findSecret, OTHER } from "../config/secret-names";
import { BUNDLES } from "../core/bundle";
import { proxyPort } from "../core/ports";
import type { Service } from "../core/service";

/** What an extension takes that is taken already. Also by a service that the stack has not switched on: it may be tomorrow. */

type Added = Pick<Catalogue, "options" | "rules" | "services">;

/** Of other components, and of accounts and databases that every cloud has. */
const RESERVED = new RegExp(
  `^(?:${BUNDLES}|content|host|lab|libvirt|providers|registration)(?:-|$)|^(?:admin|demo|guest|mysql|openstack|root|sys)$`,
);

const RENAME = "Fix: give yours another name";

/** Each with its fix. */
export function conflictsOf(catalogue: Catalogue, added: Added): string[] {
  const all = [...catalogue.services, ...added.services];
  return [
    ...added.services.flatMap((entry, i) => {
      const earlier = all.slice(0, catalogue.services.length + i);
      return [...ofService(entry, earlier), ...ofNeeds(entry, earlier, all)].map(
        (what) => `${entry.name}: ${what}`,
      );
    }),
    ...ofOptions(catalogue, added),
    ...twice([...catalogue.rules, ...added.rules].map(({ name }) => name)).map(
      (name) => `there is a rule ${name} already. ${RENAME}`,
    ),
  ];
}

const twice = (names: readonly string[]): string[] =>
  names.filter((name, i) => names.indexOf(name) < i);

const nameOf = ({ module, name }: Service): string => (module ? `${name} of ${module}` : name);

function ofService(entry: Service, earlier: readonly Service[]): string[] {
  const twin = earlier.find(({ name }) => name === entry.name);
  if (twin ?? RESERVED.test(entry.name))
    return [`${twin?.module ?? "the cloud"} has this name already. ${RENAME}`];
  if (entry.upgrade)
    return ["an extension runs the code of Debian's packages. Fix: remove inRelease"];
  // Whatever their roles: a host can have all.
  return earlier.flatMap((other) => [
    ...portsOf(entry)
      .filter((own) => portsOf(other).some((each) => overlap(own, each)))
      .map(({ first }) => `${nameOf(other)} has the port ${first} already. Fix: choose another`),
    ...unitsOf(entry)
      .filter((unit) => unitsOf(other).includes(unit))
      .map((unit) => `${nameOf(other)} has the unit ${unit} already. Fix: leave it out`),
    ...alertsOf(entry)
      .filter((name) => alertsOf(other).includes(name))
      .map((name) => `${nameOf(other)} has an alert ${name} already. ${RENAME}`),
  ]);
}

/** A service waits only for earlier ones, so none can wait for itself. */
function ofNeeds(
  { needs = [] }: Service,
  earlier: readonly Service[],
  all: readonly Service[],
): string[] {
  const allowed = earlier.filter(({ layer }) => layer !== "operations").map(({ name }) => name);
  return needs
    .filter((name) => !allowed.includes(name))
    .map((name) => {
      const needed = all.find((each) => each.name === name);
      if (!needed)
        return `it needs ${name}, and no service before it has this name. Fix: ${chooseAmong(name, allowed)}`;
      return `it needs ${name}, which doesn't come before it. Fix: ${needed.layer === "site" ? `list ${name} first, or ` : ""}leave it out`;
    });
}

function ofOptions(catalogue: Catalogue, { options }: Added): string[] {
  const blocks = Object.values(options).flatMap((each) => Object.keys(each.blocks ?? {}));
  const secrets = Object.values(options).flatMap((each) => Object.keys(each.secrets ?? {}));
  const isTaken = (name: string): boolean =>
    name.startsWith(OTHER) ||
    findSecret(catalogue, name, { has: (host) => host !== "" }) !== undefined;
  return [
    ...blocks
      .filter((name) => name in siteBlocks(catalogue))
      .map((name) => `another extension has the options site.${name} already. ${RENAME}`),
    ...[...secrets.filter(isTaken), ...twice(secrets)].map(
      (name) => `there is a secret ${name} already. ${RENAME}`,
    ),
  ];
}

interface Range {
  readonly protocol: string;
  readonly first: number;
  readonly last: number;
}

function portsOf({ frontends = [], operations, ports }: Service): Range[] {
  const tcp = (port?: number): Range[] =>
    port ? [{ protocol: "tcp", first: port, last: port }] : [];
  const metrics = operations?.metricsPort;
  return [
    ...ports.flatMap(({ clearPort, last, port, protection, protocol }) => [
      { protocol, first: port, last: last ?? port },
      ...tcp(clearPort),
      ...tcp(protection.by === "proxy" ? proxyPort(port) : undefined),
    ]),
    ...frontends.flatMap(({ port, tlsPort }) => [...tcp(port), ...tcp(tlsPort)]),
    ...tcp(metrics),
    ...tcp(metrics && proxyPort(metrics)),
  ];
}

const overlap = (a: Range, b: Range): boolean =>
  a.protocol === b.protocol && a.first <= b.last && b.first <= a.last;

function unitsOf({ disabled = [], masked = [], ownUnits = [], units = [] }: Service): string[] {
  return [...units, ...ownUnits, ...disabled, ...masked];
}

const alertsOf = ({ operations }: Service): string[] =>
  (operations?.alerts ?? []).map(({ name }) => name);
