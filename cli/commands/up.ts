import { hasCompute } from "../../components/core/catalogue";
import { PARALLEL } from "../../components/core/pulumi";
import { isOfCloud, nameOf } from "../../components/core/state";
import { plural } from "../../components/util/text";
import { knownHosts } from "../../components/guards/host-life";
import { hasCloud } from "../../components/guards/seed";
import { skipping } from "../../components/guards/skip";
import { backUpState } from "../../components/procedures/state-backup";
import { secureNewCloud } from "../project/new-cloud";
import { COULD_NOT_RUN } from "../outcome";
import { changeLines, Progress } from "../progress";
import { unlock } from "../project/backend";
import { forgetPending, operate } from "../project/engine";
import type { Stack } from "../project/open";
import { endStandIns } from "../project/stand-in";
import { checkCertificate, createStack, hasSeed, missingStack } from "../project/state";
import { announce, confirm } from "../terminal";

interface Options {
  readonly yes?: boolean;
  readonly createStack?: boolean;
  readonly skipPolicies?: boolean;
  readonly skipPrecheck?: boolean;
  readonly skipFirstServer?: boolean;
}

/** `pulumi up` with set-up, a question and the progress view. The guards are the program's: components/procedures/sequence.ts. */
export async function run(
  stack: Stack,
  options: Options,
  flags: readonly string[] = [],
): Promise<number> {
  const cloud = stack.cloud();
  endStandIns();
  await unlock(stack.name);
  const found = stack.findState();
  if (!found) {
    if (hasSeed(stack.name) && !options.createStack && !(await agreesToCreate(stack)))
      return COULD_NOT_RUN;
    createStack(stack.name);
  }
  const state = found ?? { pending: [], resources: [] };
  const { pending, resources } = state;
  const known = knownHosts(resources);
  // The program refuses too, but another seed would first show as a certificate that doesn't fit.
  if (hasCloud(state)) stack.checkedSecrets(state);
  checkCertificate(cloud);
  announce(cloud);
  if (!hasCloud(state)) stack.ensureSeed(state);
  // Existing servers may still have the cloud of a state that was forgotten.
  if (known.length === 0 && cloud.backend !== "inventory") secureNewCloud(stack.name);
  for (const { resource } of pending.filter(
    (each) => each.type === "creating" && !isOfCloud(each.resource),
  ))
    console.error(
      `warning: an interrupted run may have created ${nameOf(resource.urn)}. Fix: if the cloud has it twice, delete the older one`,
    );
  const hosts = cloud.hosts.map((host) => host.name);
  const progress = new Progress(stack.name, "up", hosts);
  const env = skipping(
    options.skipPolicies && "policies",
    options.skipPrecheck && "precheck",
    options.skipFirstServer && "first-server",
  );

  const asks = cloud.backend !== "lab" && !options.yes;
  // The guards run in the update itself. For a new cloud, a preview counts the steps for the progress view. At the end of an update, a
  // policy pack comes too late.
  const previews =
    asks ||
    (known.length === 0 && flags.length === 0) ||
    flags.some((flag) => flag.startsWith("--policy-pack"));
  if (previews) {
    // It doesn't know all flags of `up`.
    const shared = flags.filter((flag) => !/^(-f|--skip-preview|--continue-on-error)\b/.test(flag));
    progress.begin("preview");
    await operate(progress, ["preview", ...(asks ? ["--diff"] : []), ...shared], env);
    if (!progress.findsChanges) progress.print("  nothing to change");
  }
  if (asks && progress.findsChanges) {
    for (const line of changeLines(progress.changes, hosts)) progress.print(line);
    const question = `${plural(progress.changes.size, "change")} to ${stack.name}, details in ${progress.logFile}. Apply?`;
    if (!(await confirm(question))) return COULD_NOT_RUN;
  }
  // If a host is down, the others are changed. But a host that leaves stays until all steps have succeeded, and so do the resources of an
  // earlier version that bundles replace.
  const loose = new Set(resources.filter(({ bundle }) => !bundle).map(({ urn }) => nameOf(urn)));
  const getsBundles = known.some(
    ({ name: host, roles }) => !roles.includes("controller") && loose.has(`base-install-${host}`),
  );
  const goesOn = !getsBundles && known.every((host) => hosts.includes(host.name));
  await operate(
    progress,
    [
      "up",
      "--yes",
      "--skip-preview",
      `--parallel=${PARALLEL}`,
      `--continue-on-error=${String(goesOn)}`,
      ...flags,
    ],
    env,
  );
  if (!previews && !progress.findsChanges) progress.print("  nothing to change");
  if (pending.length > 0) forgetPending(stack.name);
  // The program has saved it before Pulumi's last deletions.
  if (cloud.backup)
    await backUpState(cloud).catch((error: unknown) => {
      console.error(`warning: the stack's state is not backed up: ${(error as Error).message}`);
    });
  const next =
    progress.creates && hasCompute(cloud) ? " To start a server: ./cloud launch web" : "";
  progress.print(`\nThe cloud ${stack.name} is ready.${next}`);
  return 0;
}

/** With an empty state, `up` would deploy over a running cloud without its guards. So `--yes` is no answer. */
function agreesToCreate(stack: Stack): Promise<boolean> {
  if (process.stdin.isTTY)
    return confirm(`${missingStack(stack.name)}\nCreate the stack, for a new cloud?`);
  throw new Error(
    `${missingStack(stack.name)}\nNothing was changed. Fix: for a new cloud, run ./cloud up --create-stack`,
  );
}
