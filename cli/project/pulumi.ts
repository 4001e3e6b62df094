import * as fs from "node:fs";
import * as path from "node:path";
import { collect, type Outcome } from "../../components/core/process";
import { spawnSync } from "node:child_process";
import { ROOT } from "../../components/core/paths";

/** Runs Pulumi, also in a temporary project, for previews that must not touch the real state. */

/** Most steps wait for something on their host, so as many run at once as there is to do. */
export const PARALLEL = 64;

/** Makes a folder the project of a checkout, by links but for what Pulumi writes to. Stack files are left out. */
export function linkProject(checkout: string, folder: string): void {
  fs.mkdirSync(folder);
  for (const name of fs.readdirSync(checkout)) {
    const [from, to] = [path.join(checkout, name), path.join(folder, name)];
    if (name === "Pulumi.yaml") fs.copyFileSync(from, to);
    else if (!name.startsWith(".") && !name.startsWith("Pulumi.")) fs.symlinkSync(from, to);
  }
}

/** The environment of a person, with a state backend, a passphrase and a lab's folder that are not theirs. */
export function ownEnvironment(
  own: Readonly<{ backend: string; labState: string; passphrase: string }>,
): NodeJS.ProcessEnv {
  return {
    ...process.env,
    OPENSTACK_HA_STATE: own.labState,
    PULUMI_ACCESS_TOKEN: undefined,
    PULUMI_BACKEND_URL: `file://${own.backend}`,
    PULUMI_CONFIG_PASSPHRASE: own.passphrase,
    PULUMI_CONFIG_PASSPHRASE_FILE: undefined,
    PULUMI_SKIP_UPDATE_CHECK: "true",
    SSH_AUTH_SOCK: undefined,
  };
}

/**
 * Runs pulumi in a project's folder; a wrapper comes before it on the command line.
 * @throws Error if there is no such program.
 */
export function runPulumi(
  folder: string,
  environment: NodeJS.ProcessEnv,
  wrapper: readonly string[],
  args: readonly string[],
): Promise<Outcome> {
  // A wrapper may have gone elsewhere.
  const common = ["--cwd", folder, "--non-interactive", "--color", "never"];
  const [program, ...rest] = [...wrapper, "pulumi", ...common, ...args];
  return collect(program!, rest, { cwd: folder, env: environment }).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new Error(`expected ${program!} on the PATH, got none. Fix: eval "$(tools/env)"`);
  });
}

/** What a pulumi command prints; what it complains of goes to this process's own errors. */
export function pulumi(args: readonly string[], input = ""): string {
  const { status, stdout, error } = spawnSync("pulumi", args, {
    cwd: ROOT,
    encoding: "utf8",
    input,
    // A state has some megabytes.
    maxBuffer: 1 << 28,
    stdio: ["pipe", "pipe", "inherit"],
  });
  if (error) throw error;
  if (status !== 0)
    throw new Error(
      `pulumi ${args[0]} failed: see the error above. Fix: if the stack is new, run ./cloud up`,
    );
  return stdout;
}
