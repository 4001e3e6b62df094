import * as fs from "node:fs";
import * as path from "node:path";
import * as readline from "node:readline";
import { isDeepStrictEqual } from "node:util";
import type { EngineEvent, OpType, StepEventStateMetadata } from "@pulumi/pulumi/automation";
import { unbundled } from "../plan/bundles";
import { hostIn, nameOf, type PlanStep, type ResourceState } from "../plan/plan";
import { isBundle } from "../components/core/bundle";
import { isLibrary } from "../components/core/shared";
import { CLOUD } from "../components/core/state";
import { remember } from "../components/util/once";
import { plural } from "../components/util/text";
import { forThisStack } from "./outcome";
import { cloudFolder } from "../components/util/paths";
import { PHASE, isRefusal, interrupted, STOPS } from "../components/guards/messages";

const SYMBOLS: Partial<Record<OpType, string>> = {
  create: "+",
  delete: "-",
  replace: "±",
  update: "~",
};
/** A replacement is done in parts, which are counted instead of it. */
const WORK: readonly OpType[] = [
  "create",
  "create-replacement",
  "delete",
  "delete-replaced",
  "update",
];
/** Where there is no terminal, a line says at least this often that something runs. */
const QUIET_MS = 60_000;

interface Host {
  readonly name: string;
  /** Steps that the preview found. */
  planned: number;
  done: number;
  reported: boolean;
  /** Steps that run, and since when. */
  readonly running: Map<string, number>;
}

/**
 * Shows what the engine does: a line for each phase and host, and between them what runs, as a view that is redrawn or, without a
 * terminal, once a minute. Errors and warnings are printed in full. Everything that the engine prints is in a log.
 */
export class Progress {
  readonly logFile: string;
  /** What a preview has found. */
  private readonly found: PlanStep[] = [];
  /** Whether the deployment has begun to create or replace something. */
  creates = false;
  /** After Ctrl-C each running step reports an error. The log has those. */
  isStopping = false;
  private outputsChange = false;
  private readonly log: number;
  private readonly hosts: Host[];
  /** Errors and warnings, as they were printed. */
  readonly complaints = new Set<string>();
  /** What the program said, which it says again in the update after a preview. For Ctrl-C, the command has its own line. */
  private readonly notes = new Set([interrupted("pulumi up")]);
  private readonly started = Date.now();
  private lastLine = Date.now();
  private drawn = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    readonly stack: string,
    verb: string,
    hosts: readonly string[],
    private readonly stream: NodeJS.WriteStream = process.stdout,
  ) {
    // What belongs to no host comes last.
    this.hosts = [...hosts, ""].map((name) => ({
      ...{ name, planned: 0, done: 0, reported: false },
      running: new Map<string, number>(),
    }));
    const folder = cloudFolder(stack);
    this.logFile = path.relative(process.cwd(), path.join(folder, `${verb}.log`));
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    fs.rmSync(this.logFile, { force: true });
    this.log = fs.openSync(this.logFile, "w", 0o600);
  }

  begin(phase: string): void {
    this.end();
    this.write(`\n== ${phase}\n`);
    this.print(`== ${seconds(this.started)}: ${phase}`);
    this.timer = setInterval(() => {
      this.show();
    }, 250).unref();
  }

  end(): void {
    clearInterval(this.timer);
    this.clear();
    for (const host of this.hosts) if (host.done > 0 && !host.reported) this.report(host);
  }

  /** Prints lines that stay. */
  print(text: string): void {
    this.clear();
    this.lastLine = Date.now();
    this.stream.write(`${forThisStack(text)}\n`);
  }

  /** What a preview would change: names of steps and resources with the operation. */
  get changes(): ReadonlyMap<string, OpType> {
    const { steps } = unbundled({ steps: this.found });
    return new Map(
      steps.filter(({ op }) => op in SYMBOLS).map(({ op, urn }) => [nameOf(urn), op as OpType]),
    );
  }

  /** Whether the preview or the update found anything to do. */
  get findsChanges(): boolean {
    return (
      this.found.some(({ op }) => op !== "same") ||
      this.hosts.some(({ done }) => done > 0) ||
      this.outputsChange
    );
  }

  private readonly write = (text: string | Buffer): void => {
    fs.writeFileSync(this.log, text);
  };

  /** What takes the engine's events and output. */
  readonly engine = {
    onEvent: (event: EngineEvent): void => {
      this.add(event);
    },
    onOutput: this.write,
  } as const;

  private add(event: EngineEvent): void {
    const { diagnosticEvent: said, policyEvent: policy, resourcePreEvent: begun } = event;
    if (policy)
      this.complain(policy.enforcementLevel === "mandatory" ? "error" : "warning", policy.message);
    if (said?.severity === "error" || said?.severity === "warning")
      this.complain(said.severity, said.message);
    if (said?.severity === "info" && !said.urn) this.note(plain(said.message));
    if (begun) {
      const { new: after, old: before, op, urn } = begun.metadata;
      const isChange = op in SYMBOLS && (after ?? before)?.custom;
      if (begun.planning && (isChange || hasTexts(begun.metadata)))
        this.found.push({
          op: isChange ? op : "same",
          urn,
          ...(before && { oldState: stateOf(before) }),
          ...(after && { newState: stateOf(after) }),
        });
      // A component is nothing but what it consists of.
      if (!(after ?? before)?.custom) return;
      if (!WORK.includes(op)) return;
      if (begun.planning) this.hostOf(urn).planned++;
      else this.hostOf(urn).running.set(nameOf(urn), Date.now());
      if (!begun.planning && op.startsWith("create")) this.creates = true;
    }
    const ended = event.resOutputsEvent ?? event.resOpFailedEvent;
    if (ended?.metadata.type === "pulumi:pulumi:Stack") {
      const { new: after, old: before } = ended.metadata;
      this.outputsChange = !isDeepStrictEqual(after?.outputs, before?.outputs);
    } else if (ended) {
      const host = this.hostOf(ended.metadata.urn);
      if (!host.running.delete(nameOf(ended.metadata.urn)) || event.resOpFailedEvent) return;
      host.done++;
      if (host.done === host.planned) this.report(host);
    }
  }

  private hostOf(urn: string): Host {
    const name = hostIn(
      nameOf(urn),
      this.hosts.map((host) => host.name),
    );
    return this.hosts.find((host) => host.name === name) ?? this.hosts.at(-1)!;
  }

  /** A line or table of the program's own. */
  private note(text: string): void {
    if (text.startsWith(PHASE)) this.begin(text.slice(PHASE.length));
    else if (!this.notes.has(text)) this.print(text);
    this.notes.add(text);
  }

  /** The engine repeats for the stack what a resource has reported. */
  private complain(severity: "error" | "warning", markedUp: string): void {
    const said = plain(markedUp)
      // What a step itself says comes after this.
      .replace(/^Process exited with status \d+: running ".*":\n/, "")
      .replace(`exit status 1: running "${STOPS}":\n`, "")
      .trim();
    const text = `${severity}: ${said}`;
    if (
      /^error: ((update|preview|destroy) failed|BAIL: run bailed)$/.test(text) ||
      this.complaints.has(text)
    )
      return;
    // The program repairs what they left.
    if (/^Attempting to deploy or update resources with \d+ pending/.test(said)) return;
    // It belongs to, or needs the id of, something that failed before.
    const follows =
      /Missing required argument|registration isn't pending/.test(said) &&
      /^error/m.test([...this.complaints].join("\n"));
    this.complaints.add(text);
    // The command ends with a refusal, on standard error.
    if (!follows && !this.isStopping && !isRefusal(text)) this.print(text);
  }

  private report(host: Host): void {
    host.reported = true;
    this.print(`  ${host.name || "the cloud"}: ${steps([host])} done`);
  }

  /** What runs now. */
  private show(): void {
    const busy = this.hosts.filter(({ running }) => running.size > 0);
    if (busy.length === 0) return;
    const all = `  ${seconds(this.started)}: ${steps(this.hosts)} done`;
    if (this.stream.isTTY) {
      const { columns, rows } = this.stream;
      const lines = [all, ...busy.map(runningOn)].slice(0, rows - 2);
      this.clear();
      this.stream.write(lines.map((line) => `${line.slice(0, columns - 1)}\n`).join(""));
      this.drawn = lines.length;
    } else if (Date.now() - this.lastLine > QUIET_MS) {
      const [oldest] = busy.flatMap(({ running }) => [...running]).sort(([, a], [, b]) => a - b);
      this.print(`${all}; ${oldest![0]} runs longest, ${seconds(oldest![1])}`);
    }
  }

  private clear(): void {
    if (this.drawn === 0) return;
    readline.moveCursor(this.stream, 0, -this.drawn);
    readline.clearScreenDown(this.stream);
    this.drawn = 0;
  }
}

