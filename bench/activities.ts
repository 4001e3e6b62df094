import * as fs from "node:fs";
import * as path from "node:path";
import type { Guest, Guests } from "../components/access/guests";
import { onHost } from "../components/access/ssh";
import type { HostConfig } from "../components/config";
import { ROOT } from "../components/util/paths";
import { collect } from "../components/util/process";
import { type Lab, longestGap, printed, seconds, untilHealthy } from "../test/support/lab";
import { moveTo } from "./placing";
import { Pinger } from "./watch";

/** What an operator or a user is doing when a fault comes. */
export interface Activity {
  /** Before the clients start. */
  start(): Promise<void>;
  /** Ends at the worst moment for the fault. */
  worstMoment?(): Promise<unknown>;
  /** What became of it, for the table. @throws Error if it can't be finished. */
  result(): Promise<string>;
}

export const LONGEST_WAIT_SECONDS = 1800;

/** A command of ./cloud that the fault interrupts. If it fails, its error has to name a fix, and the same command has to finish the work. */
export class Interrupted implements Activity {
  private first: ReturnType<typeof collect> | undefined;
  private fault = 0;
  private end = 0;

  /** @param isWorst A shell command that succeeds on the host at the worst moment. */
  constructor(
    private readonly lab: Lab,
    private readonly host: HostConfig,
    private readonly command: string,
    private readonly isWorst: string,
  ) {}

  start(): Promise<void> {
    const args = [...this.command.split(" "), "--stack", this.lab.stack];
    this.first = collect("./cloud", args, { cwd: ROOT }).finally(() => (this.end = Date.now()));
    return Promise.resolve();
  }

  async worstMoment(): Promise<void> {
    const input = `until ${this.isWorst}; do sleep 0.1; done`;
    const options = { input, limitSeconds: LONGEST_WAIT_SECONDS };
    const early = await Promise.race([
      onHost(this.lab.stack, this.host, "bash >/dev/null", options).then(() => undefined),
      this.first,
    ]);
    if (early) throw new Error(`${this.command} ended before the fault: ${early.stderr}`);
    this.fault = Date.now();
  }

  async result(): Promise<string> {
    const { status, stderr } = await this.first!;
    const [name, after] = [`\`${this.command.split(" ")[0]!}\``, seconds(this.end - this.fault)];
    if (status === 0) return `${name} goes on, and ends after ${after} s`;
    console.error(stderr.slice(-3000));
    if (!stderr.includes("Fix: ")) throw new Error(`expected ${name} to name a fix, got none`);
    await untilHealthy(this.lab, 600);
    await printed(`${this.command} --stack ${this.lab.stack}`);
    return `${name} fails after ${after} s, and the next one succeeds`;
  }
}

const UP = "up --skip-first-server";

/** An `up` that changes one option. */
export class Change extends Interrupted {
  constructor(
    private readonly target: Lab,
    host: HostConfig,
    private readonly setting: string,
    isWorst: string,
  ) {
    super(target, host, UP, isWorst);
  }

  override async start(): Promise<void> {
    await printed(`config set ${this.setting} --stack ${this.target.stack}`);
    await super.start();
  }
}

/** Takes back what `Change` has set. */
export function restoring(): Record<"setUp" | "tearDown", (lab: Lab) => Promise<unknown>> {
  const file = ({ stack }: Lab): string => path.join(ROOT, `Pulumi.${stack}.yaml`);
  let original = "";
  return {
    setUp: async (lab) => (original = await fs.promises.readFile(file(lab), "utf8")),
    tearDown: async (lab) => {
      await fs.promises.writeFile(file(lab), original);
      await printed(`${UP} --stack ${lab.stack}`);
    },
  };
}

/** One more server, on a second host that the fault hits. */
export class SecondServer implements Activity {
  private server: Guest | undefined;
  private pings: Pinger | undefined;

  constructor(
    private readonly lab: Lab,
    private readonly host: HostConfig,
    private readonly servers: Guests,
  ) {}

  async start(): Promise<void> {
    this.server = await this.servers.boot("second");
    await this.servers.reached(this.server);
    await moveTo([this.host], this.lab, this.servers, this.server);
    this.pings = new Pinger(this.server.floating);
    this.pings.start();
  }

  async result(): Promise<string> {
    await this.servers.reached(this.server!);
    await this.pings!.stop();
    const { samples } = this.pings!;
    const gap = longestGap(samples, samples[0]!.start);
    return `The second host's server is unreachable for ${seconds(gap)} s`;
  }
}
