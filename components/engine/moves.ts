import { presentHosts } from "../config";
import { type Purposes, service, servicesIn } from "../core/catalogue";
import type { Context } from "../core/context";
import { remember } from "../util/once";
import { type MoveStage, type Stage, type StepContent } from "../core/document";
import { jobUnit } from "../core/jobs";
import { hostsRunning } from "../core/runs-on";
import type { Order, PlannedStep } from "./order";
import type { Service } from "../core/service";
import type { Host } from "../core/host";
import { ENVIRONMENTS, hasEnvironment, programPath } from "../release/environment";
import { type Direction, directionOf, type History } from "../release/history";
import { migrationVariables } from "../release/patches";
import { haltsOf, switchOrder } from "../release/upgrade";

const migration = (commands: readonly string[]): StepContent => ({
  // Of 0.5.0.
  absent: ["/usr/local/lib/openstack-ha/resumable/sitecustomize.py"],
  params: { commands, variables: migrationVariables() },
});

/**
 * The steps of an upgrade, of its way back and of its end, and the order that they put the usual steps in (docs/decisions/0056).
 * They stay in the plan afterwards. A table in the database says which have done their work.
 */
export class Moves {
  private readonly direction: Direction | undefined;
  private readonly order: readonly Service[];
  private readonly controllers: readonly Host[];
  private readonly made = new Map<string, readonly PlannedStep[]>();

  constructor(
    private readonly context: Context,
    private readonly history: History,
    private readonly steps: Pick<Order, "add" | "here" | "onAll">,
  ) {
    this.direction = directionOf(history);
    this.order = switchOrder(servicesIn(context.cloud), this.direction);
    this.controllers = presentHosts(
      context.hosts.filter(({ roles }) => roles.includes("controller")),
    );
  }

  /** Plans those that no usual step waits for. */
  addAll(): void {
    for (const each of this.order) {
      this.expand(each);
      this.revert(each);
      this.contract(each);
    }
  }

  /** What a usual step waits for. */
  before(entry: Service, stage: Stage, host: Host): readonly PlannedStep[] {
    if (!this.history.isMoving || !entry.upgrade) return [];
    const halts = haltsOf(entry, this.direction);
    // A compute host needs the controllers' Nova, which waits for all that halt.
    if (stage === "start")
      return halts && entry.mode !== "per host" ? [...this.halted(), ...this.revert(entry)] : [];
    if (stage !== "configure") return [];
    const previous = this.order
      .slice(0, this.order.indexOf(entry))
      .findLast((each) => !(halts && haltsOf(each, this.direction)));
    if (!previous) return this.order.flatMap((each) => this.expand(each));
    // A compute host switches all of its services when its batch comes.
    if (previous.mode === "per host") return this.steps.here(`${previous.name}.start`, host);
    return [...this.usual(previous, "start"), ...this.revert(previous)];
  }

  /** Whether one host starts the service before all others. */
  hasTrial({ mode, upgrade }: Service): boolean {
    return (
      this.history.isMoving &&
      this.direction === "forward" &&
      upgrade !== undefined &&
      mode === "per host"
    );
  }

  /** The service's start step has to run whenever this one has. */
  halt(entry: Service, host: Host): readonly PlannedStep[] {
    const halts = haltsOf(entry, this.direction);
    // A drain stops what each host runs for itself, and leaves a controller's services alone.
    const isOff =
      host.state === "absent" || (host.state === "drained" && entry.mode === "per host");
    if (!halts || isOff) return [];
    return remember(this.made, `${entry.name} halt ${host.name}`, () => {
      const { cloud } = this.context;
      const params = {
        environments: ENVIRONMENTS,
        release: hasEnvironment(cloud) ? cloud.release : "",
        units: halts.units,
      };
      // The outage begins when the controllers have their files. A compute host writes its own just before it starts.
      const prepared = (each: Service): readonly PlannedStep[] =>
        each.mode === "per host"
          ? []
          : this.usual(each, each.stages.bootstrap ? "bootstrap" : "configure");
      const after = this.history.isMoving ? this.halting().flatMap(prepared) : [];
      return [this.steps.add(entry, "halt", host, { params, script: "release/halt.sh" }, after)];
    });
  }