const hasTexts = (each: Pick<ResourceState, "type" | "urn">): boolean =>
  each.type === CLOUD || isLibrary(each);

/** Without the texts that no bundle needs. */
function stateOf({ inputs, outputs, type, urn }: StepEventStateMetadata): ResourceState {
  const isNeeded = isBundle({ inputs }) || hasTexts({ type, urn });
  return { type, urn, ...(isNeeded && { inputs }), ...(type === CLOUD && { outputs }) };
}

function plain(markedUp: string): string {
  return markedUp.replace(/<\{%[^%]*%\}>/g, "").trimEnd();
}

function runningOn({ name, running }: Host): string {
  const names = [...running].map(
    ([step, since]) => `${name ? step.slice(0, -name.length - 1) : step} ${seconds(since)}`,
  );
  return `  ${name.padEnd(8)} ${names.join(", ")}`;
}

/** `3 of 20 steps`; without a preview nobody knows of how many. */
function steps(hosts: readonly Host[]): string {
  const sum = (key: "done" | "planned"): number => hosts.reduce((all, host) => all + host[key], 0);
  const [done, planned] = [sum("done"), sum("planned")];
  return done < planned ? `${done} of ${planned} steps` : plural(done, "step");
}

function seconds(since: number): string {
  return `${Math.round((Date.now() - since) / 1000)} s`;
}

/** One line for all hosts on which the same happens: `~ haproxy-start  ctl1 ctl2 ctl3`. */
export function changeLines(
  changes: ReadonlyMap<string, OpType>,
  hosts: readonly string[],
): string[] {
  const lines = new Map<string, string[]>();
  for (const [name, op] of changes) {
    const host = hostIn(name, hosts) ?? "";
    const what = `${SYMBOLS[op]} ${host ? name.slice(0, -host.length - 1) : name}`;
    remember(lines, what, () => []).push(host);
  }
  return [...lines].map(([what, on]) => `  ${what}  ${on.sort().join(" ")}`.trimEnd());
}
