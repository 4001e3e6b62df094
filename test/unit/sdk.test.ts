import * as pulumi from "@pulumi/pulumi";
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import type { MockMonitor } from "@pulumi/pulumi/runtime/mocks";
import test from "ava";
// The module itself, as components/core/traces.ts changes it.
// eslint-disable-next-line @typescript-eslint/no-require-imports
import debuggable = require("@pulumi/pulumi/runtime/debuggable");
import { withoutTraces } from "../../components/core/traces";

/** components/core/traces.ts reaches into what the SDK does not declare: these fail when another version of it has it no more. */

interface Traced {
  readonly _debugStackTrace?: string;
}

/** What the SDK keeps of a promise. */
async function traceOf(): Promise<string | undefined> {
  const internals = debuggable as unknown as {
    debuggablePromise: (promise: Promise<void>, context: string) => Promise<void>;
  };
  const promise = Promise.resolve();
  await internals.debuggablePromise(promise, "test");
  return (promise as Traced)._debugStackTrace;
}

/** The stack that the engine gets with a resource. */
async function callsites(): Promise<readonly unknown[]> {
  await pulumi.runtime.setMocks({ newResource: () => ({ id: "", state: {} }), call: () => ({}) });
  const monitor = pulumi.runtime.getMonitor() as unknown as MockMonitor;
  const register = monitor.registerResource.bind(monitor);
  let frames: readonly unknown[] = [];
  monitor.registerResource = (request: RegisterResourceRequest, callback) => {
    frames = request.getStacktrace()?.getFramesList() ?? [];
    return register(request, callback);
  };
  await new Promise((done) => new pulumi.ComponentResource("test:test:Test", "a").urn.apply(done));
  return frames;
}

test.serial("the SDK takes a stack trace of each promise and each resource", async (t) => {
  t.regex((await traceOf()) ?? "", /^\s+at /m);
  t.true((await callsites()).length > 0);
});

test.serial("and none any more, while errors have theirs", async (t) => {
  const { stackTraceLimit } = Error;
  withoutTraces();
  withoutTraces();
  t.is(await traceOf(), "Error");
  t.deepEqual(await callsites(), []);
  t.is(Error.stackTraceLimit, stackTraceLimit);
  t.regex(new Error("a mistake").stack ?? "", /^\s+at /m);
});
