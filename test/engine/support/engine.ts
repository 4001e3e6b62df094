import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { Outcome as Ended } from "../../../components/util/process";
import { stackFileText, type Options, SEED } from "../../fixtures/config/fixtures";
import { runPulumi } from "../../../components/core/pulumi";
import { linkProject, ownEnvironment } from "../../../cli/project/room";
import { type FirstValues, newestValues } from "../../../components/config/first-values";

/** The real engine on this program, in a project folder, a state backend and a lab's folder of a test's own. */

export const REPOSITORY = path.join(__dirname, "../../..");

export interface Outcome extends Ended {
  readonly milliseconds: number;
}

/** @throws Error that says how to get the toolchain, if it is not there. */
export function needPulumi(): void {
  const found = spawnSync("pulumi", ["version"], { encoding: "utf8" });
  if (found.status !== 0) {
    throw new Error(
      'expected pulumi on the PATH, got none. Fix: run these tests by `npm test engine`, or first: eval "$(scripts/env)"',
    );
  }
}

export class Project {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-engine-"));
  /** The project: this repository by links, but for what Pulumi writes to. */
  readonly work = path.join(this.folder, "work");
  /** Where the lab would keep its state. */
  readonly labState = path.join(this.folder, "lab-state");
  private readonly backend = path.join(this.folder, "backend");

  private constructor(private readonly firstValues: FirstValues) {
    fs.mkdirSync(this.backend);
    linkProject(REPOSITORY, this.work);
  }

  /** A project with an empty stack. @param firstValues Default: today's release, with TLS between the hosts. */
  static async open(stack: string, firstValues = newestValues()): Promise<Project> {
    needPulumi();
    const project = new Project(firstValues);
    const made = await project.pulumi("stack", "init", stack, "--no-select");
    if (made.status !== 0) throw new Error(made.stderr);
    return project;
  }

  get environment(): NodeJS.ProcessEnv {
    return ownEnvironment({
      backend: this.backend,
      labState: this.labState,
      passphrase: "engine-test",
      firstValues: this.firstValues,
    });
  }

  /** Runs pulumi; a wrapper comes before it on the command line. */
  async run(wrapper: readonly string[], ...args: readonly string[]): Promise<Outcome> {
    const started = Date.now();
    const ended = await runPulumi(args, { folder: this.work, env: this.environment, wrapper });
    return { ...ended, milliseconds: Date.now() - started };
  }

  pulumi(...args: readonly string[]): Promise<Outcome> {
    return this.run([], ...args);
  }

  /** The salt that the stack's passphrase goes with; without it no stack file is this stack's. */
  private salt(stack: string): string {
    const text = fs.readFileSync(path.join(this.work, `Pulumi.${stack}.yaml`), "utf8");
    return /^encryptionsalt: .*$/m.exec(text)![0];
  }

  /** Writes a stack file, and returns its path for `--config-file`. */
  configFile(stack: string, name: string, options: Options): string {
    const file = path.join(this.folder, `${name}.yaml`);
    fs.writeFileSync(file, `${stackFileText(options)}${this.salt(stack)}\n`);
    return file;
  }

  /** The same with a seed. */
  async seededFile(stack: string, name: string, options: Options): Promise<string> {
    const file = this.configFile(stack, name, options);
    const done = await this.pulumi(
      ...["config", "set", "--stack", stack, "--config-file", file, "--secret"],
      ...["openstack-ha:seed", SEED],
    );
    if (done.status !== 0) throw new Error(done.stderr);
    return file;
  }

  /** All that the backend keeps of its stacks, history and backups included. */
  stateFiles(): Map<string, string> {
    return new Map(
      fs
        .readdirSync(this.backend, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => path.join(entry.parentPath, entry.name))
        .map((file) => [path.relative(this.backend, file), fs.readFileSync(file, "utf8")]),
    );
  }

  close(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Parts of secrets that must not be anywhere: whole values, and, of keys of many lines, each line. */
export function tellTales(secrets: ReadonlyMap<string, string>): [string, string][] {
  return [...secrets].flatMap(([name, value]) =>
    value
      .split("\n")
      .filter((line) => line.length >= 12 && !line.startsWith("-----"))
      .map((line): [string, string] => [name, line]),
  );
}
