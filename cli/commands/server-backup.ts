import { OpenStack } from "../../components/access/openstack";
import { plainSecret } from "../../components/secrets";
import { cloudFolder } from "../../components/util/paths";
import { columns, printable } from "../../components/util/text";
import { restore } from "../backups/restore";
import { backupProgram } from "../backups/source";
import { type Backup, choose, inProject, named, versions } from "../backups/stored";
import { amount } from "../import/tools";
import type { ControllerProgram } from "../operations/on-controller";
import { moment, shown } from "../operations/usage/span";
import { forThisStack, FOUND_PROBLEM, Problem } from "../outcome";
import type { Stack } from "../project/open";
import { announce, confirm } from "../terminal";

interface Options {
  readonly abandon?: boolean;
  readonly at?: string;
  readonly beside?: boolean;
  readonly inPlace?: boolean;
  readonly json?: boolean;
  readonly project?: string;
  readonly yes?: boolean;
}

interface Notes {
  readonly error?: string | null;
  readonly running?: string | null;
  readonly items?: Readonly<
    Record<
      string,
      Record<"kind" | "name" | "project", string> &
        Record<"error" | "policy" | "remark" | "unprotected", string | null> & {
          good: number | null;
          overdue: boolean;
        }
    >
  >;
}

function say(line: string): void {
  console.log(forThisStack(printable(line)));
}

function print(rows: readonly (readonly string[])[]): void {
  console.log(columns(rows.map((row) => row.map(printable))).join("\n"));
}

const when = (seconds: number): string => shown(new Date(1000 * seconds));
const iso = (seconds: number | null): string | null =>
  seconds ? new Date(1000 * seconds).toISOString() : null;

async function status(program: ControllerProgram, { json }: Options): Promise<number> {
  const { error = null, items = {}, running = null } = await program.ask<Notes>(["status"]);
  const all = Object.entries(items)
    .map(([id, { error, good, kind, name, overdue, policy, project, remark, unprotected }]) => ({
      ...{ id, kind, name, project, policy, lastBackup: iso(good), overdue },
      problem: (policy && unprotected) ?? error ?? remark,
    }))
    .sort((a, b) => a.project.localeCompare(b.project) || a.name.localeCompare(b.name));
  if (json) console.log(JSON.stringify({ error, running, items: all }, null, 2));
  else {
    print([
      ["project", "name", "kind", "policy", "last backup", ""],
      ...all.map(({ kind, lastBackup, name, overdue, policy, problem, project }) => [
        ...[
          project,
          name,
          kind,
          policy ?? "none",
          lastBackup ? shown(new Date(lastBackup)) : "never",
        ],
        [overdue && "overdue", problem].filter(Boolean).join(": "),
      ]),
    ]);
    if (running) say(`A job has begun on ${running}.`);
    if (error) say(`The last job has failed: ${error}. Fix: ./cloud server-backup now`);
  }
  return error !== null || all.some(({ overdue }) => overdue) ? FOUND_PROBLEM : 0;
}

async function list(
  program: ControllerProgram,
  { json, project }: Options,
  names: readonly string[],
): Promise<void> {
  const all = versions(await program.ask<Backup[]>(["index"])).filter(inProject(project));
  const found =
    names.length > 0
      ? all.filter((each) => names.some((name) => named(each, name).length > 0))
      : all;
  if (json)
    console.log(
      JSON.stringify(
        found.map(({ isPart: _, ...each }) => ({ ...each, time: iso(each.time) })),
        null,
        2,
      ),
    );
  else if (names.length > 0)
    print([
      ["backup", "time", "project", "name", "it was", "disks"],
      ...found.map(({ backup, disks, name, project, state, time }) => [
        ...[backup.slice(0, 8), when(time), project, name, state === "still" ? "paused" : state],
        disks.map((disk) => `${disk.name} (${amount(disk.bytes)})`).join(", "),
      ]),
    ]);
  else
    print([
      ["project", "name", "id", "backups", "oldest", "newest"],
      ...[...Map.groupBy(found, ({ id }) => id).values()].map((own) => {
        const { id, name, project, time } = own.at(-1)!;
        return [project, name, id, String(own.length), when(own[0]!.time), when(time)];
      }),
    ]);
}

async function bringBack(
  stack: Stack,
  program: ControllerProgram,
  options: Options,
  names: readonly string[],
): Promise<void> {
  const { abandon, beside, inPlace, project, yes } = options;
  if (names.length === 0 && project === undefined)
    throw new Error(
      "expected a server, a volume or --project, got none. Fix: see ./cloud server-backup list",
    );
  const given = options.at?.trim().toLowerCase();
  const at = given === undefined || /^[\da-f]{8,64}$/.test(given) ? given : moment("--at", given);
  const choices = choose(await program.ask<Backup[]>(["index"]), { at, names, project });
  await restore({ admin: await OpenStack.admin(stack.outputs()), say }, program, {
    choices,
    place: abandon ? "abandon" : inPlace ? "in-place" : beside ? "beside" : undefined,
    isWhole: names.length === 0,
    folder: cloudFolder(stack.name),
    async approve(summary, question) {
      summary.forEach(say);
      if (!yes && !(await confirm(question))) throw new Problem("nothing more was changed");
    },
  });
}

type Verb = "check" | "list" | "now" | "password" | "restore" | "status";

export async function run(
  stack: Stack,
  options: Options,
  verb: Verb,
  names: readonly string[] = [],
): Promise<number> {
  const cloud = stack.cloud();
  announce(cloud);
  if (verb === "password") {
    const state = stack.viewState();
    stack.ensureSeed(state);
    console.log(plainSecret(cloud, stack.checkedSecrets(state), "server-backup"));
    return 0;
  }
  const program = backupProgram(cloud);
  if (verb === "status") return status(program, options);
  if (verb === "list") await list(program, options, names);
  else if (verb === "restore") await bringBack(stack, program, options, names);
  else await program.run([verb], names, say);
  return 0;
}
