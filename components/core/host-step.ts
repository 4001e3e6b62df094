import * as path from "node:path";
import { z } from "zod";
import type { Cloud, HostConfig, Role } from "../config";
import { text } from "../config/primitives";
import { roles } from "../config/schema";
import { checkArguments } from "./arguments";
import { type Check, type FileSpec, scriptFile, type StepContent, withParams } from "./document";
import { callback, siteName } from "./extension";
import type { Alert } from "./operations";
import type { Port, Service } from "./service";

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
  /** They are enabled and run, and they stop when the step is removed. */
  readonly units?: readonly string[];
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
}

const fromScript = z.string().refine((file) => path.isAbsolute(file), {
  error: 'expected what script() returns; write script(__dirname, "NAME.sh")',
  abort: true,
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
  files: z
    .record(z.string(), callback)
    .refine((all) => Object.keys(all).every((file) => path.isAbsolute(file)), {
      error: "expected absolute paths; begin each with /",
    })
    .optional(),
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
});

/** The parameters that the shared scripts read. */
const TAKEN = ["files", "units", "urls"];

/** Packages, files, a script and units on some hosts. It is a service with one stage, so it gets all that a service gets. */
export function hostStep(args: HostStepArgs): Service {
  checkArguments("hostStep", schema, args);
  const { alerts = [], files = {}, name, secrets = [], when } = args;
  const paths = Object.keys(files).sort();
  const units = (args.units ?? []).map((unit) =>
    /\.(mount|path|service|socket|target|timer)$/.test(unit) ? unit : `${unit}.service`,
  );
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
    memoryMiB: args.memoryMiB ?? 0,
    operations: { alerts },
    packages: args.packages ?? [],
    // Not `units`: the watchdog would take a daemon that sleeps for one that hangs.
    ownUnits: units,
    ports: args.ports ?? [],
    impacts:
      units.length > 0
        ? [
            {
              files: paths,
              how: "restarts",
              what: units.join(", "),
              turns: true,
              notice: args.notice ?? "nobody",
              apiCallsMayFail: false,
            },
          ]
        : [],
    check,
    needs: args.needs ?? [],
    stages: {
      start: {
        content: ({ cloud, host }) => ({
          ...withParams(check(cloud, host), { files: paths }),
          files: Object.fromEntries(
            paths.map((each) => {
              const file = files[each]!(cloud, host);
              return [each, typeof file === "object" ? file : { content: file }];
            }),
          ),
          script: [...(args.script ? [args.script] : []), "lib/start-own-units.sh"],
        }),
      },
    },
  };
}
