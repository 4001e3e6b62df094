import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { ROOT } from "../util/paths";
import { collect, type CollectOptions, type Outcome, execute } from "../util/process";
import { folderBackend } from "./url";

/** The one way to run Pulumi: its own command, in a project's folder. */

/** Most steps wait for something on their host, so as many run at once as there is to do. */
export const PARALLEL = 64;

/** Where scripts/env keeps a state and a passphrase for a person who has chosen none. */
export function ownFolder(): string {
  const { XDG_STATE_HOME: home = "" } = process.env;
  return path.join(home || path.join(os.homedir(), ".local/state"), "openstack-ha");
}

export const ownBackend = (): string => folderBackend(`${ownFolder()}/backend`);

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
  // That folder is created with its first stack.
  if (options.env.PULUMI_BACKEND_URL === ownBackend() && !fs.existsSync(`${ownFolder()}/backend`))
    throw new Error(
      withFix(`${ownBackend()} has ${NO_STACK} ${args[args.indexOf("--stack") + 1]!}`),
    );
  throw new Error(`pulumi ${args[0]} failed: ${withFix(stderr.trim().replace(/^error: /, ""))}`);
}

/** Pulumi's message, with what to do if this project knows. */
export function withFix(message: string): string {
  if (message.includes(NO_STACK)) return `${message}. Fix: if the stack is new, run ./cloud up`;
  // The rest is Go's stack.
  if (message.includes("encountered a snapshot integrity error"))
    return `${/^Read Error: +(.*)/m.exec(message)?.[1] ?? message}. Fix: ./cloud pulumi state repair --yes`;
  return message.includes("unable to read PULUMI_CONFIG_PASSPHRASE_FILE")
    ? `${message}. Fix: put the stack's passphrase there, or set PULUMI_CONFIG_PASSPHRASE`
    : message;
}

/** The stack's name for Pulumi: with its organization, if PULUMI_STACK has one. `./cloud -s` sets that variable. */
export function qualified(stack: string): string {
  const { PULUMI_STACK: full = "" } = process.env;
  return full.endsWith(`/${stack}`) ? full : stack;
}

function withOrganization(args: readonly string[]): string[] {
  return args.map((arg, i) => (args[i - 1] === "--stack" ? qualified(arg) : arg));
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
  return execute("pulumi", withOrganization(args));
}

function invocation(
  args: readonly string[],
  { folder = ROOT, env, wrapper = [] }: Place,
): [string, string[], { cwd: string; env: NodeJS.ProcessEnv }] {
  // A wrapper may have gone elsewhere.
  const common = ["--cwd", folder, "--non-interactive", "--color", "never"];
  // Another backend, such as a temporary one, doesn't have the organization.
  const named = env?.PULUMI_BACKEND_URL === undefined ? withOrganization(args) : args;
  const [program, ...rest] = [...wrapper, "pulumi", ...common, ...named];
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
