import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { type Connection, type Failure, probe } from "../access/probe";
import { RUNNER } from "../core/document";
import { stretched } from "../core/time";
import type { Host } from "../core/host";

/** Finds out whether the steps that run on a host can still end. All times are seconds, chosen, and stretched by `timeFactor`. */

/** Between two looks at a host. Most steps end before the first. */
export const PAUSE = 15;
/** For one login to a busy host. */
const LOGIN = 30;
/** For a host to answer before a step. A lab's host that was fenced is back after 15 to 25. */
const BEFORE_STEP = 30;
/** For a host to answer again during a step. A sign of life counts for as long. */
const DURING_STEP = 60;
/** Looks in a row that find no runner, until a step counts as lost. */
const IDLE_LOOKS = 4;

/** Counts the runners, whose name the kernel cuts off, and each sudo that is about to start one. Prints nothing if /proc hides them. */
const COUNT_RUNNERS = `test -r /proc/1/comm && cat /proc/[0-9]*/comm 2>/dev/null | grep -cxE '${path.basename(RUNNER).slice(0, 15)}|sudo'`;

export type Watched = Pick<Host, "name" | "connection">;

/** A remote command. */
export interface Work {
  readonly name: string;
  /** For one try, already stretched. */
  readonly seconds: number;
  readonly usesRunner: boolean;
  /** It waits for a host that boots. So only its time limit ends it. */
  readonly awaitsBoot?: boolean;
}

interface Run extends Work {
  readonly began: number;
  idleLooks: number;
}

/** What a look at the host found. */
interface Look {
  /** For the operator: why no step can run there. */
  readonly error?: string;
  readonly isSilent?: boolean;
  readonly isIdle?: boolean;
}

const now = (): number => performance.now() / 1000;

export class HostWatch {
  private readonly runs = new Map<string, Run>();
  private watching: AbortController | undefined;
  private heard = -Infinity;
  /** Why it doesn't answer during a step. */
  private silence: string | undefined;
  /** Stays if it has failed, so that the host's steps wait for it together, and once. */
  private asked: Promise<boolean> | undefined;
  private isAsking = false;

  constructor(private readonly host: Watched) {}

  /** Whether a step may be sent to it. If not, the operator has been told why. */
  isReady(): Promise<boolean> {
    const isKnown = !this.asked && !this.silence && now() - this.heard < stretched(DURING_STEP);
    return isKnown ? Promise.resolve(true) : this.answers();
  }

  /** The same without trust in earlier signs of life. */
  answers(): Promise<boolean> {
    return (this.asked ??= this.ask());
  }

  begin(work: Work): void {
    this.runs.set(work.name, { ...work, began: now(), idleLooks: 0 });
    if (this.watching) return;
    const { signal } = (this.watching = new AbortController());
    this.watch(signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }

  end(name: string, hasSucceeded: boolean): void {
    if (hasSucceeded) [this.heard, this.silence] = [now(), undefined];
    this.runs.delete(name);
    if (this.runs.size > 0) return;
    this.watching?.abort();
    this.watching = undefined;
  }

  /** Why its steps will never end. Empty without steps, and undefined as long as one of them may. */
  get errors(): string[] | undefined {
    const errors = [...this.runs.values()].map((run) => this.errorOf(run));
    if (this.isAsking || !errors.every((each) => each !== undefined)) return undefined;
    return [...new Set(errors)];
  }

  private errorOf({ began, idleLooks, name, seconds }: Run): string | undefined {
    const host = this.host.name;
    if (this.silence) return this.silence;
    if (idleLooks >= IDLE_LOOKS)
      return `${host} no longer runs ${name}, and its result never arrived. Fix: see whether the host has restarted or lost its network, then run ./cloud up again`;
    if (now() - began > seconds)
      return `expected ${host} to end ${name} within ${seconds} s, got no result. Fix: look for a hung process or disk on the host, then run ./cloud up again`;
    return undefined;
  }

  private async ask(): Promise<boolean> {
    this.isAsking = true;
    const { error } = await this.look(BEFORE_STEP);
    this.isAsking = false;
    if (error === undefined) this.asked = undefined;
    else await pulumi.log.error(error);
    return error === undefined;
  }

  private async watch(signal: AbortSignal): Promise<void> {
    for (;;) {
      await setTimeout(1000 * stretched(PAUSE), undefined, { signal, ref: false });
      const old = [...this.runs.values()].filter(
        ({ awaitsBoot, began }) => !awaitsBoot && now() - began > stretched(PAUSE),
      );
      if (old.length === 0) continue;
      const { error, isIdle, isSilent } = await this.look(DURING_STEP, signal);
      for (const run of old) run.idleLooks = isIdle && run.usesRunner ? run.idleLooks + 1 : 0;
      if (isSilent && !this.silence)
        void pulumi.log.warn(`${this.host.name} has stopped answering during a step`);
      // A host that refuses a new login still serves the old ones.
      this.silence = isSilent ? error : undefined;
    }
  }

  /** Logs in, and tries a silent host again for some seconds. */
  private async look(patience: number, signal?: AbortSignal): Promise<Look> {
    const connection = await new Promise<Connection>((resolve) =>
      pulumi.output(this.host.connection).apply(resolve),
    );
    const end = now() + stretched(patience);
    // At least twice: it may have been this machine that stood still.
    for (let tries = 1; ; tries++) {
      const answer = await probe(connection, COUNT_RUNNERS, stretched(LOGIN), signal);
      if (typeof answer === "string") {
        this.heard = now();
        return { isIdle: answer.trimEnd().split("\n").at(-1) === "0" };
      }
      // It says nothing about the host, and the plugin may still get in.
      if (answer.problem === "other" || answer.problem === "sudo") return {};
      const isSilent = answer.problem === "down" || answer.problem === "bastion";
      if (!isSilent || (tries > 1 && now() > end))
        return { error: explained(this.host, connection, answer), isSilent };
      await setTimeout(1000 * stretched(2), undefined, { signal });
    }
  }
}

function explained({ name }: Watched, connection: Connection, failure: Failure): string {
  const { atBastion, detail, offered, problem } = failure;
  const {
    host,
    port = 22,
    user = "root",
  } = (atBastion ? connection.proxy : undefined) ?? connection;
  const [who, where] = [atBastion ? `the bastion of ${name}` : name, `${host}:${port}`];
  if (problem === "host-key")
    return `${who} has another host key on ${where}${offered ? `, ${offered}` : ""}. Fix: if it was reinstalled, set the key that its console shows. If not, find out which machine answers there`;
  if (problem === "login")
    return `${who} refuses the login of ${user} on ${where}. Fix: add the deployment's public key to that account's authorized_keys, then run ./cloud up again`;
  const reason = detail.split(": ").at(-1)!;
  return `${who} does not answer on ${where} (${reason.charAt(0).toLowerCase()}${reason.slice(1)}). Fix: start it, then run ./cloud up again`;
}
