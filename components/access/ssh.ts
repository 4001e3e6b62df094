import * as fs from "node:fs";
import * as path from "node:path";
import { asRoot, RUNNER } from "../core/document";
import type { Cloud, HostConfig } from "../config";
import { collect } from "../util/process";
import { quoted } from "../util/text";
import { cloudFolder } from "../util/paths";
import { stretched } from "../core/time";

/** How the tools reach hosts, by ssh. */

export interface Difference {
  /** What is as it is not planned: see the head of scripts/lib/step.py. */
  readonly kind: "file" | "directory" | "state" | "health" | "error";
  readonly what: string;
  readonly found: string;
}

/** What the runner says of one document. */
export interface CheckResult {
  readonly service: string;
  readonly stage: string;
  readonly host: string;
  readonly differences: readonly Difference[];
  /** Details of a healthy service. */
  readonly facts: readonly string[];
}

/** The host was not reached, or its runner did not answer. */
export class HostError extends Error {
  constructor(
    message: string,
    /** Of ssh: 255 is its own, all others are the command's. Null if it took too long. */
    readonly code: number | null,
  ) {
    super(message);
  }
}

const SSH_FAILED = 255;
/** For the login, and for the runner to end checks that hang. */
const ANSWER_SECONDS = 20;

/** Whether ssh did not get to the host at all. */
export function isUnreached(error: unknown): error is HostError {
  return error instanceof HostError && error.code === SSH_FAILED;
}

/** Whether an error of SSH means that the host is gone. On bare metal nothing is deleted, and new hardware has another host key. */
export function isLost({ backend }: Pick<Cloud, "backend">, error: unknown): boolean {
  const { message } = error as Error;
  return isUnreached(error) && (backend === "inventory" || /timed out|no route/i.test(message));
}

/** Whether it was the host's runner that failed, and not the way to the host. */
export function isRunnerFailure(error: unknown): error is HostError {
  return error instanceof HostError && error.code !== null && error.code !== SSH_FAILED;
}

/** @throws Error that says how to get the files that ssh needs. */
export function needHostFiles(stack: string): void {
  if (fs.existsSync(sshConfig(stack))) return;
  throw new Error(
    `there are no credentials in ${path.relative(process.cwd(), cloudFolder(stack))}. Fix: ` +
      "run `./cloud up`, or `./cloud credentials` if the cloud exists",
  );
}

/**
 * Have a host check documents, all over one connection.
 * @param limitSeconds For all of them together. Those that aren't done by then differ by an error, and the others keep their results.
 * @throws HostError
 */
export async function checkOnHost(
  stack: string,
  host: Pick<HostConfig, "name" | "ssh">,
  documents: readonly unknown[],
  limitSeconds: number,
): Promise<CheckResult[]> {
  const within = stretched(limitSeconds);
  // 0: all is as planned; 3: something is not, and the answer says what.
  const answer = await onHost(stack, host, `${RUNNER} --check`, {
    input: JSON.stringify(documents.map((each) => ({ ...(each as object), within }))),
    good: [0, 3],
    limitSeconds: limitSeconds + ANSWER_SECONDS,
  });
  return JSON.parse(answer) as CheckResult[];
}

/**
 * Have a host apply a document outside of Pulumi's plan. Returns the lines of its script's `output`.
 * @throws HostError
 */
export async function applyOnHost(
  stack: string,
  host: Pick<HostConfig, "name" | "ssh">,
  document: object,
  limitSeconds: number,
): Promise<string[]> {
  const answer = await onHost(stack, host, RUNNER, {
    input: JSON.stringify(document),
    limitSeconds,
  });
  return answer.trimEnd().split("\n").slice(1);
}

/**
 * Standard output of a command on a host, run as root.
 * @throws HostError
 */
export async function onHost(
  stack: string,
  host: Pick<HostConfig, "name" | "ssh">,
  command: string,
  options: {
    readonly input?: string;
    readonly good?: readonly number[];
    readonly limitSeconds: number;
  },
): Promise<string> {
  const { input = "", good = [0] } = options;
  const limitSeconds = stretched(options.limitSeconds);
  // sudo takes one command, and no `if`.
  const whole = host.ssh.user === "root" ? command : asRoot(host, `sh -c ${quoted(command)}`);
  const args = ["-F", sshConfig(stack), host.name, whole];
  const timeout = 1000 * limitSeconds;
  const { status, stdout, stderr } = await collect("ssh", args, { input, timeout });
  if (status !== null && good.includes(status)) return stdout;
  const said =
    status === null ? `no answer within ${limitSeconds} s` : stderr.trim().split("\n").at(-1)!;
  throw new HostError(said || `ssh ended with code ${String(status)}`, status);
}

export function sshConfig(stack: string): string {
  return path.join(cloudFolder(stack), "ssh_config");
}
