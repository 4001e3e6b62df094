import * as fs from "node:fs";
import * as path from "node:path";
import { plural } from "../../components/util/text";
import { copyBlockwise, type Destination, isBlockwise } from "./blockwise";
import { checksumOf } from "./disk";
import { Downloads, exportedPlan } from "./download";
import { chosen, type Disk, type Image, type Project, type Server, writePlan } from "./plan";
import { report } from "./proof";
import type { Request } from "./run";
import { Source } from "./source";
import { portsOf } from "./target/addresses";
import { need, type Say } from "./tools";

/** Saves a plan's data in a folder, with a plan that needs nothing else. */
export async function runExport(request: Request, say: Say): Promise<void> {
  const { folder, plan } = request;
  if (plan.source.kind === "files")
    throw new Error("this plan's disks are files already. Fix: use ./cloud import run");
  const result = exportedPlan(folder);
  if (fs.existsSync(result))
    throw new Error(
      `${result} exists, so this export is complete. Fix: choose another folder, or delete that file`,
    );
  const source = new Source(plan.source, new Downloads(folder, say), say);
  try {
    await carryOut(source, request);
  } finally {
    await source.close();
  }
}

async function carryOut(
  source: Source,
  { approve, folder, plan, servers: names }: Request,
): Promise<void> {
  const { projects } = chosen(plan, names);
  need("prlimit", "qemu-img");
  await source.check(
    projects.flatMap(({ servers }) => servers),
    projects.flatMap(({ images, volumes }) => [...images, ...volumes]),
  );
  const summary = ({ images, name, servers, volumes }: Project): string =>
    `${name}: ${plural(servers.length, "server")}, ${plural(volumes.length, "other volume")} and ${plural(images.length, "image")} to export`;
  const outages = projects.flatMap(({ servers }) =>
    servers.map(({ name }) => `${name}: outage: from its export until its import`),
  );
  if (!(await approve([...projects.map(summary), ...outages]))) return;

  const notes = [...plan.notes];
  async function save<T extends Disk | Image>(items: readonly T[], server?: Server): Promise<T[]> {
    const destinations: Destination[] = [];
    for (const disk of items)
      if ("sizeGiB" in disk && (await isBlockwise(source, disk)))
        destinations.push({ disk, toFile: true });
    await copyBlockwise(source, destinations, server);
    if (server) await source.stop(server);
    return Array.fromAsync(items, async (item) => {
      if ("blank" in item.from) return item;
      const data = await source.data(item, server);
      const { file, ...place } = await data.open();
      const proof = await data.confirm();
      report(source.say, item.name, proof);
      notes.push(...proof.unchecked.map((line) => `${item.name}: not checked: ${line}`));
      // The files may travel before they are imported.
      const checksum = place.checksum ?? `sha256:${await checksumOf({ ...place, file }, "sha256")}`;
      return { ...item, from: { ...place, file: path.relative(folder, file), checksum } };
    });
  }

  const saved: Project[] = [];
  for (const [i, project] of projects.entries()) {
    const [images, volumes, servers] = [
      await save(project.images),
      await save(project.volumes),
      [] as Server[],
    ];
    for (const server of project.servers)
      servers.push({ ...server, disks: await save(server.disks, server) });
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
  writePlan(exportedPlan(folder), { ...plan, source: { kind: "files" }, notes, projects: saved });
  source.say(`the export is complete. Next: ./cloud import run ${exportedPlan(folder)}`);
}
