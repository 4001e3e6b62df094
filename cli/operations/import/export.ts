import * as fs from "node:fs";
import * as path from "node:path";
import { plural } from "../../../components/util/text";
import { Downloads, exportedPlan } from "./download";
import { chosen, type Disk, type Image, type Project, type Server, writePlan } from "./plan";
import type { Request } from "./run";
import { Source } from "./source";
import { portsOf } from "./target/addresses";
import { need, type Say } from "./tools";

/** Saves a plan's data in a folder, with a plan that needs nothing else. */
export async function runExport(
  { approve, folder, plan, servers: names }: Request,
  say: Say,
): Promise<void> {
  if (plan.source.kind === "files")
    throw new Error("this plan's disks are files already. Fix: use ./cloud import run");
  const result = exportedPlan(folder);
  if (fs.existsSync(result))
    throw new Error(
      `${result} exists, so this export is complete. Fix: choose another folder, or delete that file`,
    );
  const source = new Source(plan.source, new Downloads(folder, say), say);
  const { projects } = chosen(plan, names);
  need("prlimit", "qemu-img");
  await source.check(
    projects.flatMap(({ servers }) => servers),
    projects.flatMap(({ images, volumes }) => [...images, ...volumes]),
  );
  const summary = ({ images, name, servers, volumes }: Project): string =>
    `${name}: ${plural(servers.length, "server")}, ${plural(volumes.length, "other volume")} and ${plural(images.length, "image")} to export`;
  if (!(await approve(projects.map(summary)))) return;

  async function save<T extends Disk | Image>(items: readonly T[], server?: Server): Promise<T[]> {
    const saved: T[] = [];
    for (const item of items) {
      const { file, format } = await (await source.data(item, server)).open();
      saved.push({ ...item, from: { file: path.relative(folder, file), format } });
    }
    return saved;
  }

  const saved: Project[] = [];
  for (const [i, project] of projects.entries()) {
    const [images, volumes, servers] = [
      await save(project.images),
      await save(project.volumes),
      [] as Server[],
    ];
    for (const server of project.servers) {
      await source.stop(server);
      servers.push({ ...server, disks: await save(server.disks, server) });
    }
    // The servers that come later keep their addresses.
    const whole = plan.projects[i]!;
    const later = portsOf(
      {
        ...whole,
        ports: [],
        servers: whole.servers.filter((each) => !project.servers.includes(each)),
      },
      [],
    );
    const reserved = later.map((port) => ({ ...port, floatingIps: [] }));
    const floatingIps = [...project.floatingIps, ...later.flatMap((port) => port.floatingIps)];
    saved.push({
      ...project,
      images,
      volumes,
      servers,
      ports: [...project.ports, ...reserved],
      floatingIps,
    });
  }
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  writePlan(result, { ...plan, source: { kind: "files" }, projects: saved });
  say(`the export is complete. Next: ./cloud import run ${result}`);
}
