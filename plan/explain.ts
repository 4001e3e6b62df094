import { findService, service, servicesIn, servicesOf } from "../components/core/catalogue";
import { hostsRunning } from "../components/core/runs-on";
import type { Service } from "../components/core/service";
import { openPorts, portAt } from "../components/core/ports";
import type { Cloud, HostConfig } from "../components/config";
import { chooseAmong, didYouMean } from "../components/config/errors";
import type { StepDocument } from "../components/core/document";
import { domainsOf, lossOf } from "./domains";
import { documentOf, nameOf, type Plan, type PlanStep, type ResourceState } from "./plan";
import { plural } from "../components/util/text";
import { ownNetworks } from "../components/config/layout";

/** What is asked about. */
interface Subject {
  readonly cloud: Cloud;
  readonly plan: Plan;
}

/**
 * What is known of a name.
 * @throws Error with the closest name, if there is none such.
 */
export function explain(subject: Subject, name: string): string {
  const entry = servicesIn(subject.cloud).find((each) => each.name === name);
  if (entry) return explainService(subject, entry);
  const host = subject.cloud.hosts.find((each) => [each.name, each.fullName].includes(name));
  if (host) return explainHost(subject, host);
  const domains = domainsOf(subject.cloud);
  if (domains.includes(name)) return explainDomain(subject.cloud, name);
  const step = subject.plan.steps.find(({ urn }) => nameOf(urn) === name);
  if (step) return explainResource(subject, step);
  const short = [...servicesIn(subject.cloud), ...subject.cloud.hosts].map((each) => each.name);
  const names = [...short, ...domains, ...subject.plan.steps.map(({ urn }) => nameOf(urn))];
  const known = findService(subject.cloud.catalogue, name);
  throw new Error(
    `${name}: ${subject.cloud.stack} has no service, host, failure domain, step or resource of this name${known ? ", though other clouds do" : ""}. Fix: ${chooseAmong(name, didYouMean(name, names) ? names : short)}`,
  );
}

// ---- A service --------------------------------------------------------------------------------------------------

function explainService({ cloud, plan }: Subject, entry: Service): string {
  const steps = plan.steps.filter(
    ({ newState }) => documentOf(newState)?.step.service === entry.name,
  );
  const [first] = hostsRunning(cloud, entry);
  const onFirst = steps.filter(({ newState }) => documentOf(newState)?.step.host === first?.name);
  const names = servicesIn(cloud).map(({ name }) => name);
  const needs = runningBefore(plan, entry);
  const secrets = steps.flatMap(({ newState }) => Object.keys(documentOf(newState)?.secrets ?? {}));
  return sections(`${entry.name}: a service of ${entry.module ?? `the layer ${entry.layer}`}`, {
    why: entry.why,
    "runs on": [
      hostsRunning(cloud, entry)
        .map(({ name }) => name)
        .join(", "),
      entry.manager
        ? `${entry.mode}; started, watched and restarted by ${entry.manager}`
        : entry.mode,
    ],
    "waits for": list(names.filter((name) => needs.has(name))),
    "waited for by": list(
      names.filter((name) => runningBefore(plan, service(cloud.catalogue, name)).has(entry.name)),
    ),
    ports: ports(cloud, entry),
    "health check": entry.health,
    "when it, or its host, dies": entry.whenItDies,
    "a changed file": impactsOf(entry),
    secrets: list([...new Set(secrets)].sort()),
    [`steps on ${first?.name ?? "no host"}`]: onFirst.map(
      ({ newState, urn }) => `${nameOf(urn)}: ${summary(documentOf(newState))}`,
    ),
  });
}

/** The services that have to run before one does: its steps wait for theirs, or for what is registered with them. */
function runningBefore(plan: Plan, { name, needs = [], stages }: Service): Set<string> {
  const states = new Map(plan.steps.map(({ newState, urn }) => [urn, newState]));
  const found = new Set<string>();
  const seen = new Set<string>();
  const awaited = Object.values(stages).flatMap(({ afterAll = [] }) => afterAll);
  const named: readonly string[] = [...needs, ...awaited.map((each) => each.split(".")[0]!)];
  const visit = (state: ResourceState | undefined): void => {
    for (const urn of state?.dependencies ?? []) {
      if (seen.has(urn)) continue;
      const step = documentOf(states.get(urn))?.step;
      // A bundle's steps wait together, whether they need to or not.
      if ((state?.bundle ?? states.get(urn)?.bundle) && !named.includes(step?.service ?? ""))
        continue;
      seen.add(urn);
      if (step === undefined) visit(states.get(urn));
      else if (step.service !== name && !["install", "configure"].includes(step.stage)) {
        found.add(step.service);
      }
    }
  };
  for (const state of states.values()) {
    if (documentOf(state)?.step.service === name) visit(state);
  }
  return found;
}

/** Of HAProxy, those of all that it offers. */
function ports(cloud: Cloud, entry: Service): string[] {
  const own = [
    ...openPorts(cloud, entry.ports),
    ...entry.ports.filter(({ listens }) => listens === false),
  ].map(({ port, protocol, purpose }) => `${port}/${protocol} ${purpose}`);
  const offering = entry.name === "haproxy" ? servicesIn(cloud) : [entry];
  const frontends = offering.flatMap((each) => each.frontends ?? []);
  const offered = frontends.flatMap((each) =>
    each.vips.map(
      (vip) => `${cloud.vips[vip]}:${portAt(cloud, vip, each)}, the ${vip} VIP, as ${each.name}`,
    ),
  );
  return [...own, ...offered];
}

function impactsOf({ impacts, mode }: Service): string[] {
  return impacts.map(
    ({ apiCallsMayFail, files, how, notice, turns, what }) =>
      `${files.join(", ")}\n      ${how} ${what}, ${turns ? "one host after the other" : mode === "per host" ? "in batches" : "on all hosts at once"}; who notices: ${notice}; ${apiCallsMayFail ? "API calls can fail" : "no API call fails"}`,
  );
}

