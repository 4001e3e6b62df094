import type { OpenStack } from "../../components/access/openstack";
import { type ApiProject, COMPUTE, IDENTITY, NETWORK, neutron, VOLUME } from "../import/api";
import type { Plan } from "../import/plan";
import { watchBoot } from "../import/target/boot";
import type { Result } from "../operations/drill/result";
import type { Copy, Pinned, PinnedCopy } from "./copies";
import { TEST_MARK, testPlan } from "./plan";
import { checkedPlan, checkFailover, type Place, plannedIdOf, startClone } from "./take-over";

/** `failover --test`: clones boot in projects of their own, while the copies go on. */

/** The projects stay, so that Ceph doesn't keep their deleted clones for a day. */
async function emptyTestProjects(admin: OpenStack): Promise<void> {
  const projects = await admin.get<ApiProject[]>(IDENTITY, "/projects", "projects");
  for (const { id } of projects.filter(
    ({ description, name }) => description === TEST_MARK && name.endsWith("-failover-test"),
  )) {
    await admin.ask("PATCH", IDENTITY, `/projects/${id}`, { project: { keep_deleted: "no" } });
    const [all, own] = [() => true, `project_id=${id}`];
    await admin.removeAll(COMPUTE, "/servers", "servers", all, `?all_tenants=1&${own}`);
    await admin.removeAll(VOLUME, "/volumes", "volumes", all, `?all_tenants=1&${own}`);
    for (const port of await neutron(admin, "ports", { project_id: id }))
      if (port.device_owner.startsWith("network:router_interface"))
        await admin.ask("PUT", NETWORK, `/v2.0/routers/${port.device_id}/remove_router_interface`, {
          port_id: port.id,
        });
      else if (!port.device_owner.startsWith("network:"))
        await admin.remove(NETWORK, `/v2.0/ports/${port.id}`);
    for (const kind of ["routers", "networks", "security-groups"] as const)
      for (const each of await neutron(admin, kind, { project_id: id }))
        await admin.remove(NETWORK, `/v2.0/${kind}/${each.id}`);
  }
}

async function trial(title: string, work: () => Promise<string>): Promise<Result> {
  try {
    return { title, outcome: "passed", detail: await work() };
  } catch (error) {
    return { title, outcome: "failed", detail: (error as Error).message };
  }
}

/** What the clones can't show: this cloud's own networks, quotas and room. */
function wouldFit(place: Place, copies: readonly PinnedCopy[]): Promise<Result> {
  return trial(`A real failover of ${copies[0]!.project}`, async () => {
    await checkFailover(place, copies);
    return "this cloud has the networks, the quotas and the room for it";
  });
}

export async function rehearse(
  place: Place,
  copies: readonly Copy[],
  report: (result: Result) => void,
): Promise<void> {
  const { program, target } = place;
  const titleOf = ({ name, project }: Copy): string => `${name} of ${project}`;
  // An interrupted test leaves its own.
  await emptyTestProjects(target.admin);
  const pinned: PinnedCopy[] = [];
  try {
    for (const copy of copies) {
      const result = await trial(titleOf(copy), async () => {
        pinned.push({ ...copy, ...(await program.ask<{ pinned: Pinned }>(["pin"], copy)).pinned });
        return "";
      });
      if (result.outcome === "failed") report(result);
    }
    const plans = new Map<string, Promise<Plan>>();
    const projects = Map.groupBy(pinned, ({ source }) => source.project);
    for (const own of projects.values()) {
      const fresh = own.filter(({ server }) => !server);
      if (fresh.length > 0) report(await wouldFit(place, fresh));
    }
    for (const copy of pinned) {
      const [{ project }, began] = [copy.source, Date.now()];
      const work = async (): Promise<string> => {
        const make = async (): Promise<Plan> =>
          checkedPlan(place, await testPlan(target.admin, projects.get(project)!));
        const plan = await plans.getOrInsertComputed(project, make);
        const id = await startClone(place, plan, copy, true);
        const server = plan.projects[0]!.servers.find((each) => each.id === plannedIdOf(copy))!;
        const { sign } = await watchBoot(target.admin, server, id);
        if (!sign) throw new Error("it runs, but nothing shows that its system has started");
        const age = Math.round(began / 1000 - copy.time);
        return `${sign} after ${Math.round((Date.now() - began) / 1000)} s. Its copy was ${age} s old`;
      };
      report(await trial(titleOf(copy), work));
    }
  } finally {
    await emptyTestProjects(target.admin);
    for (const { id } of pinned) await program.run(["unpin"], { id }, target.say);
  }
}
