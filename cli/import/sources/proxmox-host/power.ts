import { randomUUID } from "node:crypto";
import { eventually } from "../../../../components/access/openstack";
import { stretched } from "../../../../components/core/time";
import type { Say } from "../../tools";
import { SHUTDOWN_SECONDS } from "../remote";
import { hibernation, type Run, statusOf, type VmState } from "./qm";

/**
 * Shuts a VM down, and keeps it off with Proxmox's own lock. A tag tells that lock from a migration's. Each shutdown gets a new tag, so
 * the disks are the same for as long as the lock and the tag are.
 */

const LOCK = "migrate";
const TAG = /^imported-[\da-f]{8}$/;
/** HA's manager looks every 10 s. Chosen: also while another node takes its place. */
const HA_SECONDS = 300;

export const isOwnTag = (tag: string): boolean => TAG.test(tag);

const tagsOf = ({ settings }: VmState): string[] => settings.tags?.match(/[^\s,;]+/g) ?? [];

/** The tag, if an import keeps it off. */
export const holdOf = (state: VmState): string | undefined =>
  state.settings.lock === LOCK ? tagsOf(state).find(isOwnTag) : undefined;

const isManaged = ({ ha }: VmState): boolean => ha !== undefined && ha !== "ignored";
const startsAtBoot = ({ settings }: VmState): boolean => settings.onboot === "1";

/** The commands that undo `shutDown`. */
export function wayBack(vm: string, state: VmState): string {
  return [
    `qm unlock ${vm}`,
    ...(startsAtBoot(state) ? [`qm set ${vm} --onboot 1`] : []),
    ...(isManaged(state) ? [`ha-manager set vm:${vm} --state ${state.ha!}`] : []),
    ...(state.status === "running" && state.ha !== "started" ? [`qm start ${vm}`] : []),
  ].join(" && ");
}

/** Why `shutDown` would fail. */
export function obstacleOf(vm: string, state: VmState): string | undefined {
  const { settings, status } = state;
  if (hibernation(vm, state)) return hibernation(vm, state);
  if (settings.lock && !(holdOf(state) && status === "stopped"))
    return `VM ${vm} has the lock ${settings.lock}. Fix: wait for its task, or run qm unlock ${vm} if it has none`;
  if (status === "stopped") return undefined;
  if (status !== "running")
    return `expected VM ${vm} running or stopped, got ${status}. Fix: run qm resume ${vm}`;
  if (settings.acpi === "0" && !/(^|,)(enabled=)?1(,|$)/.test(settings.agent ?? ""))
    return `VM ${vm} has neither ACPI nor a guest agent. Fix: shut it down from inside`;
  return undefined;
}

/** HA would cut the power after a minute, and it starts a VM that has shut itself down. */
async function leaveHa(run: Run, vm: string, state: VmState): Promise<void> {
  if (isManaged(state)) await run(["ha-manager", "set", `vm:${vm}`, "--state", "ignored"]);
  const hasLeft = async (): Promise<true | undefined> => {
    const said = await run(["ha-manager", "status", "--verbose", "1"]);
    const { manager_status: manager } = JSON.parse(said.slice(said.search(/^\{/m))) as {
      manager_status: { service_status?: Readonly<Record<string, unknown>> };
    };
    if (manager.service_status?.[`vm:${vm}`]) throw new Error("it still manages the VM");
    return true;
  };
  await eventually(`Proxmox's HA to let go of VM ${vm}`, HA_SECONDS, hasLeft, 2000);
}

/** Never by force. */
export async function shutDown(run: Run, vm: string, state: VmState, say: Say): Promise<void> {
  if (holdOf(state) && !isManaged(state)) return;
  const back = wayBack(vm, state);
  say(`keeping VM ${vm} off. To go back: ${back}`);
  try {
    if (state.ha) await leaveHa(run, vm, state);
    if (holdOf(state)) return;
    const tags = [
      ...tagsOf(state).filter((each) => !isOwnTag(each)),
      `imported-${randomUUID().slice(0, 8)}`,
    ];
    // Before the shutdown, because it fails on a node without quorum.
    const onBoot = startsAtBoot(state) ? ["--onboot", "0"] : [];
    await run(["qm", "set", vm, "--tags", tags.join(";"), ...onBoot]);
    if ((await statusOf(run, vm)) !== "stopped") {
      const own = Number(/\bdown=(\d+)/.exec(state.settings.startup ?? "")?.[1] ?? 0);
      const seconds = Math.max(own, SHUTDOWN_SECONDS);
      say(`shutting down VM ${vm}`);
      const limit = String(Math.ceil(stretched(seconds)));
      await run(["qm", "shutdown", vm, "--timeout", limit, "--forceStop", "0"], seconds + 300);
    }
    await run(["qm", "set", vm, "--lock", LOCK]);
  } catch (error) {
    const what = (error as Error).message.replace(/\.? Fix: .*/, "");
    const fix = what.includes("powerdown failed") ? "shut it down from inside" : "correct that";
    throw new Error(`${what}. Fix: ${fix}, and run the command again. To go back: ${back}`, {
      cause: error,
    });
  }
}
