import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";
import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { asRoot, type DocumentArgs, RUNNER, stepDocument, timeoutOf } from "./document";
import { asRebuilt, type Host } from "../hosts/host";
import type { Journal } from "./journal";
import type { Cloud } from "../config";

export * from "./document";

interface StepArgs extends DocumentArgs {
  readonly host: Host;
  readonly journal: Journal;
}

/** Seconds for dialling and for what a run does around its script. */
const TIMEOUT_MARGIN = 240;

/**
 * The one way to change a host: a document (see scripts/lib/step.py) on the standard input of the runner there.
 *
 * The document is plain in the plan, for a reviewer to read, and holds no secret: it names them with their versions.
 * A changed document runs the step again, in place. A dropped connection is retried; a failed change never is.
 */
export class Step extends command.remote.Command {
  /** What its host is sent. */
  readonly document: string;

  constructor(name: string, args: StepArgs, opts: pulumi.CustomResourceOptions) {
    // A run may first wait for its twin, whose connection was lost: the engine's bound is twice the host's.
    const timeout = `${2 * timeoutOf(args) + TIMEOUT_MARGIN}s`;
    const document = stepDocument(args);
    const create = asRoot(args.host, RUNNER);
    super(
      name,
      {
        connection: args.host.connection,
        create,
        ...args.journal.enter(name, create, document),
        stdin: document,
        addPreviousOutputInEnv: false,
      },
      {
        ...opts,
        ...withMachine(args.host),
        customTimeouts: { create: timeout, update: timeout },
        hooks: { onError: [retryDroppedConnection(args.host)] },
      },
    );
    this.document = document;
  }

  /** What its script answered (`answer NAME VALUE` in the script), by name. Known from the state, once it has run. */
  get answers(): pulumi.Output<Readonly<Record<string, string>>> {
    return this.stdout.apply((text) =>
      Object.fromEntries(
        text
          .split("\n")
          .slice(1)
          .map((line) => /^(\S*) ?(.*)$/.exec(line)!.slice(1) as [string, string]),
      ),
    );
  }
}

/** Steps are deleted with their host, and run again when it is recreated or reinstalled. */
export function withMachine(
  host: Pick<Host, "machine" | "rebuild">,
): Pick<pulumi.CustomResourceOptions, "deletedWith" | "replaceWith" | "replacementTrigger"> {
  const { machine } = host;
  return {
    ...asRebuilt(host),
    ...(machine ? { deletedWith: machine, replaceWith: [machine] } : {}),
  };
}

/** Settings of every SSH connection. */
export function connectionDefaults({ timeFactor }: Pick<Cloud, "timeFactor">): {
  dialErrorLimit: number;
  perDialTimeout: number;
} {
  // Two dials, each with enough time for a busy host. retryDroppedConnection decides on more.
  return { dialErrorLimit: 1, perDialTimeout: 10 * timeFactor };
}

const DROPPED =
  /EOF|connection reset|broken pipe|connection refused|i\/o timeout|no route to host|network is unreachable|remote command exited without exit status|deadline exceeded/i;
const RETRIES = 3;

/** Seconds that a silent host gets after its first dials: with them 30, and a lab's host that was fenced is back after 15 to 25. */
const PATIENCE = 20;

const hooks = new Map<string, pulumi.ErrorHook>();

/**
 * Run again a step whose connection was lost: its twin on the host ends by itself, and the repeated one finds its work
 * done. What a step reports as failed is final. The steps of a host that does not answer wait for it together, once, and it is
 * reported once. Made on first use, because it speaks to the engine.
 */
export function retryDroppedConnection(
  host: Pick<Host, "name" | "ssh" | "connection">,
): pulumi.ErrorHook {
  const known = hooks.get(host.name);
  if (known) return known;
  let answer: Promise<boolean> | undefined;
  const hook = new pulumi.ErrorHook(`openstack-ha-connection-${host.name}`, async ({ errors }) => {
    const [latest = ""] = errors;
    if (!isDroppedConnection(errors)) return false;
    if (!latest.includes("failed attempts")) return true;
    answer ??= answersAgain(host, errors);
    const back = await answer;
    if (back) answer = undefined;
    return back;
  });
  hooks.set(host.name, hook);
  return hook;
}

/** Whether it is worth dialling again. */
async function answersAgain(
  { name, ssh: { address, port }, connection }: Pick<Host, "name" | "ssh" | "connection">,
  errors: readonly string[],
): Promise<boolean> {
  const [latest = ""] = errors;
  if ("proxy" in connection) {
    // Only a dial gets through a bastion.
    await setTimeout(5_000);
    if (errors.length < RETRIES) return true;
  } else {
    // Dials that timed out took 20 s.
    const end = Date.now() + (/timeout|deadline/.test(latest) ? 5 : PATIENCE) * 1000;
    do {
      await setTimeout(1_000);
      if (await isOpen(address, port)) return true;
    } while (Date.now() < end);
  }
  await pulumi.log.error(
    `${name} does not answer on ${address}:${port} (${latest.split(": ").at(-1)}). Fix: start it, then run ./cloud up again`,
  );
  return false;
}

function isOpen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: 3_000 });
    const end = (open: boolean) => (): void => {
      socket.destroy();
      resolve(open);
    };
    socket.on("connect", end(true)).on("timeout", end(false)).on("error", end(false));
  });
}

/** Whether the newest of these errors (newest first) is worth another try. */
export function isDroppedConnection(errors: readonly string[]): boolean {
  const latest = errors[0] ?? "";
  const failed = latest.includes("Process exited with status");
  return !failed && DROPPED.test(latest) && errors.length <= RETRIES;
}
