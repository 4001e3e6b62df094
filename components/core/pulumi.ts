import { spawnSync } from "node:child_process";
import { ROOT } from "./paths";
import { collect, type CollectOptions, type Outcome, execute } from "./process";

/** The one way to run Pulumi: its own command, in a project's folder. */

/** Most steps wait for something on their host, so as many run at once as there is to do. */
export const PARALLEL = 64;

/** Where Pulumi runs. The default is the project, with this process's state backend and passphrase. */
export interface Place {
  readonly folder?: string;
  /** Added to this process's environment. */
  readonly env?: NodeJS.ProcessEnv;
  /** Comes before pulumi on the command line, such as `timeout 300`. */
  readonly wrapper?: readonly string[];
}

/**
 * What a quick command prints.
 * @throws Error with Pulumi's own message if it fails.
 */
export function pulumi(args: readonly string[], input = "", place: Place = {}): string {
  const [program, all, options] = invocation(args, place);
  const { status, stdout, stderr, error } = spawnSync(program, all, {
    ...options,
    encoding: "utf8",
    input,
    // The state of a large cloud has hundreds of megabytes.
    maxBuffer: Infinity,
  });
  if (error) throw explained(program, error);
  if (status === 0) return stdout;
  const fix = stderr.includes(NO_STACK) ? ". Fix: if the stack is new, run ./cloud up" : "";
  throw new Error(`pulumi ${args[0]} failed: ${stderr.trim().replace(/^error: /, "")}${fix}`);
}

/** Pulumi's message for a stack that its backend doesn't have. */
export const NO_STACK = "no stack named";

/** How a long command ended. */
export function runPulumi(
  args: readonly string[],
  { onOutput, onStart, ...place }: Place & Pick<CollectOptions, "onOutput" | "onStart"> = {},
): Promise<Outcome> {
  const [program, all, options] = invocation(args, place);
  return collect(program, all, { ...options, onOutput, onStart }).catch((error: unknown) => {
    throw explained(program, error as Error);
  });
}

/** Runs a command that prints to the person, and may ask them. Returns its exit code. */
export function showPulumi(args: readonly string[]): Promise<number> {
  return execute("pulumi", args);
}

function invocation(
  args: readonly string[],
  { folder = ROOT, env, wrapper = [] }: Place,
): [string, string[], { cwd: string; env: NodeJS.ProcessEnv }] {
  // A wrapper may have gone elsewhere.
  const common = ["--cwd", folder, "--non-interactive", "--color", "never"];
  const [program, ...rest] = [...wrapper, "pulumi", ...common, ...args];
  const all = {
    ...process.env,
    PULUMI_SKIP_UPDATE_CHECK: "true",
    // The engine sets these for the program. A second pulumi would ask the name server for them.
    PULUMI_LOG_OTLP_ENDPOINT: undefined,
    PULUMI_OTEL_EXPORTER_OTLP_ENDPOINT: undefined,
    ...env,
  };
  return [program!, rest, { cwd: folder, env: all }];
}

function explained(program: string, error: NodeJS.ErrnoException): Error {
  return error.code === "ENOENT"
    ? new Error(`expected ${program} on the PATH, got none. Fix: eval "$(./cloud env)"`)
    : error;
}
