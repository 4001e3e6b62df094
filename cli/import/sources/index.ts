import * as fs from "node:fs";
import * as path from "node:path";
import type { Draft, Plan } from "../plan";
import { fromDiskFiles } from "./files";
import { type Machine, planOf } from "./machine";
import { fromOpenStack } from "./openstack/describe";
import { fromOvf } from "./ovf";
import { fromProxmox } from "./proxmox";
import { fromProxmoxHost } from "./proxmox-host/describe";
import { parseProxmox } from "./proxmox-host/ssh";
import { fromVSphere, parseVSphere } from "./vsphere";

export interface PlanOptions {
  readonly project?: readonly string[];
  readonly network?: string;
  readonly thumbprint?: string;
  readonly sshConfig?: string;
  readonly stopByNova?: boolean;
}

/** Looks at the sources of a command line. */
export async function describe(
  sources: readonly string[],
  { network, project = [], sshConfig, stopByNova = false, thumbprint }: PlanOptions,
): Promise<Draft<Plan>> {
  const remote = sources.find((each) => /^(openstack|proxmox|vsphere):/.test(each));
  if (remote && sources.length > 1)
    throw new Error("expected one cloud or several files, got more. Fix: write a plan for each");
  if (thumbprint && !remote?.startsWith("vsphere"))
    throw new Error("--thumbprint is only for vSphere. Fix: leave it out");
  if (stopByNova && !remote?.startsWith("openstack"))
    throw new Error("--stop-by-nova is only for openstack:CLOUD. Fix: leave it out");
  if (remote?.startsWith("openstack")) {
    if (network)
      throw new Error("a cloud's networks move with their projects. Fix: leave out --network");
    return fromOpenStack(remote.replace(/^openstack:(\/\/)?/, ""), project, stopByNova);
  }
  if (project.length > 1)
    throw new Error(`expected one --project, got ${project.length}. Fix: write a plan for each`);
  const placement = { project: project[0] ?? "admin", network };
  if (remote?.startsWith("proxmox")) {
    const { login, pattern } = parseProxmox(remote);
    const origin = {
      kind: "proxmox",
      ...login,
      sshConfig: sshConfig && path.resolve(sshConfig),
    } as const;
    const { machines, notes } = await fromProxmoxHost(origin, pattern);
    const plan = planOf(origin, machines, placement);
    return { ...plan, notes: [...notes, ...plan.notes!] };
  }
  if (remote) {
    const { origin, pattern } = parseVSphere(remote, thumbprint);
    return planOf(origin, await fromVSphere(origin, pattern), placement);
  }

  const missing = sources.find((each) => !fs.existsSync(each));
  if (missing)
    throw new Error(
      `there is no file ${missing}. Fix: name files, openstack:CLOUD, proxmox://USER@HOST or vsphere://USER@HOST`,
    );
  const files = [...new Set(sources.map((each) => path.resolve(each)))];
  const disks = files.filter((file) => !/\.(conf|ov[af])$/i.test(file));
  if (disks.length > 0 && disks.length < files.length)
    throw new Error(
      `${disks[0]!}: a VM's description names its disks itself. Fix: give either descriptions or disk files`,
    );
  const machines: Machine[] = disks.length > 0 ? [await fromDiskFiles(disks, placement)] : [];
  for (const file of disks.length > 0 ? [] : files)
    machines.push(...(/\.conf$/i.test(file) ? [await fromProxmox(file)] : await fromOvf(file)));
  return planOf({ kind: "files" }, machines, placement);
}
