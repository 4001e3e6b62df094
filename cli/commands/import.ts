import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { OpenStack } from "../../components/access/openstack";
import { cloudFolder } from "../../components/util/paths";
import { plural, printable } from "../../components/util/text";
import { type DraftOptions, draftPlan } from "../import/draft";
import { runExport } from "../import/export";
import { readPlan, writePlan } from "../import/plan";
import { type Request, runImport } from "../import/run";
import { cephOf } from "../import/target/ceph";
import { digest } from "../import/tools";
import { forThisStack, FOUND_PROBLEM, Problem } from "../outcome";
import type { Stack } from "../project/open";
import { announce, confirm } from "../terminal";

interface Options extends DraftOptions {
  readonly check?: boolean;
  readonly output: string;
  readonly throughGlance?: boolean;
  readonly work?: string;
  readonly yes?: boolean;
}

type Words =
  | ["plan", readonly string[]]
  | ["run", string, readonly string[]]
  | ["export", string, string, readonly string[]];

function say(line: string): void {
  console.log(forThisStack(printable(line)));
}

async function plan(options: Options, sources: readonly string[]): Promise<number> {
  const { output } = options;
  if (fs.existsSync(output))
    throw new Error(
      `${output} exists, and may have your changes. Fix: delete it, or add --output FILE`,
    );
  const draft = await draftPlan(sources, options, say);
  writePlan(output, draft);
  const servers = draft.projects!.flatMap((each) => each.servers ?? []);
  const blockers = servers.flatMap(({ blockers: own = [], name }) =>
    own.map((each) => `blocked: ${name!}: ${each}`),
  );
  const outages = servers.flatMap(({ name, outage }) =>
    outage ? `${name!}: outage: ${outage}` : [],
  );
  for (const line of [...outages, ...draft.notes!.map((note) => `note: ${note}`), ...blockers])
    say(line);
  const next =
    blockers.length > 0
      ? "Remove the blockers' causes and write it again, or import only the others by name"
      : `Review it, then: ./cloud import run ${output}`;
  say(`${output} has ${plural(servers.length, "server")}. ${next}`);
  return blockers.length > 0 ? FOUND_PROBLEM : 0;
}

/** Two runs of one plan would create everything twice. The kernel frees the name when this process ends. */
async function lock(file: string): Promise<void> {
  const server = net
    .createServer()
    .listen(`\0openstack-ha-import-${digest(fs.realpathSync(file))}`)
    .unref();
  await once(server, "listening").catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    throw new Error(`another command works on ${file}. Fix: wait for it, or end it`, {
      cause: error,
    });
  });
}

async function requestOf(
  { check, yes }: Options,
  file: string,
  folder: string,
  servers: readonly string[],
): Promise<Request> {
  const read = readPlan(file);
  await lock(file);
  // The checks of a cloud clone a volume there, and delete the clone.
  const unchanged =
    read.source.kind === "openstack" ? "no server was touched" : "nothing was changed";
  const approve = async (summary: readonly string[]): Promise<boolean> => {
    summary.forEach(say);
    if (check) say(`the checks have passed, and ${unchanged}`);
    if (check ?? yes) return !check;
    if (
      await confirm(
        read.source.kind === "files"
          ? "Import them?"
          : "Shut these servers down at their source, and copy them?",
      )
    )
      return true;
    throw new Problem(unchanged);
  };
  return { approve, folder: path.resolve(folder), plan: read, servers };
}

export async function run(stack: Stack, options: Options, ...words: Words): Promise<number> {
  if (words[0] === "plan") return plan(options, words[1]);
  if (words[0] === "export") {
    await runExport(await requestOf(options, words[1], words[2], words[3]), say);
    return 0;
  }
  const request = await requestOf(
    options,
    words[1],
    options.work ?? path.join(cloudFolder(stack.name), "import"),
    words[2],
  );
  const cloud = stack.cloud();
  announce(cloud);
  const admin = await OpenStack.admin(stack.outputs());
  await runImport(
    { admin, ceph: options.throughGlance ? undefined : await cephOf(cloud), say },
    request,
  );
  return 0;
}
