import * as fs from "node:fs";
import { plural, some } from "../../../components/util/text";
import { tryConverters } from "./convert";
import { Downloads, exportedPlan } from "./download";
import { chosen, contents, type Plan } from "./plan";
import { Source } from "./source";
import { checkTarget, type Work } from "./target/check";
import { importImage } from "./target/images";
import { bindFloatingIps, ensureNetworking } from "./target/networks";
import { ensureFlavor, ensureKeyPairs, ensureProject, joinProject } from "./target/projects";
import { importServer } from "./target/servers";
import type { Target, Tenant } from "./target/target";
import { Volumes } from "./target/volumes";
import { need } from "./tools";

export interface Request {
  readonly plan: Plan;
  /** Names or ids. None means all, with the volumes and images. */
  readonly servers: readonly string[];
  /** For downloads. */
  readonly folder: string;
  /** Gets what will happen, after all checks and before any change. */
  readonly approve: (summary: readonly string[]) => Promise<boolean>;
}

function summaryOf({ images, isNew, plan, servers, toCopy, volumes }: Work): string {
  const size = [...toCopy.flatMap(({ disks }) => disks), ...volumes].reduce(
    (sum, { sizeGiB }) => sum + sizeGiB,
    0,
  );
  const names = servers.length > 0 ? ` (${some(servers.map(({ name }) => name))})` : "";
  return `${plan.name}${isNew ? " (a new project)" : ""}: ${plural(servers.length, "server")}${names}, ${plural(volumes.length, "other volume")} and ${plural(images.length, "image")} to import, with ${size} GiB of disks`;
}

/** Carries out a plan, or the rest of it. All that causes no outage comes first, and then one server at a time. */
export async function runImport(
  target: Target,
  { approve, folder, plan, servers }: Request,
): Promise<void> {
  const { admin, say } = target;
  // Its disks have the names of downloads, which are deleted after the copy.
  if (fs.existsSync(exportedPlan(folder)))
    throw new Error(`--work: ${folder} has an export, which must stay. Fix: name another folder`);
  const downloads = new Downloads(folder, say);
  const source = new Source(plan.source, downloads, say);
  const part = chosen(plan, servers);
  const all = await checkTarget(target, plan, part);
  const toCopy = all.flatMap((work) => work.toCopy);
  need("prlimit", "qemu-img");
  await source.check(
    toCopy,
    all.flatMap(({ images, volumes }) => [...images, ...volumes]),
  );
  await tryConverters(toCopy, say);
  if (!(await approve(all.map(summaryOf)))) return;

  const tenants: Tenant[] = [];
  for (const work of all) tenants.push(await ensureProject(target, work.plan));
  await ensureNetworking(
    target,
    tenants,
    all.flatMap((work) => work.servers),
  );
  await ensureKeyPairs(target, plan);
  for (const [i, work] of all.entries()) {
    const tenant = tenants[i]!;
    for (const image of work.images) await importImage(target, source, tenant, image);
    if (work.servers.length + work.volumes.length > 0) {
      const member = await joinProject(admin, tenant);
      const volumes = new Volumes(target, tenant, member, downloads);
      for (const disk of work.volumes) {
        await volumes.ensure(disk, await source.data(disk));
        source.forget(disk);
      }
      for (const server of work.servers)
        await importServer(
          { member, source, target, tenant, volumes },
          server,
          await ensureFlavor(admin, plan, server.flavor, tenant),
        );
    }
    if (servers.length === 0) await bindFloatingIps(admin, tenant, work.plan.ports);
  }
  // A run that ended just after a copy has left its download.
  source.forget(...part.projects.flatMap((each) => [...each.servers, ...contents(each)]));
  say("the import is complete");
}
