import { presentHosts } from "../config";
import { remember } from "../config/once";
import type { Context } from "../core/deploy";
import type { MoveStage, Stage, StepContent } from "../core/document";
import { jobUnit } from "../core/jobs";
import { hostsRunning } from "../core/runs-on";
import type { Service, StepName } from "../core/service";
import type { Step } from "../core/step";
import type { Host } from "../hosts/host";
import { service, type ServiceName, servicesIn } from "../services";
import { ENVIRONMENTS, hasEnvironment, programPath } from "./environment";
import { type Direction, directionOf, type History } from "./history";
import { haltsOf, switchOrder } from "./upgrade";

/** What `Moves` needs of a deployment. */
export interface Declarer {
  /** A stage's steps, by host. */
  on(name: StepName): ReadonlyMap<string, Step>;
  declare(
    entry: Service,
    stage: Stage,
    host: Host,
    content: StepContent,
    after: readonly Step[],
  ): Step;
}

/**
 * The steps of an upgrade, of its way back and of its end, and the order that they put the usual steps in (docs/decisions/0056).
 * They stay in the plan afterwards. A table in the database says which have done their work.
 */
export class Moves {
  private readonly direction: Direction | undefined;
  private readonly order: readonly Service[];
  private readonly controllers: readonly Host[];
  private readonly made = new Map<string, readonly Step[]>();

  constructor(
    private readonly context: Context,
    private readonly history: History,
    private readonly deployment: Declarer,
  ) {
    this.direction = directionOf(history);
    this.order = switchOrder(servicesIn(context.cloud), this.direction);
    this.controllers = presentHosts(
      context.hosts.filter(({ roles }) => roles.includes("controller")),
    );
  }

  all(): readonly Step[] {
    for (const each of this.order) {
      this.expand(each);
      this.revert(each);
      this.contract(each);
    }
    return [...this.made.values()].flat();
  }

  /** What a usual step waits for, on all hosts. */
  before(entry: Service, stage: Stage): readonly Step[] {
    if (!this.history.isMoving || !entry.upgrade) return [];
    const halts = haltsOf(entry, this.direction);
    if (stage === "start") return halts ? [...this.halted(), ...this.revert(entry)] : [];
    if (stage !== "configure") return [];
    const previous = this.order
      .slice(0, this.order.indexOf(entry))
      .findLast((each) => !(halts && haltsOf(each, this.direction)));
    return previous
      ? [...this.usual(previous, "start"), ...this.revert(previous)]
      : this.order.flatMap((each) => this.expand(each));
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
  halt(entry: Service, host: Host): readonly Step[] {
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
      const prepared = (each: Service): readonly Step[] =>
        this.usual(each, each.stages.bootstrap ? "bootstrap" : "configure");
      const after = this.history.isMoving ? this.halting().flatMap(prepared) : [];
      return [
        this.deployment.declare(entry, "halt", host, { params, script: "release/halt.sh" }, after),
      ];
    });
  }

  private halting(): Service[] {
    return this.order.filter((each) => haltsOf(each, this.direction));
  }

  private halted(): Step[] {
    return this.halting().flatMap((each) =>
      hostsRunning(this.context, each).flatMap((host) => this.halt(each, host)),
    );
  }

  private check(entry: Service): readonly Step[] {
    const { check, migrate = [] } = entry.upgrade!;
    const params = {
      check: check ? programPath(this.context.cloud, check) : "",
      commands: migrate,
    };
    return this.once(entry, "check", { params }, () => this.usual(service("release"), "configure"));
  }

  private backup(): readonly Step[] {
    return remember(this.made, "backup", () => {
      const { cloud } = this.context;
      const parts = servicesIn(cloud).includes(service("ovn")) ? ["ovn/backup.sh"] : [];
      const content = {
        params: { job: cloud.backup ? jobUnit("backup") : "", release: cloud.release },
        script: ["release/once.sh", ...parts, "release/backup.sh"],
      };
      const after = [
        ...this.order.flatMap((each) => this.check(each)),
        ...this.usual(service("backup"), "start"),
        ...this.usual(service("ovn"), "start"),
      ];
      // The job chooses its controller itself.
      return this.controllers
        .slice(0, cloud.backup ? undefined : 1)
        .map((host) => this.deployment.declare(service("release"), "backup", host, content, after));
    });
  }

  private expand(entry: Service): readonly Step[] {
    if (this.direction !== "forward") return [];
    const commands = (entry.upgrade!.expand ?? []).map((each) =>
      programPath(this.context.cloud, each),
    );
    return this.once(entry, "expand", { params: { commands } }, () => this.backup());
  }

  private revert(entry: Service): readonly Step[] {
    if (this.direction !== "back") return [];
    const { halts, revert } = entry.upgrade!;
    const script = revert?.[this.history.upgradedTo!] ?? [];
    return this.once(entry, "revert", { script }, () =>
      halts ? this.halted() : this.usual(entry, "start"),
    );
  }

  private contract(entry: Service): readonly Step[] {
    const { contract = [], migrate = [] } = entry.upgrade!;
    const commands = [...migrate, ...contract];
    return this.direction === "final" && commands.length > 0
      ? this.once(entry, "contract", { params: { commands } }, () => [])
      : [];
  }

  /** A step on one controller, for a service that has a schema. */
  private once(
    entry: Service,
    stage: MoveStage,
    { params, script = [] }: StepContent,
    after: () => readonly Step[],
  ): readonly Step[] {
    if (!entry.upgrade!.expand) return [];
    return remember(this.made, `${entry.name} ${stage}`, () => [
      this.deployment.declare(
        entry,
        stage,
        this.controllers[0]!,
        {
          params: { ...params, release: this.history.upgradedTo!, stage },
          script: ["release/once.sh", script, "release/stage.sh"].flat(),
        },
        // Later it may run on a new or reinstalled controller, which has to have the service first.
        [...after(), ...this.usual(this.history.isMoving ? service("mariadb") : entry, "start")],
      ),
    ]);
  }

  private usual({ name }: Service, stage: Stage): readonly Step[] {
    return [...this.deployment.on(`${name as ServiceName}.${stage}`).values()];
  }
}
