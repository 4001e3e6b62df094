import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { Cloud, HostConfig } from "../config";
import { BUNDLE_KINDS, type BundleKind, BUNDLES } from "../core/bundle";
import type { Journal } from "../core/journal";
import type { Batching, PlannedBundle } from "../engine/deploy";
import type { PlannedStep } from "../engine/order";
import type { Step } from "../engine/step";
import { plural, some } from "../util/text";
import { batchSize, inBatches, nextBatch } from "./batch-plan";
import { type Health, healthWithin, problems } from "../guards/health";
import { STOPS } from "../guards/messages";

interface Checks {
  /** That a batch has to become healthy. Undefined: only the steps' own checks count. */
  readonly seconds: number | undefined;
  readonly say: (line: string) => void;
}

interface Waiting extends PlannedBundle {
  readonly resource: Step;
  /** Lets Pulumi begin with it, once these have succeeded too. */
  readonly open: (more: readonly pulumi.Resource[]) => void;
}

/**
 * Holds back the changed bundles of running hosts, and lets them go batch by batch (docs/decisions/0058). It adds no dependencies to the
 * plan, which would differ from one update to the next.
 */
export class Batches implements Batching {
  private readonly planned: PlannedBundle[] = [];
  private readonly waiting: Waiting[] = [];
  /** After an unhealthy batch. */
  private stop: pulumi.Resource | undefined;

  constructor(
    private readonly cloud: Cloud,
    private readonly journal: Journal,
  ) {}

  /** Declares a bundle. In an update it may wait for `run`. */
  add(planned: PlannedBundle, declare: (after: pulumi.Input<pulumi.Resource[]>) => Step): Step {
    const { after, due, host } = planned;
    this.planned.push(planned);
    // A new host has nothing to interrupt. A drained one has neither, and waits for all others.
    const runs = this.journal.has(`base-runner-${host.name}`) && host.state === "active";
    if (due.length === 0 || !runs) return declare([...after]);
    let open!: Waiting["open"];
    const opened = new Promise<readonly pulumi.Resource[]>((resolve) => (open = resolve));
    if (pulumi.runtime.isDryRun()) open([]);
    const resource = declare(opened.then((more) => [...after, ...more]));
    this.waiting.push({ ...planned, resource, open });
    return resource;
  }

  /** For the preview. Undefined if there is at most one host to change. */
  get line(): string | undefined {
    const hosts = byId(new Set(this.waiting.map(({ host }) => host)));
    const size = batchSize(this.cloud);
    const batches = inBatches(hosts, size);
    const rest = size === 1 ? "one at a time" : `up to ${size} at once`;
    return batches.length > 1
      ? `${hosts.length} hosts change in ${batches.length} batches: ${batches[0]![0]!.name} first, then ${rest}`
      : undefined;
  }

  async run(checks: Checks): Promise<void> {
    await Promise.all(BUNDLE_KINDS.map((kind) => this.wave(kind, checks)));
  }

  private async wave(kind: BundleKind, checks: Checks): Promise<void> {
    const left = new Map(
      this.waiting.filter((each) => each.kind === kind).map((each) => [each.host, each]),
    );
    const open = (members: Iterable<Waiting>): void => {
      for (const each of members) each.open(this.stop ? [this.stop] : []);
    };
    for (let isTrial = true; !this.stop;) {
      const hosts = nextBatch(byId(left.keys()), isTrial ? 1 : batchSize(this.cloud));
      const batch = hosts.map((host) => left.get(host)!);
      const ready = await those(batch, ({ after }) => allSucceed(after));
      // The check at the end of the update follows the last batch.
      if (hosts.length === left.size) break;
      for (const host of hosts) left.delete(host);
      const before = await this.health(ready, checks);
      // Pulumi reports a host that was down already, and the others go on.
      const tried = ready.filter(
        ({ host }) => !before.some((each) => each.host === host.name && each.isDown),
      );
      open(batch);
      const wrong = await this.wrongAfter(tried, before, checks);
      if (wrong.length > 0) this.stop ??= stopResource(batch[0]!.parent, wrong, left.size);
      else if (tried.length > 0) {
        isTrial = false;
        const names = some(tried.map(({ host }) => host.name));
        checks.say(`  ${BUNDLES}-${kind}: ${names} healthy, ${plural(left.size, "host")} to go`);
      }
    }
    open(left.values());
  }

  private async wrongAfter(
    batch: readonly Waiting[],
    before: readonly Health[],
    checks: Checks,
  ): Promise<string[]> {
    const failed = await those(batch, async ({ resource }) => !(await allSucceed([resource])));
    if (failed.length > 0) return failed.map(({ host }) => `a failed step on ${host.name}`);
    // What was wrong before, and has not been started since, says nothing about the change.
    const excused = before.filter(
      ({ host, ok, service }) =>
        !ok &&
        !batch.flatMap(({ due }) => due).some(({ name }) => name === `${service}-start-${host}`),
    );
    return problems(await this.health(batch, checks, checks.seconds, excused));
  }

  /** Of the services in these hosts' bundles. One with steps still to come may not pass the checks of the new plan yet. */
  private health(
    batch: readonly Waiting[],
    { say, seconds: limit }: Checks,
    seconds = 0,
    except: readonly Health[] = [],
  ): Promise<Health[]> {
    if (limit === undefined) return Promise.resolve([]);
    const key = (host: string, service: string): string => `${host} ${service}`;
    const keys = (steps: readonly PlannedStep[]): string[] =>
      steps.map(({ entry, host }) => key(host.name, entry.name));
    const own = this.planned.filter(({ host }) => batch.some((each) => each.host === host));
    const place = ({ kind }: PlannedBundle): number => BUNDLE_KINDS.indexOf(kind);
    const later = own.filter((each) => place(each) > place(batch[0]!));
    const wanted = new Set(keys(own.flatMap(({ steps }) => steps)));
    for (const each of keys(later.flatMap(({ due }) => due))) wanted.delete(each);
    for (const { host, service } of except) wanted.delete(key(host, service));
    return healthWithin(this.cloud, seconds, say, ({ host, service }) =>
      wanted.has(key(host, service)),
    );
  }
}

function byId(hosts: Iterable<HostConfig>): HostConfig[] {
  return [...hosts].sort((a, b) => a.id - b.id);
}

async function those<T>(items: readonly T[], test: (item: T) => Promise<boolean>): Promise<T[]> {
  const passed = await Promise.all(items.map(test));
  return items.filter((_, i) => passed[i]);
}

/** Waits for them. The SDK tells of a command that failed or was left out only by an output that stays unknown. */
async function allSucceed(resources: readonly pulumi.Resource[]): Promise<boolean> {
  const outputs = resources.flatMap((each) => (each as Partial<Step>).stdout ?? []);
  const known = outputs.map((each) => (each as unknown as { isKnown: Promise<boolean> }).isKnown);
  return (await Promise.all(known)).every(Boolean);
}

/** A command that fails, so that Pulumi leaves out what waits for it and goes on with the rest. It never gets into the state. */
function stopResource(
  parent: pulumi.Resource,
  wrong: readonly string[],
  left: number,
): pulumi.Resource {
  const stdin = `expected a healthy batch, got: ${some(wrong, 3)}. The change stopped with ${plural(left, "host")} to go. Fix: correct that or take the change back, then run ./cloud up again`;
  return new command.local.Command(
    `${BUNDLES}-stopped`,
    { create: STOPS, stdin, logging: "none" },
    { parent },
  );
}
