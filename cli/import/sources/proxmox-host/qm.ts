/** Asks a Proxmox host about a VM, through its own commands. */

/** Runs a command there. @returns what it prints. */
export type Run = (command: readonly string[], seconds?: number) => Promise<string>;

export interface VmState {
  /** As QEMU has it: stopped, running, paused, suspended and others. */
  readonly status: string;
  /** Its current settings, without pending changes. */
  readonly settings: Readonly<Record<string, string | undefined>>;
  /** The state that HA is to keep it in, if it is a resource of HA. */
  readonly ha: string | undefined;
}

/** It is on another node of the cluster, or nowhere. */
export const isElsewhere = (error: unknown): boolean =>
  /Configuration file '.*' does not exist/.test((error as Error).message);

export async function statusOf(run: Run, vm: string): Promise<string> {
  return /^status: (\S+)$/m.exec(await run(["qm", "status", vm]))?.[1] ?? "unknown";
}

async function haStateOf(run: Run, vm: string): Promise<string | undefined> {
  const resources = (await run(["ha-manager", "config"])).split(/^(?=\S)/m);
  const own = resources.find((each) => each.startsWith(`vm:${vm}\n`));
  return own && (/^\tstate (\w+)$/m.exec(own)?.[1] ?? "started").replace("enabled", "started");
}

export async function stateOf(run: Run, vm: string): Promise<VmState> {
  // Each of Proxmox's commands takes a second to start, and a VM may be off meanwhile.
  const [config, ha, status] = await Promise.all([
    run(["qm", "config", vm, "--current", "1"]),
    haStateOf(run, vm),
    statusOf(run, vm),
  ]);
  const lines = [...config.matchAll(/^([\w-]+): (.*)$/gm)];
  return { settings: Object.fromEntries(lines.map(([, key, value]) => [key!, value])), ha, status };
}

/** It looks stopped, but data that it has not written yet is in its saved memory. */
export function hibernation(vm: string, { settings }: VmState): string | undefined {
  return settings.vmstate !== undefined || settings.lock?.startsWith("suspend")
    ? `VM ${vm} is hibernated. Fix: run qm start ${vm}, and shut it down`
    : undefined;
}

/** Why its disks can't be copied now. */
export function whyNotOff(vm: string, state: VmState): string | undefined {
  const { ha, status } = state;
  // HA's own shutdown cuts the power after a minute.
  const keepOff = `ha-manager set vm:${vm} --state ignored`;
  const shutDown = `${ha && ha !== "ignored" ? `${keepOff} && ` : ""}qm shutdown ${vm}`;
  if (status !== "stopped") return `expected VM ${vm} stopped, got ${status}. Fix: run ${shutDown}`;
  if (ha === "started") return `Proxmox's HA would start VM ${vm}. Fix: run ${keepOff}`;
  return hibernation(vm, state);
}
