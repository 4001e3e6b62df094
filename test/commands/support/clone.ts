import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import { linkProject } from "../../../cli/project/room";
import { PACKAGE } from "../../../components/util/paths";
import { collect } from "../../../components/util/process";
import { quoted } from "../../../components/util/text";
import { dependencies, devDependencies } from "../../../package.json";

export const STACK_FILE = "Pulumi.dev.yaml";

/** The smallest cloud. */
const COMMITTED = `# A comment that Pulumi would keep, and spaces that it would not.
config:
  openstack-ha:backend:   lab
  openstack-ha:highAvailability: false
  openstack-ha:networks:
    management: {cidr: 10.94.0.0/24}
    tunnel: {cidr: 10.94.1.0/24}
    storage: {cidr: 10.94.2.0/24}
    external: {cidr: 10.94.3.0/24, gateway: 10.94.3.1}
  openstack-ha:vips: {internal: 10.94.0.10, public: 10.94.3.10}
  openstack-ha:hosts:
    - {name: ctl1, roles: [controller], id: 11, failureDomain: rack1}
`;

export interface Typed {
  readonly status: number | null;
  readonly stdout: string;
  /** On both streams. */
  readonly said: string;
}

/** A fresh clone of a person who has chosen no backend and no passphrase. The engine is real. Its plugins and `ssh` reach no host. */
export class Clone {
  readonly outside = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-clone-")));
  readonly folder = path.join(this.outside, "clone");
  /** Where `./cloud` keeps the state and the passphrase. */
  readonly own = path.join(this.outside, "state/openstack-ha");
  readonly programs = path.join(this.outside, "programs");
  readonly env: NodeJS.ProcessEnv = {
    ...Object.fromEntries(
      Object.entries(process.env).filter(
        ([name]) => !/^(STACK$|PULUMI_(STACK|CONFIG_|ACCESS_|BACKEND_|IGNORE_AMBIENT))/.test(name),
      ),
    ),
    // Pulumi prefers plugins on PATH to installed ones.
    PATH: `${this.programs}:${process.env.PATH!}`,
    PULUMI_CREDENTIALS_PATH: path.join(this.outside, "logins"),
    XDG_STATE_HOME: path.dirname(this.own),
    OPENSTACK_HA_STATE: path.join(this.outside, "lab"),
    OPENSTACK_HA_SKIP: "health,first-server",
  };

  constructor(t?: ExecutionContext) {
    t?.teardown(() => {
      this.remove();
    });
    linkProject(PACKAGE, this.folder);
    this.checkOut();
    fs.mkdirSync(this.programs);
    this.program("ssh", "exit 255");
    const versions = { ...dependencies, ...devDependencies };
    for (const name of ["command", "openstack"] as const) {
      const provider = path.join(PACKAGE, "test/engine/released/provider.ts");
      const words = [process.execPath, "--require", require.resolve("tsx/cjs"), provider];
      this.program(
        `pulumi-resource-${name}`,
        `exec ${words.map(quoted).join(" ")} ${versions[`@pulumi/${name}`]} "" "$@"`,
      );
    }
  }

  program(name: string, script: string): void {
    fs.writeFileSync(path.join(this.programs, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  /** What `git checkout` does to the stack file. */
  checkOut(): void {
    this.write(COMMITTED);
  }

  get isClean(): boolean {
    return this.read() === COMMITTED;
  }

  /** Runs what a person types, without a terminal. */
  async attempt(line: string, input = ""): Promise<Typed> {
    const options = { cwd: this.folder, env: this.env, input };
    const { status, stdout, stderr } = await collect("bash", ["-ec", line], options);
    return { status, stdout, said: stdout + stderr };
  }

  /** @throws Error if it fails. */
  async run(line: string, input = ""): Promise<Typed> {
    const typed = await this.attempt(line, input);
    if (typed.status !== 0) throw new Error(`${line} failed:\n${typed.said.slice(-6000)}`);
    return typed;
  }

  read(file = STACK_FILE): string {
    return fs.readFileSync(path.join(this.folder, file), "utf8");
  }

  write(text: string, file = STACK_FILE): void {
    fs.writeFileSync(path.join(this.folder, file), text);
  }

  remove(): void {
    fs.rmSync(this.outside, { recursive: true });
  }
}

/** Whether a folder that is a backend has the stack `dev`. */
export function hasStack(backend: string): boolean {
  return fs.existsSync(path.join(backend, ".pulumi/stacks/openstack-ha/dev.json"));
}
