import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud, HostConfig } from "../config";
import { remember } from "../util/once";
import type { Secrets } from "../secrets";
import { PACKAGE } from "../util/paths";
import { readText } from "../config/text-file";

/** What a step sends to its host, for those that write it and those that read it in a plan. Without Pulumi. */

/** Where base puts the runner on each host. */
export const RUNNER = "/usr/local/sbin/openstack-ha-step";
/** scripts/lib/freeze.py on a host. */
export const FREEZE = "/usr/local/lib/openstack-ha/freeze.py";
/** The folder of the patches on a host. */
export const PYTHON_PATH = "/usr/local/lib/openstack-ha/python";
/** scripts/lib/patched.py on a host. */
export const PATCHED = "/usr/local/lib/openstack-ha/patched.py";

const SUDO = "sudo -n ";

/** A command as it is sent to a host, which may be reached as somebody else than root. */
export function asRoot(
  { ssh }: { readonly ssh: Pick<HostConfig["ssh"], "user"> },
  command: string,
): string {
  return ssh.user === "root" ? command : `${SUDO}${command}`;
}

/** The command without the sudo that `asRoot` adds. */
export function withoutSudo(command: unknown): unknown {
  return typeof command === "string" && command.startsWith(SUDO)
    ? command.slice(SUDO.length)
    : command;
}

/** A step's document, as scripts/lib/step.py reads it. */
export interface StepDocument {
  readonly step: {
    readonly service: string;
    readonly stage: string;
    readonly host: string;
    /** Seconds. */
    readonly timeout?: number;
    readonly timeFactor?: number;
    readonly configuration?: string;
  };
  readonly files?: Readonly<Record<string, FileSpec>>;
  readonly directories?: Readonly<Record<string, DirectorySpec>>;
  readonly absent?: readonly string[];
  readonly params?: Readonly<Record<string, unknown>>;
  /** Versions by name. */
  readonly secrets?: Readonly<Record<string, number>>;
  readonly script?: string;
}

/** What a step's script has answered, by name. */
export type Answers = Readonly<Record<string, string>>;

/** The stages of every service, the same for all; a service leaves out what it has no need of. `stop` follows its removal. */
export type Stage =
  "install" | "configure" | "bootstrap" | "start" | "verify" | "stop" | DrainStage | MoveStage;

/** Only while a compute host is drained. */
type DrainStage = "drain" | "evacuate";

/** Only in a cloud that has changed its release (components/engine/moves.ts). */
export const MOVE_STAGES = ["check", "backup", "expand", "halt", "revert", "contract"] as const;
export type MoveStage = (typeof MOVE_STAGES)[number];

/** A file as the plan shows it: secrets stand in it as `${secret:NAME}` and are filled in on the host. */
export interface FileSpec {
  readonly content: string;
  /** Octal. Default 0644. */
  readonly mode?: string;
  /** Default root. */
  readonly owner?: string;
  /** Default root. */
  readonly group?: string;
  /** The daemon's own parser, run on the new content before it replaces the old; `{}` is its path. */
  readonly validate?: readonly string[];
  /** Written after all other files of the step, which are written in the order of their paths. */
  readonly last?: boolean;
}

interface DirectorySpec {
  readonly mode?: string;
  readonly owner?: string;
  readonly group?: string;
  /** Remove files that the plan does not name. */
  readonly purge?: boolean;
}

export type Files = Readonly<Record<string, FileSpec>>;
type Parameter = string | number | boolean | readonly string[];

/** What a step wants; everything but where. */
export interface StepContent {
  readonly files?: Files;
  readonly directories?: Readonly<Record<string, DirectorySpec>>;
  readonly absent?: readonly string[];
  readonly params?: Readonly<Record<string, Parameter>>;
  /** Secrets that the script reads; those that files name are added. */
  readonly secrets?: readonly string[];
  /** Such as `nova/start.sh`, for what is not a file. Several are joined. */
  readonly script?: string | readonly string[];
  /** The service's check, for the script to end with; status and drift use it too. */
  readonly verify?: string | readonly string[] | undefined;
  /** Seconds that the host gives it. Default 1800 to install, 600 to bootstrap, 1200 to start, 300 for the rest. */
  readonly timeout?: number;
}

/**
 * How a service is asked whether it works on a host: a script that defines the function `verify`, and its parameters.
 * The last step of the service ends with it; status and drift run it alone.
 */
export type Check = (
  cloud: Cloud,
  host: HostConfig,
) => Pick<StepContent, "params" | "secrets" | "verify">;

/** More parameters for a script that shares its document with a check. */
export function withParams<T extends Pick<StepContent, "params">>(
  content: T,
  params: StepContent["params"],
): T {
  return { ...content, params: { ...content.params, ...params } };
}

