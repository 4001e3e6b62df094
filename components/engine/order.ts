import { presentHosts } from "../config";
import { isWitness } from "../config/rooms";
import { type Purposes, service, servicesIn } from "../core/catalogue";
import type { Context } from "../core/context";
import { hostsRunning } from "../core/runs-on";
import { remember } from "../util/once";
import type { Host } from "../core/host";
import type { History } from "../release/history";
import { Moves } from "./moves";
import { offersTls } from "../core/tls-stages";
import type { BundleKind } from "../core/bundle";
import { contentOf, hasStage, planOf, stagesOf } from "./contents";
import {
  type DocumentArgs,
  documentFor,
  sortedJson,
  type Stage,
  type StepContent,
  type StepDocument,
} from "../core/document";
import { stopContent, stoppingOn } from "../core/removal";
import { digest } from "../util/render";
import { isApi, type Service, type StepName } from "../core/service";

/** A stage of a service on a host. */
export interface PlannedStep {
  /** `SERVICE-STAGE-HOST` */
  readonly name: string;
  readonly entry: Service;
  readonly stage: Stage;
  readonly host: Host;
  /** What its host is sent. */
  readonly document: StepDocument;
  readonly after: readonly Awaited[];
  /** Undefined if it is a resource of its own. */
  readonly bundle: BundleKind | undefined;
}

/** What a step waits for, besides its host's runner and secrets. */
export type Awaited =
  | PlannedStep
  /** This service's account and endpoints in Keystone. */
  | { readonly registered: string }
  /** The release's environment on this host. */
  | { readonly copied: Host }
  /** This service's image in Glance. */
  | { readonly imageOf: Service };

/**
 * The steps of all services, and what each waits for. A step is planned when something first asks for it, after all that it waits for.
 * So the order follows from the services' definitions alone. Pure.
 */
export class Order {
  readonly steps: PlannedStep[] = [];
  private readonly stages = new Map<StepName, ReadonlyMap<string, PlannedStep>>();
  private readonly unfinished = new Set<StepName>();
  private readonly moves: Moves;
  private readonly purposes: Purposes;

  constructor(
    private readonly context: Context,
    releases: History,
  ) {
    const { catalogue } = context.cloud;
    const { checks, proxy } = (this.purposes = catalogue.purposes);
    this.moves = new Moves(context, releases, this);
    for (const entry of servicesIn(context.cloud))
      for (const stage of stagesOf(entry)) this.on(stepName(entry, stage));
    // A service that was removed stops once no proxy sends requests to it, and its host no longer checks it.
    for (const entry of catalogue.services)
      for (const host of stoppingOn(context, entry))
        this.add(entry, "stop", host, stopContent(entry, context.cloud, host), [
          ...this.onAll(`${proxy}.start`),
          ...this.here(`${checks}.start`, host),
          ...(entry.removal?.afterAll ?? []).flatMap((name) => this.onAll(name)),
          ...(entry.removal ? this.needs(entry, host) : []),
        ]);
    this.moves.addAll();
  }

  /** One step. It also waits until its host is configured. */
  add(
    entry: Service,
    stage: Stage,
    host: Host,
    content: StepContent & Pick<DocumentArgs, "configuration">,
    after: readonly Awaited[],
  ): PlannedStep {
    const { cloud, secrets: secretsFrom } = this.context;
    const { timeFactor } = cloud;
    const { host: first } = this.purposes;
    const args = { ...content, host, secretsFrom, service: entry.name, stage, timeFactor };
    const step = {
      name: `${entry.name}-${stage}-${host.name}`,
      ...{ entry, stage, host },
      document: documentFor(args),
      after: [...(entry.name === first ? [] : this.here(`${first}.configure`, host)), ...after],
      bundle: bundleOf(entry, stage, host),
    };
    this.steps.push(step);
    return step;
  }

  /** A stage's step on a host, if it has one. */
  here(name: StepName, host: Pick<Host, "name">): PlannedStep[] {
    const step = this.on(name).get(host.name);
    return step ? [step] : [];
  }

  onAll(name: StepName): PlannedStep[] {
    return [...this.on(name).values()];
  }

  /** The last step of each service on each host. */
  ends(): PlannedStep[] {
    return servicesIn(this.context.cloud).flatMap((entry) => {
      const steps = stagesOf(entry).flatMap((stage) => this.onAll(stepName(entry, stage)));
      return [...new Map(steps.map((step) => [step.host, step])).values()];
    });
  }

  private on(name: StepName): ReadonlyMap<string, PlannedStep> {
    return remember(this.stages, name, () => {
      if (this.unfinished.has(name)) {
        const chain = [...this.unfinished, name].join(", ");
        throw new Error(`these steps wait for each other: ${chain}`);
      }
      this.unfinished.add(name);
      const [of, stage] = name.split(".") as [string, Stage];
      const made = this.plan(service(this.context.cloud.catalogue, of), stage);
      this.unfinished.delete(name);
      return made;
    });
  }

