import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
// The module itself: what `import` gives cannot be written to.
// eslint-disable-next-line @typescript-eslint/no-require-imports
import debuggable = require("@pulumi/pulumi/runtime/debuggable");
// eslint-disable-next-line @typescript-eslint/no-require-imports
import log = require("@pulumi/pulumi/log");

/** The SDK sends the engine three of these for each resource, one after the other. The last has all of the resource's text. */
const CHATTER =
  /^(?:Registering resource:|RegisterResource(?:Outputs)? RPC (?:prepared|finished):)/;

/** What the SDK does not declare; another version of it may not have it. */
interface Internals {
  debuggablePromise?: <T>(promise: Promise<T>, context: unknown) => Promise<T>;
}

/** A test makes many plans in one process. */
let done = false;

/**
 * Keeps the SDK from taking stack traces of what has not failed: one of each promise and each resource, mapped to TypeScript line
 * by line. That was more than half of the program's time, and nobody reads them (docs/decisions/0023). Errors keep theirs.
 * It also drops the SDK's debug messages about each resource.
 *
 * `PULUMI_DEBUG_PROMISE_LEAKS`, the SDK's own switch for who looks for a promise that never ends, brings them back.
 */
export function withoutTraces(): void {
  const internals = debuggable as Internals;
  const { debuggablePromise } = internals;
  if (done || process.env.PULUMI_DEBUG_PROMISE_LEAKS || !debuggablePromise) return;
  done = true;
  internals.debuggablePromise = (promise, context) => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
      return debuggablePromise(promise, context);
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  };
  const { debug } = log;
  Object.assign(log, {
    debug: (...args: Parameters<typeof debug>) =>
      CHATTER.test(args[0]) ? Promise.resolve() : debug(...args),
  });
  withoutPositions();
}

/** Where in the program a resource was made: it goes into the state with the whole stack. */
function withoutPositions(): void {
  const none = (): readonly object[] => [];
  if ("callsites" in pulumi.Resource) Object.assign(pulumi.Resource, { callsites: none });
  // Later SDKs have a module for it.
  const load = createRequire(__filename);
  const file = path.join(load.resolve("@pulumi/pulumi"), "../runtime/stackTrace.js");
  if (fs.existsSync(file)) Object.assign(load(file) as object, { getStackTrace: none });
}
