import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud } from "../../components/config";
import { PARALLEL, pulumi } from "../project/pulumi";
import { stackFile } from "../project/stack-file";
import { announce, ask } from "../terminal";
import { COULD_NOT_RUN } from "../program";
import { openStack, operate } from "../project/engine";
import { execute } from "../../components/core/process";
import { hasLab } from "./lab";
import { Progress } from "../progress";
import { cloudFolder } from "../../components/core/paths";

const EFFECTS = {
  inventory:
    "only forgets the cloud: its hosts keep running, with all services, servers and data on them",
  libvirt: "deletes the cloud's virtual machines and their disks, with all data on them",
};

export async function run(
  name: string,
  { yes = false }: { readonly yes?: boolean },
): Promise<number> {
  const { known, stack } = await openStack(name);
  // Works even if other options have mistakes.
  const backend = (stackFile(name)["openstack-ha:backend"] ?? "lab") as Cloud["backend"];
  announce({ backend, hosts: known, stack: name });
  if (backend !== "lab" && !yes) {
    const question = `This ${EFFECTS[backend]}. Type the stack's name to go on:`;
    if (!(await ask(question, new RegExp(`^${name}$`)))) {
      console.error("nothing was changed");
      return COULD_NOT_RUN;
    }
  }
  // Hosts are protected from removal by mistake.
  pulumi(["state", "unprotect", "--all", "--yes", "--stack", name]);
  const progress = new Progress(
    name,
    "destroy",
    known.map((host) => host.name),
  );
  progress.begin("destroy");
  await operate(progress, (engine) => stack.destroy({ ...engine, parallel: PARALLEL }));
  // Forget operations that an interrupted `up` left.
  if ((await openStack(name)).pending) await stack.refresh({ clearPendingCreates: true });
  if (hasLab(name) && (await execute("scripts/lab/lab", ["destroy", name])) !== 0)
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
