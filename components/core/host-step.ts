import * as path from "node:path";
import { z } from "zod";
import type { Cloud, HostConfig, Role } from "../config";
import { text } from "../config/primitives";
import { roles } from "../config/schema";
import { checkArguments } from "./arguments";
import {
  type Check,
  type Files,
  type FileSpec,
  scriptFile,
  type StepContent,
  withParams,
} from "./document";
import { callback, siteName } from "./extension";
import type { Alert, Operations } from "./operations";
import type { Impact, Port, Service, ServiceImage, StagePlan } from "./service";

/** For one host. */
type Made<T> = (cloud: Cloud, host: HostConfig) => T;

export interface HostStepArgs {
  readonly name: string;
  /** What it is for. `./cloud explain` shows it. */
  readonly why: string;
  /** It runs on the hosts with any of these roles. */
  readonly roles: readonly Role[];
  /** Default: in every cloud that has the extension. */
  readonly when?: (cloud: Cloud) => boolean;
  /** Services that must work first. It always waits until its host has its firewall and package sources. */
  readonly needs?: readonly string[];
  /** Debian's. */
  readonly packages?: readonly string[];
  /** By path. A change restarts `units`. */
  readonly files?: Readonly<Record<string, Made<FileSpec | string>>>;
  /** Paths of other services' files, by service. A change restarts `units` too. */
  readonly reads?: Readonly<Record<string, readonly string[]>>;
  /** They are enabled and run, and they stop when the step is removed. */
  readonly units?: readonly string[];
  /** Those of `units` that the watchdog restarts, after so many seconds without any CPU time. */
  readonly watched?: Readonly<Record<string, number>>;
  /** Who notices their restart, for the report. Default nobody. */
  readonly notice?: string;
  /** From `script()`. It runs after the files are written, and before the units start. */
  readonly script?: string;
  /** From `script()`. It defines the function `verify`. Default: the units run. */
  readonly check?: string;
  /** What both scripts read with `param NAME`. */
  readonly params?: Made<StepContent["params"]>;
  /** What both scripts read with `secret NAME`. */
  readonly secrets?: readonly string[];
  /** The firewall opens them. */
  readonly ports?: readonly Port[];
  /** Servers (VMs) leave so much memory to it. Default 0. */
  readonly memoryMiB?: number;
  /** Besides the one for its check. */
  readonly alerts?: readonly Alert[];
  /** From `script()`. It tells `status` what needs attention. */
  readonly notices?: string;
  /** `up` builds it, and uploads it before `finish`. */
  readonly image?: (cloud: Cloud) => ServiceImage;
  /** A last script on each host, when the units run on all of them. */
  readonly finish?: Finish;
  /** A script on each host that had the step, after `when` or `roles` has taken it away and the units have stopped. */
  readonly undo?: Undo;
  /** Only for a built-in step: it runs the code of the cloud's release, and takes part in upgrades. */
  readonly inRelease?: Pick<Service, "health" | "whenItDies">;
}

interface Finish {
  /** From `script()`. */
  readonly script: string;
  readonly params?: Made<StepContent["params"]>;
  /** They restart no unit. */
  readonly files?: HostStepArgs["files"];
  /** Its time limit. Default 5. */
  readonly minutes?: number;
  /** What the script restarts, one at a time, when one of `files` changes, and who notices. For the report. */
  readonly restarts?: Pick<Impact, "apiCallsMayFail" | "files" | "notice" | "what">;
}

interface Undo {
  /** From `script()`. It gets no parameters or secrets: the options that they come from may be gone. */
  readonly script: string;
  /** Who notices the removal, for the report. */
  readonly notice: string;
}

const fromScript = z.string().refine((file) => path.isAbsolute(file), {
  error: 'expected what script() returns; write script(__dirname, "NAME.sh")',
  abort: true,
});

const paths = z.array(
  z.string().refine((file) => path.isAbsolute(file), {
    error: "expected an absolute path; begin it with /",
  }),
);

const madeFiles = z
  .record(z.string(), callback)
  .refine((all) => Object.keys(all).every((file) => path.isAbsolute(file)), {
    error: "expected absolute paths; begin each with /",
  });

