import type { ChildProcess } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { StringDecoder } from "node:string_decoder";
import type { EngineEvent } from "@pulumi/pulumi/automation";
import { pulumi, runPulumi, withFix } from "../../components/core/pulumi";
import { interrupted, isRefusal } from "../../components/guards/messages";
import { Problem } from "../outcome";
import type { Progress } from "../progress";
import { discard, privateFolder } from "../../components/util/files";

/** Pulumi's engine on a stack, with the progress view. */

/** Pulumi warns of an interrupted operation in every run, even after a later one has done it. An import forgets them. */
export function forgetPending(stack: string): void {
  // Secrets are encrypted in it.
  pulumi(["stack", "import", "--stack", stack], pulumi(["stack", "export", "--stack", stack]));
}

/**
 * Runs `pulumi preview`, `up` or `destroy`, and returns what it printed. Interrupting this command cancels it.
 * @throws Error that names the log. What went wrong has been printed.
 */
export async function operate(
  progress: Progress,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const events = followEvents(progress.engine.onEvent);
  let child: ChildProcess | undefined;
  // A terminal interrupts pulumi, too; other programs end only this process.
  const onSignal = (signal: NodeJS.Signals): void => {
    if (signal === "SIGTERM") child?.kill("SIGINT");
    if (!progress.isStopping)
      progress.print("Stopping. To stop without waiting, press Ctrl-C again.");
    progress.isStopping = true;
  };
  process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
  const quiet = ["--suppress-outputs", "--suppress-progress"];
  const { status, stdout, stderr } = await runPulumi(
    [...args, "--stack", progress.stack, ...quiet, "--event-log", events.file],
    {
      // Pulumi knows --event-log only with this variable.
      env: {
        ...env,
        PULUMI_DEBUG_COMMANDS: "true",
        COLUMNS: String(process.stdout.columns || (process.env.COLUMNS ?? 10_000)),
      },
      onOutput: progress.engine.onOutput,
      onStart: (started) => (child = started),
    },
  ).finally(() => {
    events.close();
    progress.end();
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  });
  if (progress.isStopping)
    throw new Problem(
      args[0] === "preview"
        ? "Interrupted. Nothing was changed."
        : interrupted(`./cloud ${args[0]!}`),
    );
  if (status === 0) return stdout;
  const errors = [...progress.complaints].filter((each) => each.startsWith("error"));
  const refusal = errors.find(isRefusal);
  if (refusal) throw new Error(refusal.replace(/^error: /, ""));
  // A locked state, for one, is not among the events.
  const reason = errors.length > 0 ? "" : `${withFix(stderr.trim())}\n`;
  throw new Problem(
    `${reason}pulumi failed. Fix: see the errors above and ${progress.logFile}, then run the command again`,
  );
}

/** A file for Pulumi to write its events to, one JSON object a line. */
function followEvents(onEvent: (event: EngineEvent) => void): { file: string; close: () => void } {
  const folder = privateFolder("events");
  const file = path.join(folder, "events");
  const descriptor = fs.openSync(file, "w+");
  const decoder = new StringDecoder();
  const buffer = Buffer.alloc(1 << 20);
  let rest = "";
  const read = (): void => {
    for (let bytes; (bytes = fs.readSync(descriptor, buffer)) > 0;) {
      const lines = (rest + decoder.write(buffer.subarray(0, bytes))).split("\n");
      rest = lines.pop()!;
      for (const line of lines) onEvent(JSON.parse(line) as EngineEvent);
    }
  };
  const timer = setInterval(read, 100);
  return {
    file,
    close: (): void => {
      clearInterval(timer);
      read();
      fs.closeSync(descriptor);
      discard(folder);
    },
  };
}
