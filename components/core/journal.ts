import { repeated } from "./bundle";
import { digest } from "../util/render";
import { CLOUD, type Inputs, nameOf, type ResourceState, type State } from "./state";

/** By the step's name: the digest of its input, and the number of its run if it had to be repeated. */
export type Entries = Readonly<Record<string, string>>;

/**
 * What an update is about to send to the hosts. It is in the state before the first step begins (docs/decisions/0039).
 *
 * Pulumi keeps the inputs of a step's last success. If an operator takes back a change whose step failed or was cut off, Pulumi sees no
 * difference, and the host keeps half of that change. The journal shows that the last update wanted something else.
 */
export class Journal {
  readonly entries: Record<string, string> = {};
  private readonly applied: ReadonlyMap<string, ResourceState>;
  /** Undefined before the first update that keeps a journal. */
  private readonly last: Entries | undefined;
  private readonly bundles: ReadonlyMap<string, ResourceState>;
  private readonly cutOff: ReadonlySet<string>;
  /** All steps of the last update have run. */
  readonly lastFinished: boolean;

  constructor({ bundles = [], resources, pending }: State) {
    this.bundles = new Map(bundles.map((each) => [nameOf(each.urn), each]));
    this.applied = new Map(resources.map((each) => [nameOf(each.urn), each]));
    this.last = resources.find(({ type }) => type === CLOUD)?.outputs?.journal as
      Entries | undefined;
    this.cutOff = new Set(
      pending.filter(({ type }) => type === "updating").map(({ resource }) => nameOf(resource.urn)),
    );
    this.lastFinished = Object.entries(this.last ?? {}).every(([name, entry]) => {
      const stdin = this.applied.get(name)?.inputs?.stdin;
      return typeof stdin === "string" ? entry.startsWith(digest(stdin)) : stdin !== undefined;
    });
  }

  /** Whether the state has a resource of this name. */
  has(name: string): boolean {
    return this.applied.has(name);
  }

  /** The inputs of a bundle that the state has. */
  bundle(name: string): Inputs | undefined {
    return this.bundles.get(name)?.inputs;
  }

  /** Whether a step of the plan runs for the first time. */
  get hasNewSteps(): boolean {
    return Object.keys(this.entries).some((name) => !this.has(name));
  }

  /**
   * Enters a step.
   * @param input What it sends; of secrets, their names and versions.
   * @returns one more input of the step, which differs from the state's if the step has to be repeated.
   */
  enter(name: string, command: string, input: string): { update?: string } {
    const { run } = this.run(name, input);
    return run === 1 ? {} : { update: repeated(command, run) };
  }

  /** The same as the number of its run, and whether that is still to come. */
  run(name: string, input: string): { run: number; isDue: boolean } {
    const wanted = digest(input);
    const { stdin, update = "" } = this.applied.get(name)?.inputs ?? {};
    const [planned, plannedRun = "1"] = this.last?.[name]?.split(" ") ?? [];
    const [, appliedRun = "1"] = / # run (\d+)/.exec(update as string) ?? [];
    const wantedOther = this.last ? planned !== wanted : this.cutOff.has(name);
    // Encrypted input can't be compared. The steps that use its secrets change with it, so they show whether it arrived.
    const mayLookDone =
      typeof stdin === "object" ? !this.lastFinished || planned === undefined : stdin === input;
    const run =
      Math.max(Number(plannedRun), Number(appliedRun)) + Number(wantedOther && mayLookDone);
    this.entries[name] = run === 1 ? wanted : `${wanted} ${run}`;
    return { run, isDue: stdin !== input || run !== Number(appliedRun) };
  }
}