  private plan(entry: Service, stage: Stage): ReadonlyMap<string, PlannedStep> {
    if (!servicesIn(this.context.cloud).includes(entry)) return new Map();
    const plan = planOf(entry, stage);
    // An absent host counts as a member, and gets no steps.
    const has = (host: Host, each: Stage): boolean =>
      hasStage(this.context.cloud, entry, each, host);
    const hosts = presentHosts(hostsRunning(this.context, entry)).filter((host) =>
      has(host, stage),
    );
    const stages = stagesOf(entry);
    const before = (host: Host): StepName[] =>
      stages
        .slice(0, stages.indexOf(stage))
        .filter((each) => has(host, each))
        .slice(-1)
        .map((each) => stepName(entry, each));
    const here = [...(plan.after ?? [])];
    if (stage === "configure" && entry.upgrade) here.push(`${this.purposes.environment}.configure`);
    const steps = new Map<string, PlannedStep>();
    const add = (host: Host, others: readonly PlannedStep[]): void => {
      const halt = stage === "start" ? this.moves.halt(entry, host) : [];
      const reads = [
        ...(stage === "start" && entry.stages.configure ? [stepName(entry, "configure")] : []),
        ...(plan.reads ?? []),
      ].flatMap((name) => this.here(name, host));
      const read = [...reads, ...halt].map(({ document }) => sortedJson(document)).join("");
      const content = {
        ...contentOf(this.context, entry, stage, host),
        ...(read && { configuration: digest(read) }),
      };
      const after = [
        ...[...before(host), ...here].flatMap((name) => this.here(name, host)),
        ...(plan.afterAll ?? []).flatMap((name) => this.onAll(name)),
        ...(stage === "start" ? this.needs(entry, host) : []),
        ...(plan.afterCloud ? this.started(host) : []),
        ...(plan.afterCopy ? [{ copied: host }] : []),
        ...(plan.afterImage && entry.image ? [{ imageOf: entry }] : []),
        ...this.moves.before(entry, stage, host),
        ...halt,
        ...others,
      ];
      steps.set(host.name, this.add(entry, stage, host, content, after));
    };
    // Bundles have a trial of their own, the first of their batches.
    const trial =
      stage === "start" && this.moves.hasTrial(entry)
        ? hosts.find((host) => !bundleOf(entry, stage, host))
        : undefined;
    // The witness has no Pacemaker, which lends the others the lock for their restarts.
    const waits = (host: Host): boolean =>
      isWitness(host) && entry.mode !== "per host" && (stage === "bootstrap" || stage === "start");
    const last = (host: Host): boolean =>
      trial ? host !== trial : waits(host) || (plan.last?.(host) ?? false);
    for (const host of hosts) if (!last(host)) add(host, []);
    const others = [...steps.values()];
    for (const host of hosts) if (last(host)) add(host, others);
    return steps;
  }

  private started(host: Host): PlannedStep[] {
    return servicesIn(this.context.cloud)
      .filter(({ layer, stages }) => layer !== "operations" && stages.start)
      .flatMap((entry) => this.here(stepName(entry, "start"), host))
      .filter(({ bundle }) => bundle !== "site");
  }

  /** What has to work before a service starts on a host. */
  private needs(entry: Service, host: Host): Awaited[] {
    const own = isApi(entry) && entry.name !== this.purposes.identity ? [entry.name] : [];
    const { cloud } = this.context;
    // A daemon moves to loopback when no proxy looks for it at its former address.
    const proxied =
      offersTls(cloud) && entry.frontends?.some(({ mode }) => mode === "http")
        ? [this.purposes.proxy]
        : [];
    // Services use each other's accounts too.
    const accounts =
      cloud.security.rotation && own.length > 0
        ? servicesIn(cloud)
            .filter(isApi)
            .map(({ name }) => name)
        : [];
    return [...(entry.needs ?? []), ...own, ...proxied, ...accounts].flatMap<Awaited>((name) => {
      const needed = service(cloud.catalogue, name);
      if (isApi(entry) && isApi(needed)) return { registered: name };
      const works = stepName(needed, needed.stages.start ? "start" : stagesOf(needed).at(-1)!);
      return needed.mode === "per host" ? this.here(works, host) : this.onAll(works);
    });
  }
}

/**
 * A cloud has few controllers, and may have hundreds of other hosts. What those run for themselves is in two bundles: the steps that need
 * no other host, and the rest (docs/decisions/0057). A third has those of the site.
 */
function bundleOf(entry: Service, stage: Stage, { roles }: Host): BundleKind | undefined {
  const stages = stagesOf(entry);
  if (roles.includes("controller") || entry.mode !== "per host" || entry.unbundled)
    return undefined;
  // Other hosts wait for the steps of a move, in the middle of this host's own.
  if (!stages.includes(stage)) return undefined;
  // It waits for the bundles of all hosts.
  if (planOf(entry, stage).afterAll?.includes(stepName(entry, "start"))) return undefined;
  if (entry.layer === "site") return "site";
  const waits = stages
    .slice(1, stages.indexOf(stage) + 1)
    .map((each) => planOf(entry, each))
    .some(({ afterAll, afterCloud }) => entry.needs ?? entry.upgrade ?? afterAll ?? afterCloud);
  return waits ? "apply" : "prepare";
}

function stepName({ name }: Service, stage: Stage): StepName {
  return `${name}.${stage}`;
}
