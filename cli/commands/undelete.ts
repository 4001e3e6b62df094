import { OpenStack } from "../../components/access/openstack";
import { keepsDeleted } from "../../components/config/operations";
import { UNDELETE } from "../../components/operations/undelete/undelete";
import { columns, printable } from "../../components/util/text";
import { bringBack, type Deleted, pickDeleted } from "../backups/deleted";
import { IDENTITY, type Named } from "../import/api";
import { amount } from "../import/tools";
import { ControllerProgram } from "../operations/on-controller";
import { shown } from "../operations/usage/span";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

interface Options {
  readonly json?: boolean;
  readonly project?: string;
}

const dateOf = (seconds: number): Date => new Date(1000 * seconds);

export async function run(
  stack: Stack,
  { json, project }: Options,
  names: readonly string[],
): Promise<void> {
  const cloud = stack.cloud();
  announce(cloud);
  if (!keepsDeleted(cloud))
    throw new Error(
      "the cloud keeps no deleted disks. Fix: that needs Ceph, and undelete.keepHours above 0",
    );
  const [admin, program] = [
    await OpenStack.admin(stack.outputs()),
    new ControllerProgram(cloud, UNDELETE),
  ];
  const projects = new Map(
    (await admin.get<Named[]>(IDENTITY, "/projects", "projects")).map(({ id, name }) => [id, name]),
  );
  const nameOf = (disk: Deleted): string => projects.get(disk.project) ?? disk.project;
  const all = (await program.ask<Deleted[]>(["list"])).filter(
    (each) => project === undefined || [each.project, nameOf(each)].includes(project),
  );
  if (names.length > 0) {
    for (const disk of pickDeleted(all, names)) {
      if (!projects.has(disk.project))
        console.log(printable(`${disk.name}: its project is deleted, so it goes to admin`));
      const owner = projects.has(disk.project) ? disk.project : admin.projectId;
      const id = await bringBack(admin, program, disk, owner);
      const boot =
        disk.server && disk.bootable
          ? `. To boot it: openstack server create --volume ${id} …`
          : "";
      console.log(printable(`${disk.name}: is back as the volume ${id}${boot}`));
    }
    return;
  }
  const rows = all.map((disk) => ({
    ...{
      id: disk.id,
      name: disk.name,
      project: nameOf(disk),
      server: disk.server ?? null,
      bytes: disk.bytes,
    },
    ...{ deleted: dateOf(disk.time), until: dateOf(disk.until) },
  }));
  const cells = rows.map(({ bytes, deleted, id, name, project, until }) =>
    [project, name, id, amount(bytes), shown(deleted), shown(until)].map(printable),
  );
  if (json) console.log(JSON.stringify(rows, null, 2));
  else if (rows.length === 0) console.log("Ceph has no deleted disks.");
  else
    console.log(
      columns([["project", "name", "id", "size", "deleted", "kept until"], ...cells]).join("\n"),
    );
}
