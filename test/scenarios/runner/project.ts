import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { createInterface } from "node:readline";
import { PACKAGE } from "../../../components/util/paths";
import { type Options, optionsOf } from "../../fixtures/config/fixtures";
import { cleanCommit, hasChanged } from "../../results/git";
import type { Counts } from "../../results/results";
import { FIRST, LAST, SCENARIOS } from "./catalogue";
import { notesOf } from "./notes";
import type { SharedLab } from "./run";
import type { Tap } from "./tap";

const SCRIPT = path.join(__dirname, "project");

/** The shared lab, from outside of its project. */
export class Project implements SharedLab {
  private readonly notes;
  private running: ChildProcess | undefined;
  /** A signal has ended the run: nothing more starts, and no result counts. */
  isInterrupted = false;

  constructor(
    readonly folder: string,
    private readonly tap: Tap,
    private readonly settings: { readonly slow: boolean; readonly ava: readonly string[] },
  ) {
    this.notes = notesOf(folder);
  }

  get exists(): boolean {
    return fs.existsSync(this.notes.stackFile);
  }

  get isUsable(): boolean {
    return fs.existsSync(this.notes.built) && !fs.existsSync(this.notes.spent);
  }

  get options(): Options {
    const file = path.join(this.folder, path.basename(this.notes.stackFile));
    return optionsOf(fs.readFileSync(file, "utf8"));
  }

  /** Whether the installed package is that of this commit. */
  hasCodeOf(commit: string): boolean {
    const installed = fs.readFileSync(this.notes.commit, "utf8");
    const product = ["cli", "components", "examples", "plan", "policy", "scripts", "package.json"];
    // The scenario team runs that page's commands.
    return installed !== "" && !hasChanged([...product, "docs/tenants.md"], installed, commit);
  }

  interrupt(signal: NodeJS.Signals): void {
    this.isInterrupted = true;
    // A terminal has sent the other one to all processes.
    if (signal === "SIGTERM") this.running?.kill();
  }

  async create(): Promise<void> {
    if (this.isInterrupted) throw new Error("the run is interrupted");
    if (this.exists) await this.remove();
    await this.withPackage("create", ...(this.settings.slow ? ["slow"] : []));
  }

  install(): Promise<void> {
    fs.writeFileSync(this.notes.commit, "");
    return this.withPackage("install");
  }

  async remove(): Promise<void> {
    if (!(await this.succeeds("remove")))
      throw new Error(`the lab in ${this.folder} is not removed, see above`);
  }

  prepare(name: string, isHealthy: boolean): Promise<boolean> {
    return this.onLab(`preparing ${name}`, `SCENARIO=${name}`, `IS_HEALTHY=${String(isHealthy)}`);
  }

  isHealthy(): Promise<boolean> {
    return this.onLab("the health check", "SCENARIO=");
  }

  run(name: string): Promise<Counts> {
    fs.rmSync(this.notes.settled, { force: true });
    if (name === LAST || SCENARIOS[name]!.spendsLab) fs.writeFileSync(this.notes.spent, "");
    const ava = ["node_modules/.bin/ava", "--config", "test/scenarios/ava.config.js", "--tap"];
    const command = ["env", "-C", PACKAGE, `SCENARIO=${name}`, ...ava];
    const own = name === FIRST || name === LAST ? [] : this.settings.ava;
    const child = spawn(SCRIPT, ["run", this.folder, ...command, ...own], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.running = child;
    const endsWell = once(child, "close").then(([status]) => status === 0);
    return this.tap.add(name, createInterface(child.stdout), endsWell);
  }

  settle(name: string): void {
    fs.writeFileSync(this.notes.settled, "");
    if (name === FIRST) fs.writeFileSync(this.notes.built, "");
  }

  private async withPackage(verb: string, ...args: readonly string[]): Promise<void> {
    const commit = cleanCommit() ?? "";
    if (!(await this.succeeds(verb, ...args))) throw new Error(`${verb} has failed, see above`);
    fs.writeFileSync(this.notes.commit, commit);
  }

  private async onLab(what: string, ...variables: readonly string[]): Promise<boolean> {
    if (this.isInterrupted) return false;
    const node = [process.execPath, "--require", path.join(PACKAGE, "test/ava/register.js")];
    const began = Date.now();
    const isDone = await this.succeeds(
      "run",
      "env",
      ...variables,
      ...node,
      path.join(__dirname, "on-lab.ts"),
    );
    console.error(`${what} took ${Math.round((Date.now() - began) / 1000)} s`);
    return isDone;
  }

  /** Standard output is for TAP. */
  private async succeeds(verb: string, ...args: readonly string[]): Promise<boolean> {
    this.running = spawn(SCRIPT, [verb, this.folder, ...args], { stdio: ["ignore", 2, 2] });
    return (await once(this.running, "close"))[0] === 0;
  }
}
