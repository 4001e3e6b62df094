import * as fs from "node:fs";
import * as path from "node:path";
import type { Json } from "../../components/access/openstack";
import { plannedId } from "../backups/plan";
import { unmark } from "../backups/restore";
import { API_SECONDS, getServer, NETWORK, neutron, reaches, serversOf } from "../import/api";
import { type Draft, type Plan, readPlan, writePlan } from "../import/plan";
import { runImport } from "../import/run";
import { checkTarget } from "../import/target/check";
import { findServer } from "../import/target/servers";
import { findProject, type Target } from "../import/target/target";
import type { ControllerProgram } from "../operations/on-controller";
import { cloneSource, type Copy, type Pinned, type PinnedCopy } from "./copies";
import { externalNetworks, failoverPlan, serverIdOf } from "./plan";

/** Starts servers at this site, one after the other. One that fails doesn't hold up the next. */

export interface Place {
  readonly target: Target;
  readonly program: ControllerProgram;
  /** For the plans. */
  readonly folder: string;
}

export const plannedIdOf = (copy: PinnedCopy): string => plannedId(serverIdOf(copy), false);

/** A plan stays until all of its servers run, because what it has created so far would change a new one. */
async function keptPlan({ folder, target }: Place, copies: readonly PinnedCopy[]): Promise<string> {
  const file = path.join(folder, `failover-${copies[0]!.source.project}.yaml`);
  const planned = fs.existsSync(file) ? readPlan(file).projects[0]!.servers : [];
  const has = (copy: PinnedCopy): boolean =>
    planned.some(
      ({ disks, id }) => id === plannedIdOf(copy) && (disks[0]!.from as Json).backup === copy.set,
    );
  if (copies.every(has)) return file;
  const plan = await failoverPlan(target.admin, copies);
  for (const note of plan.notes!) target.say(`note: ${note}`);
  writePlan(file, plan);
  return file;
}

export function checkedPlan({ folder }: Place, draft: Draft<Plan>): Plan {
  const file = path.join(folder, "failover-test.yaml");
  writePlan(file, draft);
  try {
    return readPlan(file);
  } finally {
    fs.rmSync(file);
  }
}

/** Changes nothing. @throws Error if this cloud couldn't start these copies of one project. */
export async function checkFailover(place: Place, copies: readonly PinnedCopy[]): Promise<void> {
  const plan = checkedPlan(place, await failoverPlan(place.target.admin, copies));
  await checkTarget(place.target, plan, plan);
}

/** @returns its id. */
export async function startClone(
  { folder, program, target }: Place,
  plan: Plan,
  copy: PinnedCopy,
  isTest: boolean,
): Promise<string> {
  await runImport(target, {
    ...{ folder, plan, servers: [plannedIdOf(copy)] },
    remote: cloneSource(program, [copy], isTest),
    approve: () => Promise.resolve(true),
  });
  const project = plan.projects[0]!;
  const there = await serversOf(target.admin, (await findProject(target.admin, project))!.id);
  return findServer(
    there,
    project.servers.find(({ id }) => id === plannedIdOf(copy))!,
  )!.id;
}

/** For each port that had a floating IP which this cloud couldn't give it. */
async function otherFloatingIps(
  { admin, say }: Target,
  copy: PinnedCopy,
  id: string,
): Promise<void> {
  const { networking, records } = copy.source;
  const external = await externalNetworks(admin);
  for (const port of await neutron(admin, "ports", { device_id: id })) {
    const former = (records.ports as Json[]).find((each) => each.mac_address === port.mac_address);
    const had = networking.floatingips!.find(({ port_id }) => port_id === former?.id);
    if (!had || (await neutron(admin, "floatingips", { port_id: port.id })).length > 0) continue;
    const { name } = networking.networks!.find((each) => each.id === had.floating_network_id)!;
    const floatingip = {
      floating_network_id: external(String(name))?.id,
      port_id: port.id,
      project_id: port.project_id,
    };
    const made = await admin.post<Json>(NETWORK, "/v2.0/floatingips", "floatingip", { floatingip });
    say(
      `${copy.name}: ${String(made.floating_ip_address)} replaces ${String(had.floating_ip_address)}`,
    );
  }
}

async function create(place: Place, copy: PinnedCopy, all: readonly PinnedCopy[]): Promise<void> {
  const { program, target } = place;
  const file = await keptPlan(place, all);
  const plan = readPlan(file);
  try {
    const server = await startClone(place, plan, copy, false);
    await otherFloatingIps(target, copy, server);
    await program.run(["adopt"], { id: copy.id, server }, target.say);
  } catch (error) {
    target.say(`${copy.name}: its plan is ${path.relative(process.cwd(), file)}`);
    throw error;
  }
  const [project] = plan.projects as [Plan["projects"][number]];
  const servers = project.servers.filter(({ id }) => id === plannedIdOf(copy));
  await unmark(target, { ...plan, projects: [{ ...project, servers }] });
}

async function resume({ program, target }: Place, { id, name, server }: Copy): Promise<void> {
  const { runs } = await program.ask<{ runs: boolean }>(["resume"], { id });
  if (runs) await reaches(name, ["ACTIVE"], API_SECONDS, () => getServer(target.admin, server!));
  target.say(`${name}: ${runs ? "runs" : "is"} here again`);
}

/** Before the other site stops any of them. */
async function checkFirst(place: Place, copies: readonly Copy[]): Promise<void> {
  const { program, target } = place;
  const pinned: PinnedCopy[] = [];
  for (const copy of copies.filter(({ server, time }) => !server && time)) {
    pinned.push({ ...copy, ...(await program.ask<{ pinned: Pinned }>(["pin"], copy)).pinned });
    await program.run(["unpin"], copy, target.say);
  }
  for (const own of Map.groupBy(pinned, ({ source }) => source.project).values())
    await checkFailover(place, own);
}

/** @returns those that have failed. */
export async function takeOver(
  place: Place,
  copies: readonly Copy[],
  asksFirst: boolean,
): Promise<Copy[]> {
  const { program, target } = place;
  const failed: Copy[] = [];
  const attempt = async (copy: Copy, work: () => Promise<unknown>): Promise<void> => {
    if (failed.some(({ id }) => id === copy.id)) return;
    await work().catch((error: unknown) => {
      target.say(`${copy.name}: ${(error as Error).message}`);
      failed.push(copy);
    });
  };
  const asked = asksFirst ? copies.filter(({ starting }) => !starting) : [];
  await checkFirst(place, asked);
  // What starts last stops first.
  for (const copy of asked.toReversed()) {
    target.say(`${copy.name}: the other site stops it, and sends a last copy`);
    await attempt(copy, () => program.run(["ask"], { id: copy.id }, target.say));
  }
  const fresh: PinnedCopy[] = [];
  for (const copy of copies)
    await attempt(copy, async () => {
      const { pinned } = await program.ask<{ pinned: Pinned }>(["claim"], { id: copy.id });
      if (!copy.server) fresh.push({ ...copy, ...pinned });
    });
  const projects = Map.groupBy(fresh, ({ source }) => source.project);
  for (const copy of copies) {
    const own = fresh.find(({ id }) => id === copy.id);
    await attempt(copy, () =>
      own ? create(place, own, projects.get(own.source.project)!) : resume(place, copy),
    );
  }
  for (const [project, all] of projects)
    if (!all.some((copy) => failed.some(({ id }) => id === copy.id)))
      fs.rmSync(path.join(place.folder, `failover-${project}.yaml`));
  return failed;
}