function summary(document: StepDocument | undefined): string {
  const files = Object.keys(document?.files ?? {});
  return [files.length ? plural(files.length, "file") : "", document?.script ? "a script" : ""]
    .filter(Boolean)
    .join(" and ");
}

// ---- A host, or a failure domain --------------------------------------------------------------------------------

function explainHost({ cloud, plan }: Subject, host: HostConfig): string {
  const steps = plan.steps.filter(({ newState }) => documentOf(newState)?.step.host === host.name);
  const shares = cloud.hosts.filter(
    (each) => each.name !== host.name && each.failureDomain === host.failureDomain,
  );
  const services = servicesOf(cloud, host);
  return sections(`${host.name}: a host with the roles ${host.roles.join(", ")}`, {
    addresses: ownNetworks(cloud).map((network) => `${network} ${host.addresses[network]}`),
    BMC: host.bmc ? `${host.bmc.address}:${host.bmc.port}` : [],
    "fails together with": `${host.failureDomain}: ${list(shares.map(({ name }) => name))}`,
    ...lossSections(cloud, host.failureDomain),
    services: services.map(({ name, why }) => `${name}: ${why}`),
    "when it dies": services
      .filter(({ name }) => name !== "base")
      .map(({ name, whenItDies }) => `${name}: ${whenItDies}`),
    steps: `${steps.length}: ${list(steps.map(({ urn }) => nameOf(urn)))}`,
  });
}

function explainDomain(cloud: Cloud, domain: string): string {
  const hosts = cloud.hosts.filter(({ failureDomain }) => failureDomain === domain);
  return sections(`${domain}: a failure domain`, {
    hosts: hosts.map(({ name, roles }) => `${name}: ${roles.join(", ")}`),
    ...lossSections(cloud, domain),
  });
}

function lossSections(cloud: Cloud, domain: string): Sections {
  const { loses, pauses, stops } = lossOf(cloud, domain);
  return {
    [`the loss of ${domain} stops`]: stops,
    "it pauses for seconds": pauses,
    "lost with its disks": loses.length > 0 ? loses : "nothing",
  };
}

// ---- A step, or any other resource ------------------------------------------------------------------------------

function explainResource({ cloud, plan }: Subject, { newState, urn }: PlanStep): string {
  const document = documentOf(newState);
  const entry = findService(cloud.catalogue, document?.step.service);
  const dependencies = (newState?.dependencies ?? []).map(nameOf).sort();
  const users = plan.steps
    .filter(({ newState: each }) => [...(each?.dependencies ?? []), providerOf(each)].includes(urn))
    .map((each) => nameOf(each.urn))
    .sort();
  const later = after(plan, urn);
  return sections(
    `${nameOf(urn)}: ${document ? "a step" : `a resource of type ${newState?.type ?? "?"}`}`,
    {
      ...(document ? stepSections(document, entry) : { "part of": nameOf(newState?.parent ?? "") }),
      "waits for": list(dependencies),
      "waited for by": `${list(users)}${later > users.length ? `; ${later} in all, with those that wait for these` : ""}`,
      "runs in": newState?.bundle ? nameOf(newState.bundle) : [],
      "deleted with": newState?.deletedWith ? nameOf(newState.deletedWith) : [],
    },
  );
}

function stepSections(document: StepDocument, entry: Service | undefined): Sections {
  const { host, service, stage, timeout } = document.step;
  const impacts = (entry?.impacts ?? []).filter((each) => (each.stage ?? "start") === stage);
  return {
    does: `${stage} of ${service} on ${host}, within ${timeout ?? "?"} s`,
    why: entry?.why ?? [],
    "managed by": entry?.manager ?? [],
    files: Object.entries(document.files ?? {}).map(
      ([file, { content }]) => `${file}: ${content.split("\n").length - 1} lines`,
    ),
    parameters: Object.entries(document.params ?? {}).map(
      ([name, value]) => `${name}: ${short(value)}`,
    ),
    "secrets, by version": list(
      Object.entries(document.secrets ?? {}).map(([name, version]) => `${name} ${version}`),
    ),
    "health check": stage === "start" && entry ? entry.health : [],
    "a changed file": entry ? impactsOf({ ...entry, impacts }) : [],
  };
}

const MOST_SHOWN = 80;

function short(value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const line = text.split("\n")[0] ?? "";
  return line.length < text.length || line.length > MOST_SHOWN
    ? `${line.slice(0, MOST_SHOWN)}…`
    : line;
}

/** A reference to a provider is its URN and its id. */
function providerOf(state: ResourceState | undefined): string | undefined {
  return state?.provider?.split("::").slice(0, -1).join("::");
}

/** How many resources can only begin when this one has ended. In a plan, what a resource waits for comes first. */
function after(plan: Plan, urn: string): number {
  const found = new Set([urn]);
  for (const step of plan.steps)
    if (step.newState?.dependencies?.some((each) => found.has(each))) found.add(step.urn);
  return found.size - 1;
}

// ---- Words ------------------------------------------------------------------------------------------------------

/** Titles, with a line or more each. */
type Sections = Readonly<Record<string, string | readonly string[]>>;

function sections(head: string, all: Sections): string {
  const parts = Object.entries(all)
    .map(([title, lines]) => [`  ${title}`, ...[lines].flat().map((line) => `    ${line}`)])
    .filter((lines) => lines.length > 1);
  return `${[head, ...parts.map((lines) => lines.join("\n"))].join("\n\n")}\n`;
}

function list(names: readonly string[]): string {
  return names.length ? names.join(", ") : "nothing";
}
