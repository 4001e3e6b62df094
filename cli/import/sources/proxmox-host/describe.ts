import * as path from "node:path";
import { some } from "../../../../components/util/text";
import type { Login } from "../../plan";
import type { Machine } from "../machine";
import { readProxmox } from "../proxmox";
import { isOwnTag, obstacleOf, wayBack } from "./power";
import { type Run, stateOf } from "./qm";
import { runOn } from "./ssh";
import { Storage } from "./storage";

/** The VMs of a Proxmox host. */

/** A link to the folder of this node. */
const OWN = "/etc/pve/qemu-server";

interface Listed {
  readonly vm: string;
  readonly node: string;
  readonly name: string;
  readonly isHere: boolean;
  readonly isTemplate: boolean;
}

/** Prints the folder of this node, then for each VM of the cluster its file and two of its current settings. */
const LIST = String.raw`cd /etc/pve/local 2>/dev/null || {
  echo "expected a node of Proxmox VE, got a host without its files. Fix: name a node on which pve-cluster runs" >&2; exit 1
}
pwd -P && for file in /etc/pve/nodes/*/qemu-server/*.conf; do
  [ ! -f "$file" ] || { echo "file: $file" && sed -n '/^\[/q; /^name:/p; /^template:/p' "$file"; } || exit
done`;

async function listed(run: Run): Promise<Listed[]> {
  const [here, ...vms] = (await run(["sh", "-c", LIST])).split(/^file: /m);
  return vms
    .map((text) => {
      const [, node = "", vm = ""] = /([^/]+)\/qemu-server\/(\d+)\.conf$/m.exec(text) ?? [];
      return {
        vm,
        node,
        name: /^name:\s*(\S+)/m.exec(text)?.[1] ?? `vm-${vm}`,
        isHere: node === path.basename(here!.trim()),
        isTemplate: /^template:\s*1/m.test(text),
      };
    })
    .filter(({ vm }) => vm)
    .sort((a, b) => Number(a.vm) - Number(b.vm));
}

/** As it is now. */
export async function machineOf(run: Run, storage: Storage, vm: string): Promise<Machine> {
  const text = await run(["cat", `${OWN}/${vm}.conf`]);
  return readProxmox(text, `${OWN}/${vm}.conf`, async (volume, place) => ({
    from: { vm, volume },
    bytes: (await storage.describe(volume, place)).bytes,
  }));
}

/** @param pattern For a VM's name or number. */
export async function fromProxmoxHost(
  login: Login,
  pattern: string,
): Promise<{ machines: Machine[]; notes: string[] }> {
  const run = runOn(login);
  const storage = new Storage(run);
  const matching = (await listed(run)).filter(({ name, vm }) =>
    [name, vm].some((each) => path.matchesGlob(each.toLowerCase(), pattern.toLowerCase())),
  );
  const names = (vms: readonly Listed[]): string =>
    some(vms.map(({ name, vm }) => `${name} (${vm})`));
  const elsewhere = Map.groupBy(
    matching.filter(({ isHere }) => !isHere),
    ({ node }) => node,
  );
  const notes = [...elsewhere].map(
    ([node, vms]) =>
      `the node ${node} has ${names(vms)}. Fix: write another plan with proxmox://${login.user}@${node}`,
  );
  const here = matching.filter(({ isHere }) => isHere);
  if (here.length === 0)
    throw new Error(
      `${login.host} has no VM that matches ${pattern}${notes[0] ? `, but ${notes[0]}` : ". Fix: give a name or a number from qm list"}`,
    );
  const templates = here.length > 1 ? here.filter(({ isTemplate }) => isTemplate) : [];
  if (templates.length > 0)
    notes.push(`templates are left out: ${names(templates)}. Fix: name one alone to import it`);
  const containers = (await run(["find", "/etc/pve/local/", "-path", "*/lxc/*.conf"])).match(
    /\d+(?=\.conf$)/gm,
  );
  if (containers && pattern === "*")
    notes.push(`containers don't move: ${some(containers.toSorted())}`);

  const machines: Machine[] = [];
  for (const { vm } of here.filter((each) => !templates.includes(each))) {
    const [machine, state] = [await machineOf(run, storage, vm), await stateOf(run, vm)];
    // It can wait until the day of the move.
    const obstacle = state.settings.lock ? undefined : obstacleOf(vm, state);
    machines.push({
      ...machine,
      running: state.status !== "stopped",
      tags: machine.tags?.filter((each) => !isOwnTag(each)) ?? [],
      notes: [
        ...(machine.notes ?? []),
        ...(obstacle ? [obstacle] : []),
        `import run keeps VM ${vm} off. To go back: ${wayBack(vm, state)}`,
      ],
    });
  }
  return { machines, notes };
}
