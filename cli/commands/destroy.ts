import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud } from "../../components/config";
import type { Stack } from "../project/open";
import { stackFile } from "../project/stack-file";
import { announce, ask } from "../terminal";
import { COULD_NOT_RUN } from "../outcome";
import { operate, forgetPending } from "../project/engine";
import { collect, execute } from "../../components/util/process";
import { Progress } from "../progress";
import { cloudFolder, scriptPath } from "../../components/util/paths";
import { PARALLEL, pulumi } from "../../components/core/pulumi";
import { deployedBackend, isOfCloud, isOfTeam, nameOf } from "../../components/core/state";
import { labOwner } from "../../components/hosts/lab-owner";
import { MEMBER } from "../../components/hosts/members";
import { projectName } from "../project/name";

const EFFECTS = {
  inventory:
    "only forgets the cloud: its hosts keep running, with all services, servers and data on them",
  libvirt: "deletes the cloud's virtual machines and their disks, with all data on them",
};

export async function run(
  stack: Stack,
  { yes = false }: { readonly yes?: boolean },
  flags: readonly string[] = [],
): Promise<number> {
  const { name } = stack;
  const { known, pending, resources } = await stack.lastUpdate();
  // The state decides: with a lost line, real servers would count as a lab, which asks no question.
  const backend =
    deployedBackend(resources) ??
    ((stackFile(name)["openstack-ha:backend"] ?? "lab") as Cloud["backend"]);
  announce({ backend, hosts: known, stack: name });
  // Teams go with the cloud: their servers would keep Neutron from deleting their networks.
  const beside = resources.filter(
    (each) =>
      each.custom && !each.type.startsWith("pulumi:") && !isOfCloud(each) && !isOfTeam(each),
  );
  if (backend !== "lab" && !yes) {
    const also =
      beside.length > 0
        ? ` It deletes what your program declares beside the cloud: ${beside.map(({ urn }) => nameOf(urn)).join(", ")}.`
        : "";
    const question = `This ${EFFECTS[backend]}.${also} Type the stack's name to go on:`;
    if (!(await ask(question, new RegExp(`^${name}$`)))) {
      console.error("nothing was changed");
      return COULD_NOT_RUN;
    }
  }
  // Hosts are protected from removal by mistake. What a site's program protects stays protected.
  const members = resources.filter(({ type }) => type === MEMBER).map(({ urn }) => urn);
  const guarded = resources.find(({ protect, type }) => protect && type !== MEMBER);
  if (guarded)
    throw new Error(
      `${nameOf(guarded.urn)} is protected. Fix: remove \`protect\` from your program, and run ./cloud up`,
    );
  if (members.length > 0) pulumi(["state", "unprotect", "--yes", "--stack", name, ...members]);
  const progress = new Progress(
    name,
    "destroy",
    known.map((host) => host.name),
  );
  progress.begin("destroy");
  const destroy = (more: readonly string[], env?: NodeJS.ProcessEnv): Promise<string> =>
    operate(
      progress,
      ["destroy", "--yes", "--skip-preview", `--parallel=${PARALLEL}`, ...more],
      env,
    );
  const hasLab = (): boolean => labOwner(name) === projectName();
  // What libvirt has deleted must not stay in the state of an interrupted run.
  if (flags.length > 0 || backend === "libvirt") await destroy(flags);
  else {
    // These may need the cloud's APIs.
    if (beside.length > 0)
      await destroy(["--target-dependents", ...beside.map(({ urn }) => `--target=${urn}`)]);
    // A running lab would take the processors.
    if (hasLab()) await powerOff(name);
    // The rest can be deleted twice, so Pulumi need not write the whole state after each of hundreds of steps.
    await destroy([], { PULUMI_SKIP_CHECKPOINTS: "true" });
  }
  // A flag such as --target leaves the rest.
  if (flags.length > 0 && (await stack.lastUpdate()).resources.length > 0) return 0;
  if (pending.length > 0) forgetPending(name);
  if (hasLab() && (await execute(scriptPath("lab/lab"), ["destroy", name])) !== 0)
    return COULD_NOT_RUN;
  const folder = cloudFolder(name);
  // Servers (VMs) on bare metal run on, and this has the only key to them.
  const kept = backend === "inventory" ? ["servers"] : [];
  const files = fs.existsSync(folder) ? fs.readdirSync(folder) : [];
  for (const file of files.filter((each) => !kept.includes(each)))
    fs.rmSync(path.join(folder, file), { recursive: true });
  for (const each of [folder, path.dirname(folder)])
    if (fs.existsSync(each) && fs.readdirSync(each).length === 0) fs.rmdirSync(each);
  console.log(`done: the seed stays in Pulumi.${name}.yaml for the next up`);
  return 0;
}

async function powerOff(lab: string): Promise<void> {
  const { status, stderr } = await collect(scriptPath("lab/lab"), ["power", lab, "off", "--all"]);
  if (status !== 0) console.error(`warning: the lab runs until it is deleted: ${stderr.trim()}`);
}
