import type { Json, OpenStack } from "../../components/access/openstack";
import { type ApiProject, IDENTITY, ifThere, type Named, neutron, VOLUME } from "../import/api";
import type { Disk, Draft, Plan, Project, Server } from "../import/plan";
import { contentsOf } from "../import/sources/openstack/describe";
import { Flavors } from "../import/sources/openstack/hardware";
import { Sharing } from "../import/sources/openstack/sharing";
import { findProject } from "../import/target/target";
import { GIB } from "../import/tools";
import { onlyMissing } from "./missing";
import { Recorded } from "./recorded";
import type { Catalogue, Choice, Entry } from "./stored";

/** The plan of an import that brings backups back, as new servers and volumes. */

export interface Restore {
  readonly choices: readonly Choice[];
  /** By backup. */
  readonly catalogues: ReadonlyMap<string, Catalogue>;
  /** With other names and addresses, because the originals are there. */
  readonly beside: boolean;
  /** Also the networks, routers and addresses that no chosen server needs. */
  readonly isWhole: boolean;
}

/** The same for each backup of it, so that a second restore finds the ports of the first. */
export const plannedId = (id: string, beside: boolean): string =>
  `${beside ? "beside" : "restored"}-${id}`;

/** A single disk becomes a volume without a server. */
function entryOf({ catalogues }: Restore, { backup, disks, id, isPart }: Choice): Entry {
  const entry = catalogues.get(backup)!.items[id]!;
  const chosen = entry.disks.filter((disk) => disks.some((each) => each.id === disk.id));
  return {
    ...entry,
    disks: chosen,
    ...(isPart && { records: { volumes: entry.records.volumes } }),
  };
}

async function projectOf(
  admin: OpenStack,
  restore: Restore,
  flavors: Flavors,
  notes: string[],
): Promise<Draft<Project>> {
  const { beside, catalogues, choices } = restore;
  const newest = choices.reduce((a, b) => (a.time > b.time ? a : b));
  const catalogue = catalogues.get(newest.backup)!;
  const { description, domain: formerDomain = "Default" } =
    catalogue.projects[newest.projectId] ?? {};
  // It may have another name now, and another project its former one.
  const original = await ifThere(
    admin.get<ApiProject>(IDENTITY, `/projects/${newest.projectId}`, "project"),
  );
  const name = original?.name ?? newest.project;
  const domain = original
    ? (await admin.get<Named>(IDENTITY, `/domains/${original.domain_id}`, "domain")).name
    : formerDomain;
  const found = original ?? (await findProject(admin, { domain, name }));
  if (found && !original)
    notes.push(
      `the original project is gone. Its data goes to the project ${found.id}, which has its name ${name}`,
    );
  const types = await admin.get<Named[]>(VOLUME, "/types?is_public=None", "volume_types");

  // What is still there may have another name now. A plan can name a network by its id.
  const names = new Map([
    ...(await neutron(admin, "networks")).map(({ id }) => [id, id] as const),
    ...(found ? await neutron(admin, "security-groups", { project_id: found.id }) : []).map(
      ({ id, name }) => [id, name] as const,
    ),
    ...(found ? await neutron(admin, "routers", { project_id: found.id }) : []).map(
      ({ id, name }) => [id, name] as const,
    ),
  ]);
  const rename = (thing: Json): Json => ({
    ...thing,
    ...(names.has(String(thing.id)) && { name: names.get(String(thing.id)) }),
  });
  const entries = choices.map((each) => entryOf(restore, each));
  const api = new Recorded(catalogue, entries, rename);
  const owners = Object.entries(catalogue.projects).map(
    ([id, each]) => [id, { project: each.name, domain: each.domain }] as const,
  );
  const sharing = await Sharing.of(api, new Map(owners));
  const contents = await contentsOf(
    { api, flavors, sharing, stopByNova: false },
    newest.projectId,
    notes,
  );

  const newName = (name: string): string => (beside ? `${name.slice(0, 240)}-restored` : name);
  function diskOf(
    i: number,
    stored: Entry["disks"][number],
    described: Draft<Disk> = {},
  ): Draft<Disk> {
    const type = entries[i]!.records.volumes.find(({ id }) => id === stored.id)?.volume_type;
    const isThere = types.some(({ name }) => name === type);
    return {
      ...described,
      id: plannedId(stored.id, beside),
      name: newName(stored.name),
      // An encrypted image is larger than its volume.
      sizeGiB: stored.nova ? Math.ceil(stored.bytes / GIB) : described.sizeGiB,
      type: isThere ? type : stored.encrypted ? "encrypted" : undefined,
      from: { backup: choices[i]!.backup, item: choices[i]!.id, disk: stored.id },
    };
  }
  function serverOf(server: Draft<Server>): Draft<Server> {
    const i = choices.findIndex(({ id, isPart }) => id === server.id && !isPart);
    const { disks } = entries[i]!;
    const [root, ...others] = server.disks!.flatMap((described) => {
      const stored = disks.find(({ id }) => [described.id, `${described.id!}_disk`].includes(id));
      return stored ? diskOf(i, stored, described) : [];
    });
    const ephemeral = disks
      .filter(({ nova }) => nova === "ephemeral")
      .map((each) => diskOf(i, each, { deleteWithServer: true }));
    const { disks: had } = catalogues.get(choices[i]!.backup)!.items[server.id!]!;
    for (const { name } of had.filter((each) => !disks.includes(each)))
      notes.push(
        `${server.name!} lacks its volume ${name}, which comes from the newer backup of another server`,
      );
    // Its data matters more than what it can't have again.
    notes.push(
      ...server.blockers!.map(
        (each) => `${server.name!} may differ from the original: ${each.replace(/\. Fix: .*/, "")}`,
      ),
    );
    return {
      ...server,
      ...{ id: plannedId(server.id!, beside), name: newName(server.name!), blockers: [] },
      ...{ cloudbaseInit: undefined, shutdown: undefined },
      disks: [root!, ...ephemeral, ...others],
      ports: server.ports!.map((port) =>
        beside ? { ...port, mac: undefined, addresses: [], floatingIps: [] } : port,
      ),
    };
  }
  const volumes = entries.flatMap(({ disks, records }, i) =>
    records.server
      ? []
      : disks.map((stored) =>
          diskOf(
            i,
            stored,
            contents.volumes!.find(({ id }) => id === stored.id) ?? {
              bootable: stored.nova === "disk",
            },
          ),
        ),
  );
  const project = {
    ...contents,
    name,
    domain,
    description: description ?? undefined,
    volumes,
    servers: contents.servers!.map(serverOf),
  };
  return onlyMissing(admin, found?.id, project, restore.isWhole && !beside);
}

export async function planOf(admin: OpenStack, restore: Restore): Promise<Draft<Plan>> {
  const [flavors, notes, projects] = [new Flavors(), [] as string[], [] as Draft<Project>[]];
  for (const choices of Map.groupBy(restore.choices, ({ projectId }) => projectId).values())
    projects.push(await projectOf(admin, { ...restore, choices }, flavors, notes));
  return { source: { kind: "backup" }, notes, flavors: [...flavors.all.values()], projects };
}
