import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { execute } from "../../components/util/process";
import { followOwnState } from "./backend";
import { stackFile } from "./stack-file";
import { ROOT, scriptPath } from "../../components/util/paths";

/** The environment that the command was started in. */
export const INHERITED: Readonly<NodeJS.ProcessEnv> = { ...process.env };

/**
 * Gives this process the toolchain, state backend and passphrase of scripts/env, which installs a missing toolchain.
 * @param command Pulumi's own commands can create the stack's file, so `run` works without one.
 * @returns false if the command has already run, in another process.
 */
export async function enter(stack: string, command: string): Promise<boolean> {
  // There is no project yet.
  if (command === "init") return true;
  const there = fs.existsSync(path.join(ROOT, `Pulumi.${stack}.yaml`));
  const isForPulumi = ["env", "run"].includes(command);
  const config = isForPulumi && !there ? {} : stackFile(stack);
  useToolchain(config["openstack-ha:backend"], { creates: isForPulumi });
  // It may name the organization.
  process.env.PULUMI_STACK = process.env.STACK ?? stack;
  if (fs.existsSync(path.join(ROOT, "Pulumi.yaml"))) followOwnState(stack);
  const { authority, name } = (config["openstack-ha:tls"] ?? {}) as Record<string, string>;
  const vips = (config["openstack-ha:vips"] ?? {}) as Record<string, string>;
  askDirectly([...Object.values(vips), name]);
  return authority === undefined || command === "env" || (await trusts(path.join(ROOT, authority)));
}

/** @param creates Also makes the default backend's folder and the passphrase, if they are used and missing. */
export function useToolchain(backend: unknown, { creates = false, folder = ROOT } = {}): void {
  const parts = [
    ...(creates ? [] : ["--no-create"]),
    ...(backend === "libvirt" ? ["libvirt"] : []),
  ];
  const shell = 'set -e; environment=$("$@"); eval "$environment"; exec env -0';
  const { status, stdout } = spawnSync(
    "bash",
    ["-c", shell, "environment", scriptPath("env"), ...parts],
    {
      cwd: folder,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  if (status !== 0) throw new Error("the toolchain could not be set up, see above");
  // It also takes some away.
  for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
  for (const line of stdout.split("\0").filter(Boolean)) {
    const [name, ...value] = line.split("=");
    process.env[name!] = value.join("=");
  }
}

/** A company's proxy doesn't reach the cloud's APIs. One by SSH (socks5://) is there for them. */
function askDirectly(names: readonly (string | undefined)[]): void {
  const { env } = process;
  const proxies = [env.HTTP_PROXY, env.http_proxy, env.HTTPS_PROXY, env.https_proxy];
  if (proxies.every((proxy) => (proxy ?? "socks").startsWith("socks"))) return;
  const all = [env.NO_PROXY ?? env.no_proxy, ...names].filter(Boolean).join(",");
  env.NO_PROXY = env.no_proxy = all;
}

/** Node reads a certificate authority only when it starts: where it did not, the command runs in another process. */
async function trusts(authority: string): Promise<boolean> {
  if (process.env.NODE_EXTRA_CA_CERTS === authority) return true;
  process.env.NODE_EXTRA_CA_CERTS = authority;
  const args = [...process.execArgv, ...process.argv.slice(1)];
  process.exitCode = await execute(process.execPath, args);
  return false;
}