const schema = z.strictObject({
  name: siteName,
  why: z.string().min(1),
  roles: z.array(z.enum(roles)).min(1),
  when: callback.optional(),
  needs: z.array(z.string()).optional(),
  packages: z
    .array(text(/^[a-z0-9][a-z0-9.+-]+$/, "is not a package's name", "write it as Debian does"))
    .optional(),
  files: madeFiles.optional(),
  reads: z.record(z.string(), paths).optional(),
  watched: z.record(z.string(), z.int().min(1)).optional(),
  units: z
    .array(text(/^\w[\w.@:-]*$/, "is not a unit's name", "write one such as auditd.service"))
    .optional(),
  notice: z.string().optional(),
  script: fromScript.optional(),
  check: fromScript
    .refine((file) => /^\s*(?:function\s+verify\b|verify\s*\(\))/m.test(scriptFile(file)), {
      error: "the script has no function verify; define verify() { … } in it",
    })
    .optional(),
  params: callback.optional(),
  secrets: z.array(z.string()).optional(),
  ports: z
    .array(
      z.custom((port) => (port as Partial<Port> | null)?.protection !== undefined, {
        error: 'expected what tcp() or udp() returns; write tcp(9999, "purpose", inClear("why"))',
      }),
    )
    .optional(),
  memoryMiB: z.int().min(0).optional(),
  alerts: z
    .array(
      z.strictObject({
        ...{
          name: text(/^[A-Za-z]\w*$/, "is not an alert's name", "write one such as AgentIsLate"),
          query: z.string(),
        },
        ...{ minutes: z.int().min(0), severity: z.enum(["critical", "warning", "none"]) },
        ...{ summary: z.string(), cause: z.string(), remedy: z.string() },
      }),
    )
    .optional(),
  notices: fromScript.optional(),
  image: callback.optional(),
  finish: z
    .strictObject({
      script: fromScript,
      params: callback.optional(),
      files: madeFiles.optional(),
      minutes: z.int().min(1).optional(),
      restarts: z
        .strictObject({
          files: paths,
          what: z.string(),
          notice: z.string(),
          apiCallsMayFail: z.boolean(),
        })
        .optional(),
    })
    .optional(),
  undo: z.strictObject({ script: fromScript, notice: z.string().min(1) }).optional(),
  inRelease: z.strictObject({ health: z.string(), whenItDies: z.string() }).optional(),
});

/** The parameters that the shared scripts read. */
const TAKEN = ["files", "units", "urls"];

/** Packages, files, a script and units on some hosts. It is a service, so it gets all that a service gets. */
export function hostStep(args: HostStepArgs): Service {
  checkArguments("hostStep", schema, args);
  const { files = {}, finish, image, name, reads = {}, secrets = [], undo, watched, when } = args;
  const read = [...Object.keys(files), ...Object.values(reads).flat()].sort();
  const units = (args.units ?? []).map(unitName);
  const check: Check = (cloud, host) => {
    const params = args.params?.(cloud, host) ?? {};
    const taken = TAKEN.find((each) => each in params);
    if (taken) throw new Error(`the parameter ${taken} is taken. Fix: give yours another name`);
    return {
      params: { ...params, units, urls: [] },
      secrets,
      verify: args.check ?? "lib/verify-units.sh",
    };
  };
  const restarts: Impact = {
    files: read,
    how: "restarts",
    what: units.join(", "),
    turns: true,
    notice: args.notice ?? "nobody",
    apiCallsMayFail: false,
  };
  const others = Object.keys(reads).map((each) => `${each}.configure` as const);
  return {
    name,
    layer: "site",
    roles: args.roles,
    ...(when && { when }),
    mode: "per host",
    ...(units.length > 0 && { manager: "systemd" }),
    why: args.why,
    whenItDies: units.length > 0 ? "its units decide" : "nothing runs that could die",
    health: args.check ? path.basename(args.check) : "its units run",
    ...(args.inRelease && { ...BUILT_IN, ...args.inRelease }),
    memoryMiB: args.memoryMiB ?? 0,
    operations: operationsOf(args),
    packages: args.packages ?? [],
    // Not `units`: the watchdog would take a daemon that sleeps for one that hangs.
    ownUnits: units,
    ...(watched && {
      watched: Object.fromEntries(
        Object.entries(watched).map(([unit, seconds]) => [unitName(unit), { seconds }]),
      ),
    }),
    ports: args.ports ?? [],
    ...(image && { image }),
    impacts: [
      ...(units.length > 0 ? [restarts] : []),
      ...(finish?.restarts
        ? [{ ...finish.restarts, how: "restarts", stage: "verify", turns: true } as const]
        : []),
    ],
    check,
    needs: args.needs ?? [],
    stages: {
      start: {
        ...(others.length > 0 && { after: others, reads: others }),
        content: ({ cloud, host }) => ({
          ...withParams(check(cloud, host), { files: read }),
          files: made(files, cloud, host),
          script: [...(args.script ? [args.script] : []), "lib/start-own-units.sh"],
        }),
      },
      ...(finish && { verify: lastStage(name, finish) }),
    },
    ...(undo && {
      removal: {
        afterAll: [],
        content: () => ({ params: { units }, script: ["lib/stop-units.sh", undo.script] }),
        notice: undo.notice,
      },
    }),
  };
}

const BUILT_IN = {
  layer: "openstack",
  mode: "active/active",
  needsCompute: true,
  rare: true,
  upgrade: {},
} as const;

function unitName(unit: string): string {
  return /\.(mount|path|service|socket|target|timer)$/.test(unit) ? unit : `${unit}.service`;
}

function made(files: HostStepArgs["files"] = {}, cloud: Cloud, host: HostConfig): Files {
  return Object.fromEntries(
    Object.keys(files)
      .sort()
      .map((each) => {
        const file = files[each]!(cloud, host);
        return [each, typeof file === "object" ? file : { content: file }];
      }),
  );
}

function operationsOf({ alerts = [], notices }: HostStepArgs): Operations {
  return { alerts, ...(notices && { notices: { script: notices } }) };
}

function lastStage(name: string, { files, minutes, params, script }: Finish): StagePlan {
  return {
    afterAll: [`${name}.start`],
    afterImage: true,
    content: ({ cloud, host }) => ({
      files: made(files, cloud, host),
      params: params?.(cloud, host) ?? {},
      script,
      ...(minutes && { timeout: 60 * minutes }),
    }),
  };
}
