import * as fs from "node:fs";
import * as path from "node:path";
import { type Json, type OpenStack, ownerOf } from "../../components/access/openstack";
import { some } from "../../components/util/text";
import {
  COMPUTE,
  getServer,
  getVolume,
  IDENTITY,
  ifThere,
  MARK,
  type Named,
  NETWORK,
  neutron,
  serversOf,
  VOLUME,
  volumesOf,
} from "../import/api";
import { contents, type Plan, readPlan, writePlan } from "../import/plan";
import { runImport } from "../import/run";
import { findProject, marked, type Target } from "../import/target/target";
import { digest } from "../import/tools";
import type { ControllerProgram } from "../operations/on-controller";
import { shown } from "../operations/usage/span";
import { overwrite, prepare } from "./in-place";
import { plannedId, planOf } from "./plan";
import { backupSource } from "./source";
import type { Catalogue, Choice } from "./stored";

export interface Request {
  readonly choices: readonly Choice[];
  /** Without it, only what is gone comes back. */
  readonly place: "abandon" | "beside" | "in-place" | undefined;
  /** A project, and no list of names. */
  readonly isWhole: boolean;
  /** For the plan. */
  readonly folder: string;
  /** Gets what will happen, after all checks and before any change. @throws Error to end there. */
  readonly approve: (summary: readonly string[], question: string) => Promise<void>;
}

/** A property of what a restore has created, with the original's id. */
const FROM = "restored_from";

const lineOf = ({ disks, isPart, name, project, time }: Choice): string =>
  `${isPart ? disks[0]!.name : name} of ${project}, from ${shown(new Date(1000 * time))}`;

const originalOf = ({ disks, id, isPart }: Choice): string => (isPart ? disks[0]!.id : id);

async function exists(admin: OpenStack, choice: Choice): Promise<boolean> {
  const id = originalOf(choice);
  const isOfServer = choice.kind === "server" && id.startsWith(choice.id);
  return (
    (await ifThere<unknown>(isOfServer ? getServer(admin, choice.id) : getVolume(admin, id))) !==
    undefined
  );
}

/** Tells whether one has come back before. Only its own project counts, because any user can set that property. */
async function restoredBefore(admin: OpenStack): Promise<(choice: Choice) => boolean> {
  const all = (type: string, kind: string) =>
    admin.get<(Json & { metadata: Json })[]>(type, `/${kind}/detail?all_tenants=1`, kind);
  const things = [...(await all(COMPUTE, "servers")), ...(await all(VOLUME, "volumes"))];
  const projects = await admin.get<Named[]>(IDENTITY, "/projects", "projects");
  return (choice) => {
    const same = projects.filter(({ id }) => id === choice.projectId);
    const owners = same.length > 0 ? same : projects.filter(({ name }) => name === choice.project);
    return things.some(
      (each) =>
        each.metadata[FROM] === originalOf(choice) && owners.some(({ id }) => id === ownerOf(each)),
    );
  };
}

/** With the import's marks, the next restore would take them for its own copies, although users have written to them. */
export async function unmark({ admin }: Target, { projects }: Plan): Promise<void> {
  for (const project of projects) {
    const { id } = (await findProject(admin, project))!;
    for (const port of await neutron(admin, "ports", { project_id: id }))
      if (
        project.servers.some(
          (each) => each.id.startsWith("beside-") && port.description.startsWith(marked(each.id)),
        )
      )
        await admin.ask("PUT", NETWORK, `/v2.0/ports/${port.id}`, { port: { description: "" } });
    const planned = [...project.servers, ...contents(project)].map((each) => each.id);
    for (const [type, kind, all] of [
      [VOLUME, "volumes", await volumesOf(admin, id)],
      [COMPUTE, "servers", await serversOf(admin, id)],
    ] as const)
      for (const { id: own, metadata: old } of all.filter(({ metadata }) =>
        planned.includes(metadata[MARK] ?? ""),
      )) {
        const metadata: Json = Object.fromEntries(
          Object.entries(old).filter(([key]) => key !== FROM && !key.startsWith(MARK)),
        );
        if (old[MARK]!.startsWith("restored-"))
          metadata[FROM] = old[MARK]!.replace("restored-", "");
        await admin.ask("PUT", type, `/${kind}/${own}/metadata`, { metadata });
      }
  }
}

async function create(
  target: Target,
  program: ControllerProgram,
  request: Request,
  choices: readonly Choice[],
): Promise<void> {
  const { approve, folder, isWhole, place } = request;
  const file = path.join(folder, `restore-${digest(request.choices, place)}.yaml`);
  const planned = fs.existsSync(file)
    ? readPlan(file).projects.flatMap(({ servers, volumes }) => [...servers, ...volumes])
    : [];
  // A plan stays, because what it has created so far would change a new one. But more may have been deleted since.
  if (
    !choices.every((each) =>
      planned.some(({ id }) => id === plannedId(originalOf(each), place === "beside")),
    )
  ) {
    const catalogues = new Map<string, Catalogue>();
    for (const backup of new Set(choices.map((each) => each.backup)))
      catalogues.set(backup, await program.ask(["show", backup]));
    writePlan(
      file,
      await planOf(target.admin, { beside: place === "beside", catalogues, choices, isWhole }),
    );
  }
  target.say(
    `the plan is ${path.relative(process.cwd(), file)}. If you change it, run this command again`,
  );
  const plan = readPlan(file);
  const lines = [...choices.map(lineOf), ...plan.notes.map((note) => `note: ${note}`)];
  await runImport(target, {
    ...{ folder, plan, servers: [] },
    remote: backupSource(program),
    approve: (summary) => approve([...lines, ...summary], "Restore them?").then(() => true),
  });
  await unmark(target, plan);
  fs.rmSync(file);
}

export async function restore(
  target: Target,
  program: ControllerProgram,
  request: Request,
): Promise<void> {
  const { admin, say } = target;
  const { approve, choices, isWhole, place } = request;
  if (place === "beside") return create(target, program, request, choices);
  const [there, gone, before] = [[] as Choice[], [] as Choice[], await restoredBefore(admin)];
  for (const choice of choices)
    if (await exists(admin, choice)) there.push(choice);
    else if (!before(choice)) gone.push(choice);
    else
      say(
        `${choice.name} has been restored before, so it is left out. For another copy, add --beside`,
      );

  if (place !== undefined && there.length > 0) {
    const work = await Array.fromAsync(there, (choice) => prepare(admin, choice));
    const stopping = work.flatMap(({ servers }) =>
      servers.filter(({ status }) => status === "ACTIVE").map(({ name }) => name),
    );
    await approve(
      [
        ...there.map(lineOf),
        ...(stopping.length > 0 ? [`These are off meanwhile: ${some(stopping, 20)}`] : []),
      ],
      place === "abandon"
        ? "Give their disks the data that they had before the unfinished restore?"
        : "Overwrite their disks? All that was written since is lost.",
    );
    for (const { choice } of work)
      await overwrite(
        admin,
        program,
        await prepare(admin, choice),
        say,
        place === "abandon" ? place : "restore",
      );
  } else if (there.length > 0) {
    const what = `the cloud still has ${some(there.map((each) => (each.isPart ? each.disks[0]! : each).name))}`;
    const fix = "add --beside for a copy, or --in-place to overwrite";
    if (!isWhole || gone.length === 0) throw new Error(`${what}. Fix: ${fix}`);
    say(`${what}. To restore those too, ${fix}`);
  }
  if (gone.length > 0 && place !== "abandon") await create(target, program, request, gone);
}
