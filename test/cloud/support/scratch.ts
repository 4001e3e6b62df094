import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { withoutSecrets } from "../../../cli/project/room";
import { ROOT, cloudFolder } from "../../../components/util/paths";

/** Leave the stack after the tests, and use it again in the next run. */
const KEEP = process.env.KEEP_LAB === "1";

/** The file of a committed stack without its secrets, on other subnets. @param prefix First two numbers, such as `10.82.`. */
export function committed(prefix: string, stack = "dev", ownPrefix = "10.77."): string {
  const text = fs.readFileSync(path.join(ROOT, `Pulumi.${stack}.yaml`), "utf8");
  // The Debian image takes minutes to build and to boot. The shared lab has it.
  return withoutSecrets(text.replaceAll(ownPrefix, prefix).replace(/.*debianImage.*\n/, ""));
}

/**
 * A stack of its own for a test or a bench, with its state in a temporary folder, so that a person's own lab can stand
 * beside it.
 */
export class Scratch {
  /** Everything that was printed to a person so far. */
  console = "";
  /** Its file. */
  readonly config: string;
  /** It is left from an earlier run. */
  readonly isKept: boolean;
  private readonly backend: string | undefined;
  private readonly environment: NodeJS.ProcessEnv;

  /** @param text What its file says. Without it, the stack exists in this project and this environment, and stays. */
  constructor(
    readonly stack: string,
    text?: string,
  ) {
    this.config = path.join(ROOT, `Pulumi.${stack}.yaml`);
    if (text === undefined) {
      [this.isKept, this.environment] = [true, process.env];
      return;
    }
    const prefix = path.join(os.tmpdir(), "openstack-ha-backend-");
    this.backend = KEEP ? prefix + stack : fs.mkdtempSync(prefix);
    this.isKept = KEEP && fs.mkdirSync(this.backend, { recursive: true }) === undefined;
    if (!this.isKept) fs.writeFileSync(this.config, text);
    this.environment = {
      ...process.env,
      STACK: stack,
      PULUMI_BACKEND_URL: `file://${this.backend}`,
      PULUMI_CONFIG_PASSPHRASE: "scratch",
    };
    // Also for what reads the stack in this very process.
    Object.assign(process.env, this.environment);
  }

  /** A command of ./cloud, shown as it goes: a lab takes minutes. */
  cloud(...args: string[]): Promise<number | null> {
    return this.show("./cloud", ...args);
  }

  /** The same for any command. */
  async show(command: string, ...args: string[]): Promise<number | null> {
    return (await this.run(command, args, true)).status;
  }

  /** A command of ./cloud, for what it prints. */
  output(...args: string[]): Promise<Done> {
    return this.run("./cloud", args, false);
  }

  /** The pulumi command on this stack. */
  pulumi(...args: string[]): Promise<Done> {
    // What comes after `--` is nobody's option.
    const end = args.includes("--") ? args.indexOf("--") : args.length;
    const all = args.toSpliced(end, 0, "--stack", this.stack);
    return this.run("pulumi", all, false);
  }

  /**
   * Start `up`, and kill its whole process group when so many resources are there, or when its log matches.
   * @returns how many seconds it had run.
   * @throws Error if it ended before.
   */
  async killedUp(point: number | RegExp, ...flags: string[]): Promise<number> {
    const start = Date.now();
    const log = path.join(cloudFolder(this.stack), "up.log");
    fs.rmSync(log, { force: true });
    const child = spawn("./cloud", ["up", ...flags], {
      cwd: ROOT,
      detached: true,
      env: this.environment,
      stdio: ["ignore", "inherit", "inherit"],
    });
    const isThere = (text: string): boolean =>
      typeof point === "number"
        ? (text.match(/ created( |$)/gm) ?? []).length >= point
        : point.test(text);
    while (!fs.existsSync(log) || !isThere(fs.readFileSync(log, "utf8"))) {
      if (child.exitCode !== null)
        throw new Error(`up ended before it had got to ${String(point)}`);
      await setTimeout(200);
    }
    if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    return (Date.now() - start) / 1000;
  }

  /**
   * Take everything of it away.
   * @throws Error if that failed: what is left would spoil the next one of the same name.
   */
  async dispose(): Promise<void> {
    if (KEEP || this.backend === undefined) return;
    const status = await this.cloud("destroy", "--yes");
    if (status !== 0)
      throw new Error(
        `destroying ${this.stack} ended with ${String(status)}; its lab may be left, and its state is in ${this.backend}`,
      );
    fs.rmSync(this.config, { force: true });
    fs.rmSync(this.backend, { recursive: true, force: true });
  }

  /** Asynchronous, because a test may request tokens meanwhile. */
  private run(command: string, args: readonly string[], show: boolean): Promise<Done> {
    return new Promise((resolve, reject) => {
      const child = spawn(command, args, {
        cwd: ROOT,
        env: this.environment,
        stdio: ["ignore", "pipe", "pipe"],
      });
      let stdout = "";
      child.stdout.on("data", (data: Buffer) => {
        stdout += data.toString();
        this.console += data.toString();
        if (show) process.stderr.write(data);
      });
      child.stderr.on("data", (data: Buffer) => {
        this.console += data.toString();
        process.stderr.write(data);
      });
      child.on("error", reject);
      child.on("close", (status) => {
        resolve({ status, stdout });
      });
    });
  }
}

export interface Done {
  readonly status: number | null;
  readonly stdout: string;
}
