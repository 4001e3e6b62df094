import { randomBytes } from "node:crypto";
import { hasCompute } from "../../components/services";
import { firstServers } from "../../components/guards/first-server";
import { checkHosts, hostLife } from "../../components/guards/host-life";
import { PARALLEL, pulumi } from "../project/pulumi";
import { writeCredentials } from "../../components/access/credentials";
import { noteUnfinished, removeLeftovers } from "../../components/guards/leftovers";
import { precheck, table as findingsTable } from "../../components/guards/precheck";
import { healthWithin, table } from "../../components/guards/health";
import { plural } from "../../components/core/text";
import { validCloud } from "../../components/guards/certificate";
import { announce, ask } from "../terminal";
import { COULD_NOT_RUN, FOUND_PROBLEM, Problem } from "../program";
import { openStack, operate, POLICIES } from "../project/engine";
import { hasLab, resume } from "./lab";
import { changeLines, Progress } from "../progress";
import { stackSecrets } from "../project/state";

interface Options {
  readonly yes?: boolean;
  readonly skipPolicies?: boolean;
  readonly skipPrecheck?: boolean;
  readonly skipFirstServer?: boolean;
}

/** Seconds in which services may still start after the last step. */
const HEALTHY_SECONDS = 180;

export async function run(name: string, options: Options): Promise<number> {
  const { known, pending, stack } = await openStack(name);
  const cloud = validCloud(name);
  announce(cloud);
  ensureSeed(name, known);
  const isLab = cloud.backend === "lab";
  // The state says that the lab's hosts exist; only this machine knows whether they run. One that is reinstalled or absent stays off.
  const absent = cloud.hosts.filter(({ state }) => state === "absent");
  const off = [...hostLife(known, cloud).rebuilt, ...absent].map((host) => host.name);
  if (isLab && hasLab(name) && (await resume(name, off)) !== 0)
    throw new Error("the lab's hosts did not start, see above");
  const hosts = cloud.hosts.map((host) => host.name);
  const progress = new Progress(name, "up", hosts);
  if (cloud.backend === "inventory" && !options.skipPrecheck) {
    progress.begin("precheck");
    const findings = await precheck(name);
    progress.print(findingsTable(cloud, findings));
    if (findings.some(({ level }) => level === "error")) return FOUND_PROBLEM;
  }
  if (pending) noteUnfinished(name);
  await removeLeftovers(name);
  const { lines } = await checkHosts(cloud, known, true);
  for (const line of lines) progress.print(`  ${line}`);

  const asks = !isLab && !options.yes;
  // At the end of an update the policies come too late.
  const previews = !options.skipPolicies || asks;
  if (previews) {
    progress.begin("preview");
    const policyPacks = options.skipPolicies ? [] : POLICIES;
    await operate(progress, (engine) => stack.preview({ ...engine, diff: asks, policyPacks }));
    if (asks && progress.findsChanges) {
      for (const line of changeLines(progress.changes, hosts)) progress.print(line);
      const question = `${plural(progress.changes.size, "change")} to ${name}, details in ${progress.logFile}. Apply? [y/N]`;
      if (!(await ask(question, /^y(es)?$/i))) return COULD_NOT_RUN;
    }
  }
  const changes = !previews || progress.findsChanges;
  if (changes) {
    progress.begin("deploy");
    // If a host is down, the others are changed. But a host that leaves stays until all steps have succeeded.
    const continueOnError = known.every((host) => hosts.includes(host.name));
    try {
      await operate(progress, (engine) =>
        stack.up({ ...engine, continueOnError, parallel: PARALLEL }),
      );
    } catch (error) {
      try {
        noteUnfinished(name, progress.failedUpdates);
      } catch {
        progress.print("warning: if you take this change back, run ./cloud drift --repair");
      }
      throw error;
    }
  } else progress.print("  nothing to change");
  progress.begin("credentials");
  writeCredentials(cloud);
  progress.begin("health");
  const health = await healthWithin(cloud, HEALTHY_SECONDS, (line) => {
    progress.print(line);
  });
  progress.print(table(cloud, health));
  if (health.some(({ ok }) => !ok)) return FOUND_PROBLEM;
  if (isLab && progress.creates && !options.skipFirstServer) {
    progress.begin("test servers");
    await firstServers(cloud).catch((error: unknown) => {
      throw new Problem((error as Error).message, { cause: error });
    });
  }
  progress.end();
  const next =
    progress.creates && hasCompute(cloud) ? " To start a server: ./cloud launch web" : "";
  progress.print(`\nThe cloud ${name} is ready.${next}`);
  return 0;
}

/** Passwords and keys are derived from it, so a cloud that exists must keep its seed. */
export function ensureSeed(stack: string, known: readonly unknown[]): void {
  if (stackSecrets(stack).seed !== undefined) return;
  if (known.length > 0)
    throw new Error(
      `expected the seed of this cloud in Pulumi.${stack}.yaml, got none. Fix: restore the file, or get the last one that was deployed: ./cloud run pulumi config refresh`,
    );
  const seed = randomBytes(48).toString("base64");
  pulumi(["config", "set", "--stack", stack, "--secret", "openstack-ha:seed"], seed);
}
