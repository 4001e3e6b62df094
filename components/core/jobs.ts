import * as path from "node:path";
import type { Cloud, HostConfig } from "../config";
import { versionOf } from "../secrets/versions";
import { RUNNER, scriptFile, sortedJson, type StepContent } from "./document";
import { digest, lines, unitPath } from "../util/render";
import type { ServiceFiles } from "./service";

/** Work that a host does by itself: a timer has the step runner run a stored document, with its functions, secrets and time limit. */

export interface OnHost {
  readonly cloud: Cloud;
  readonly host: HostConfig;
}

/** A script for the step runner. */
export interface Task extends Pick<StepContent, "params" | "secrets"> {
  readonly service: string;
  readonly stage: string;
  readonly scripts: readonly string[];
  /** Seconds. */
  readonly timeout: number;
}

/** @param textOf What the document has in place of each script. */
export function taskDocument(
  { cloud, host }: OnHost,
  { params = {}, scripts, secrets = [], service, stage, timeout }: Task,
  textOf = scriptFile,
): object {
  const { timeFactor } = cloud;
  return {
    step: { service, stage, host: host.name, timeout: timeout * timeFactor, timeFactor },
    params,
    secrets: Object.fromEntries(secrets.map((name) => [name, versionOf(cloud, name)])),
    script: scripts.map((name) => textOf(name)).join("\n"),
  };
}

export const jobFolder = (job: string): string => `/usr/local/lib/openstack-ha/jobs/${job}`;

/** The path of a site's script differs from one machine to the next, and the plan must not. */
function storedPath(job: string, script: string): string {
  const name = path.isAbsolute(script)
    ? `site/${digest(scriptFile(script))}-${path.basename(script)}`
    : script;
  return `${jobFolder(job)}/${name}`;
}

/** The scripts are files of their own, so that a preview shows their changed lines. */
export function scriptsOf(job: string, scripts: readonly string[]): ServiceFiles {
  return Object.fromEntries(
    scripts.map((name) => [storedPath(job, name), { content: scriptFile(name) }]),
  );
}

/** Not `openstack-ha-*`: a job that failed needs a person, but its host is healthy. */
export const jobUnit = (job: string): string => `openstack-job-${job}`;

export interface Job {
  readonly name: string;
  readonly description: string;
  /** Lines for the section Timer. */
  readonly when: readonly string[];
  /** Becomes the command's standard input. */
  readonly work?: Task | Task[];
  /** Default: the step runner. */
  readonly command?: string;
  /** More lines for the section Service. */
  readonly options?: readonly string[];
}

export function jobFiles(
  where: OnHost,
  { command = RUNNER, description, name, options = [], when, work }: Job,
): ServiceFiles {
  const input = `${jobFolder(name)}/work.json`;
  const stored = (task: Task): object =>
    taskDocument(where, task, (script) => `. ${storedPath(name, script)}`);
  return {
    ...(work && {
      ...scriptsOf(
        name,
        [work].flat().flatMap(({ scripts }) => scripts),
      ),
      [input]: { content: sortedJson(Array.isArray(work) ? work.map(stored) : stored(work)) },
    }),
    [unitPath(jobUnit(name))]: {
      content: lines(
        "[Unit]",
        `Description=${description}`,
        "",
        "[Service]",
        "Type=oneshot",
        `ExecStart=${command}`,
        ...(work ? [`StandardInput=file:${input}`, "StandardOutput=journal"] : []),
        ...options,
      ),
    },
    [`/etc/systemd/system/${jobUnit(name)}.timer`]: {
      content: lines("[Timer]", ...when, "", "[Install]", "WantedBy=timers.target"),
    },
  };
}

export const timersOf = (...jobs: readonly string[]): string[] =>
  jobs.map((job) => `${jobUnit(job)}.timer`);
