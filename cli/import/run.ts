import * as fs from "node:fs";
import { plural, some } from "../../components/util/text";
import { getVolume } from "./api";
import { tryConverters } from "./convert";
import { Downloads, exportedPlan } from "./download";
import { outageOf, type Way } from "./outage";
import { chosen, contents, type Disk, type Plan } from "./plan";
import { report } from "./proof";
import { Source } from "./source";
import type { RemoteSource } from "./sources/remote";
import { checkTarget, type Work } from "./target/check";
import { importImage } from "./target/images";
import { bindFloatingIps, ensureNetworking } from "./target/networks";
import { ensureFlavor, ensureKeyPairs, ensureProject, joinProject } from "./target/projects";
import { importServer } from "./target/servers";
import type { Target, Tenant } from "./target/target";
import { proofOf, routeOf, Volumes } from "./target/volumes";
import { need } from "./tools";
import { transfer } from "./transfer";

export interface Request {
  readonly plan: Plan;
  /** Names or ids. None means all, with the volumes and images. */
  readonly servers: readonly string[];
  /** For downloads. */
  readonly folder: string;
  /** The plan's source, if it is a backup. */
  readonly remote?: RemoteSource;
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

/** The plan's figures, for the way that the disks will really take. */
async function outagesOf(target: Target, source: Source, { toCopy }: Work): Promise<string[]> {
  const wayOf = async (disk: Disk): Promise<Way> => ({
    isLive: Boolean(await source.live(disk)),
    throughGlance: !(await routeOf(target, disk)).ceph,
  });
  return Array.fromAsync(
    toCopy,
    async (server) => `${server.name}: outage: ${await outageOf(server, wayOf)}`,
  );
}

/** Carries out a plan, or the rest of it. All that causes no outage comes first, and then one server at a time. */
export async function runImport(target: Target, request: Request): Promise<void> {
  const { folder, plan, remote } = request;
  // Its disks have the names of downloads, which are deleted after the copy.
  if (fs.existsSync(exportedPlan(folder)))
    throw new Error(`--work: ${folder} has an export, which must stay. Fix: name another folder`);
  const source = new Source(
    plan.source,
    new Downloads(folder, target.say),
    target.say,
    remote && Promise.resolve(remote),
  );
  try {
    await carryOut(target, source, request);
  } finally {
    await source.close();
  }
}

async function carryOut(
  target: Target,
  source: Source,
  { approve, plan, servers }: Request,
): Promise<void> {
  const { admin, say } = target;
  const part = chosen(plan, servers);
  const all = await checkTarget(target, plan, part);
  const toCopy = all.flatMap((work) => work.toCopy);
  const isRestore = plan.source.kind === "backup";
  if (!isRestore) need("prlimit", "qemu-img", "qemu-nbd");
  await source.check(
    toCopy,
    all.flatMap(({ images, volumes }) => [...images, ...volumes]),
  );
  await tryConverters(toCopy, say);
  const summary = await Array.fromAsync(all, async (work) => [
    summaryOf(work),
    ...(isRestore ? [] : await outagesOf(target, source, work)),
  ]);
  if (!(await approve(summary.flat()))) return;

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
      const volumes = new Volumes(target, tenant, member, source.downloads);
      for (const disk of work.volumes) {
        const [id] = await transfer(source, volumes, [disk]);
        report(say, disk.name, proofOf(await getVolume(admin, id!)));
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