/** A step's content, and whose it is. */
export interface DocumentArgs extends StepContent {
  readonly host: Pick<HostConfig, "name">;
  readonly service: string;
  readonly stage: Stage;
  readonly secretsFrom: Pick<Secrets, "ref">;
  /** Stretches its timeout, and the time limits in its script. Default 1. */
  readonly timeFactor?: number;
  /** Digest of the steps whose files it reads: it runs again when they change, and restarts what has to. */
  readonly configuration?: string | undefined;
}

/** Scripts of all services, then those of each service in its own folder. */
const FOLDERS = [
  "scripts",
  ...["hosts", "ha", "shared", "openstack", "operations"].map((layer) => `components/${layer}`),
].map((folder) => path.join(PACKAGE, folder));
/**
 * Seconds for a step that may wait for its turn while the other hosts take theirs: a service has 60 s to be healthy elsewhere
 * before it restarts here, and 90 s to be ready. Seven services on five controllers restart one after the other, which takes
 * 5 to 20 s each.
 */
export const TURN_SECONDS = 1200;
const DEFAULT_TIMEOUT: Readonly<Record<Stage, number>> = {
  // All services of a host install their packages one after the other.
  install: 1800,
  configure: 300,
  bootstrap: 600,
  start: TURN_SECONDS,
  verify: 300,
  stop: 600,
  drain: 600,
  evacuate: 600,
  // These go through whole tables.
  check: 3600,
  backup: 4 * 3600,
  expand: 3600,
  contract: 3600,
  revert: 3600,
  halt: 300,
};

/**
 * The text that goes to the host and into the plan: JSON with sorted keys, so that equal content is equal text.
 * @throws Error if a script is missing.
 */
export function stepDocument(args: DocumentArgs): string {
  return sortedJson(documentFor(args));
}

/** The same as a value. */
export function documentFor(args: DocumentArgs): StepDocument {
  const names = [...new Set([...(args.secrets ?? []), ...secretsIn(args.files ?? {})])].sort();
  return {
    step: {
      service: args.service,
      stage: args.stage,
      host: args.host.name,
      timeout: timeoutOf(args),
      ...((args.timeFactor ?? 1) > 1 ? { timeFactor: args.timeFactor } : {}),
      ...(args.configuration ? { configuration: args.configuration } : {}),
    },
    ...(args.directories ? { directories: args.directories } : {}),
    ...(args.files ? { files: args.files } : {}),
    ...(args.absent ? { absent: args.absent } : {}),
    ...(args.params ? { params: args.params } : {}),
    ...(names.length
      ? {
          secrets: Object.fromEntries(
            names.map((name) => [name, args.secretsFrom.ref(name).version]),
          ),
        }
      : {}),
    ...(args.script || args.verify ? { script: scriptText(args.verify, args.script) } : {}),
  };
}

/** Seconds that the host gives a step. */
function timeoutOf(args: Pick<DocumentArgs, "stage" | "timeFactor" | "timeout">): number {
  return (args.timeout ?? DEFAULT_TIMEOUT[args.stage]) * (args.timeFactor ?? 1);
}

/** Names of the secrets that files ask for. */
export function secretsIn(files: Files): string[] {
  return Object.values(files).flatMap((file) =>
    [...file.content.matchAll(/\$\{secret:([a-z0-9-]+)\}/g)].map((match) => match[1] as string),
  );
}

/** JSON with keys in order at every depth: an equal value is an equal text, so the plan shows no change. */
export function sortedJson(value: unknown): string {
  return `${JSON.stringify(sorted(value), null, 1)}\n`;
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (value === null || typeof value !== "object") return value;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, inner]) => [key, sorted(inner)]),
  );
}

/** A script, such as `lib/verify.sh`, `nova/start.sh` or the absolute path of a site's, whole: for a host to keep. */
export function scriptFile(name: string): string {
  return remember(scriptFiles, name, () => {
    const file = FOLDERS.map((folder) => path.resolve(folder, name)).find((each) =>
      fs.existsSync(each),
    );
    if (file === undefined) throw new Error(`there is no script ${name}`);
    // A site may have saved its own on Windows.
    return readText(file).replaceAll("\r\n", "\n");
  });
}

/** Each is read once, however many hosts run it. */
const scriptFiles = new Map<string, string>();

/** A script without its hash-bang line and comment header (those are for its reader in the repository). */
export function readScript(name: string): string {
  return scriptFile(name).replace(/^(#.*\n)+\n*/, "");
}

function scriptText(...names: StepContent["script"][]): string {
  const all = names.flat().filter((name) => name !== undefined);
  return remember(scriptTexts, all.join(), () => all.map(readScript).join("\n"));
}

const scriptTexts = new Map<string, string>();
