import * as command from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";
import { bundleText, only } from "../core/bundle";
import { type Answers, asRoot, RUNNER, sortedJson } from "../core/document";
import { type Host, withMachine } from "../core/host";
import { supervised } from "../hosts/supervisor";
import type { Journal } from "../core/journal";
import type { PlannedStep } from "./order";
import type { Library } from "../core/shared";

/** What one run of the runner is sent. */
interface Work {
  readonly host: Host;
  readonly stdin: string;
  /** The command for a changed input, if not the runner alone. */
  readonly update?: string;
  /** Seconds that the host gives it. */
  readonly timeout: number;
}

/** Seconds for dialling and for what a run does around its script. */
const TIMEOUT_MARGIN = 240;

export function stepWork(journal: Journal, { document, host, name }: PlannedStep): Work {
  const stdin = sortedJson(document);
  const timeout = document.step.timeout!;
  return { host, stdin, timeout, ...journal.enter(name, asRoot(host, RUNNER), stdin) };
}

/** A new bundle runs all of its steps. A changed one runs those that have changed, so nothing restarts that the preview doesn't name. */
export function bundleWork(
  journal: Journal,
  library: Library,
  name: string,
  steps: readonly PlannedStep[],
): Work & { readonly due: readonly PlannedStep[] } {
  const { host } = steps[0]!;
  const runs = steps.map(({ document, name: step }) => ({
    ...journal.run(step, sortedJson(document)),
    document: library.shortened(document),
  }));
  const [stdin, last] = [bundleText(runs), journal.bundle(name)];
  const due = steps.filter((_, i) => runs[i]!.isDue || !last);
  const names = due.map(({ entry, stage }) => `${entry.name}-${stage}`);
  const update =
    !last || last.stdin === stdin
      ? (last?.update as string | undefined)
      : only(asRoot(host, RUNNER), names);
  const timeout = steps.reduce((sum, { document }) => sum + document.step.timeout!, 0);
  return { host, stdin, timeout, due, ...(update !== undefined && { update }) };
}

/**
 * The one way to change a host: a document (see scripts/lib/step.py), or a bundle of them, on the standard input of the runner there.
 *
 * The document is plain in the plan, for a reviewer to read, and holds no secret: it names them with their versions.
 * A changed document runs the step again, in place. A dropped connection is retried; a failed change never is.
 */
export class Step extends command.remote.Command {
  constructor(name: string, work: Work, opts: pulumi.CustomResourceOptions) {
    const { host, stdin, update } = work;
    // A run may first wait for its twin, whose connection was lost: the program's bound is twice the host's.
    const seconds = 2 * work.timeout + TIMEOUT_MARGIN;
    super(
      name,
      {
        connection: host.connection,
        create: asRoot(host, RUNNER),
        ...(update !== undefined && { update }),
        stdin,
        addPreviousOutputInEnv: false,
      },
      supervised(host, { name, seconds, usesRunner: true }, { ...opts, ...withMachine(host) }),
    );
  }

  /**
   * What its script answered (`output NAME VALUE` in the script), by name. Known from the state, once it has run.
   * Undefined for a new step that `--target` or `--exclude` leaves out.
   */
  get answers(): pulumi.Output<Answers | undefined> {
    return this.stdout.apply((text: string | undefined) =>
      text === undefined
        ? undefined
        : Object.fromEntries(
            text
              .split("\n")
              .slice(1)
              .map((line) => /^(\S*) ?(.*)$/.exec(line)!.slice(1) as [string, string]),
          ),
    );
  }
}