  private halting(): Service[] {
    return this.order.filter((each) => haltsOf(each, this.direction));
  }

  private halted(): PlannedStep[] {
    return this.halting().flatMap((each) =>
      hostsRunning(this.context, each).flatMap((host) => this.halt(each, host)),
    );
  }

  private check(entry: Service): readonly PlannedStep[] {
    const { check, migrate = [], obsoleteChecks = [] } = entry.upgrade!;
    const params = {
      check: check ? programPath(this.context.cloud, check) : "",
      commands: migrate,
      obsolete: obsoleteChecks,
    };
    return this.once(entry, "check", { params }, () =>
      this.usual(this.serving("environment"), "configure"),
    );
  }

  private backup(): readonly PlannedStep[] {
    return remember(this.made, "backup", () => {
      const { cloud } = this.context;
      const { savedBeforeUpgrade } = cloud.catalogue.purposes;
      const saved = servicesIn(cloud).filter(({ name }) => savedBeforeUpgrade.includes(name));
      const parts = saved.flatMap(({ operations }) => operations?.backup?.script ?? []);
      const content = {
        params: { job: cloud.backup ? jobUnit("backup") : "", release: cloud.release },
        script: ["release/once.sh", ...parts, "release/backup.sh"],
      };
      const after = [
        ...this.order.flatMap((each) => this.check(each)),
        ...this.usual(this.serving("backup"), "start"),
        ...saved.flatMap((each) => this.usual(each, "start")),
      ];
      // The job chooses its controller itself.
      return this.controllers
        .slice(0, cloud.backup ? undefined : 1)
        .map((host) => this.steps.add(this.serving("environment"), "backup", host, content, after));
    });
  }

  private expand(entry: Service): readonly PlannedStep[] {
    if (this.direction !== "forward") return [];
    const commands = (entry.upgrade!.expand ?? []).map((each) =>
      programPath(this.context.cloud, each),
    );
    return this.once(entry, "expand", migration(commands), () => this.backup());
  }

  private revert(entry: Service): readonly PlannedStep[] {
    if (this.direction !== "back") return [];
    const { halts, revert } = entry.upgrade!;
    const script = revert?.[this.history.upgradedTo!] ?? [];
    return this.once(entry, "revert", { script }, () =>
      halts ? this.halted() : this.usual(entry, "start"),
    );
  }

  private contract(entry: Service): readonly PlannedStep[] {
    const { contract = [], migrate = [] } = entry.upgrade!;
    const commands = [...migrate, ...contract];
    return this.direction === "final" && commands.length > 0
      ? this.once(entry, "contract", migration(commands), () => [])
      : [];
  }

  /** A step on one controller, for a service that has a schema. */
  private once(
    entry: Service,
    stage: MoveStage,
    { params, script = [], ...content }: StepContent,
    after: () => readonly PlannedStep[],
  ): readonly PlannedStep[] {
    if (!entry.upgrade!.expand) return [];
    return remember(this.made, `${entry.name} ${stage}`, () => [
      this.steps.add(
        entry,
        stage,
        this.controllers[0]!,
        {
          ...content,
          params: { ...params, release: this.history.upgradedTo!, stage },
          script: ["release/once.sh", script, "release/stage.sh"].flat(),
        },
        // Later it may run on a new or reinstalled controller, which has to have the service first.
        [
          ...after(),
          ...this.usual(this.history.isMoving ? this.serving("database") : entry, "start"),
        ],
      ),
    ]);
  }

  private serving(purpose: keyof Pick<Purposes, "backup" | "database" | "environment">): Service {
    const { catalogue } = this.context.cloud;
    return service(catalogue, catalogue.purposes[purpose]);
  }

  private usual({ name }: Service, stage: Stage): readonly PlannedStep[] {
    return this.steps.onAll(`${name}.${stage}`);
  }
}
