import type { Server } from "../../plan";
import { isInstalled, output } from "../../tools";
import { isElsewhere, type Run, stateOf, whyNotOff } from "./qm";

/** For a plan from a VMID.conf, on the Proxmox host itself. */

/** @returns what it could not check. @throws Error unless the VM is off, and stays off. */
export async function checkVmOff({ name, proxmoxVm }: Server): Promise<string[]> {
  if (proxmoxVm === undefined) return [];
  const vm = String(proxmoxVm);
  const unchecked = [`whether VM ${vm} is off, because this machine is not its Proxmox host`];
  if (!isInstalled("qm")) return unchecked;
  const run: Run = (command) =>
    // Without it, nothing is a resource of HA.
    command[0] === "ha-manager" && !isInstalled("ha-manager")
      ? Promise.resolve("")
      : output(`${name}: ${command.join(" ")} failed`, command, 60);
  let obstacle;
  try {
    obstacle = whyNotOff(vm, await stateOf(run, vm));
  } catch (error) {
    if (isElsewhere(error)) return unchecked;
    throw new Error(`${(error as Error).message}. Fix: run the import as root`, { cause: error });
  }
  if (obstacle) throw new Error(`${name}: ${obstacle}`);
  return [];
}
