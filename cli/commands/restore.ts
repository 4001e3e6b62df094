import * as fs from "node:fs";
import { voters } from "../../components/config/rooms";
import { writeCredentials } from "../../components/access/credentials";
import { restoreOf, tagOf } from "../../components/config/restore";
import { hasCompute } from "../../components/core/catalogue";
import { Repository } from "../../components/operations/backup/client";
import { needHostFiles, sshConfig } from "../../components/access/ssh";
import type { Cloud } from "../../components/config";
import { pulumi } from "../../components/core/pulumi";
import { readState } from "../../components/core/state";
import { isOlder } from "../../components/migration/state";
import { knownHosts } from "../../components/guards/host-life";
import { checkBackup, isClosed, restoreObjections } from "../../components/guards/restore";
import { skipping } from "../../components/guards/skip";
import type { SavedState } from "../../components/procedures/state-backup";
import { CONTROL_PLANE, STATE } from "../../components/operations/backup/repository";
import { losesAllMonitors } from "../../components/shared/ceph/restored";
import { plural } from "../../components/util/text";
import { offerMaps } from "../operations/ceph-maps";
import { compare as compareRecords, type Differences } from "../operations/records/compare";
import { look } from "../operations/records/look";
import { obstacles, openCloud } from "../operations/records/open";
import { applyRepairs, differenceLines } from "../operations/records/repair";
import { COULD_NOT_RUN, FOUND_PROBLEM } from "../outcome";
import { backendName } from "../project/backend";
import type { Stack } from "../project/open";
import { applyEdit } from "../project/stack-edit";
import { install } from "../operations/install/install";
import { endStandIns } from "../project/stand-in";
import { createStack } from "../project/state";
import { announce, confirm } from "../terminal";
import { needBackups } from "./backup";
import { run as migrate } from "./migrate";
import { run as up } from "./up";
import { withFileLock } from "../project/file-lock";

interface Options {
  readonly compare?: boolean;
  readonly from?: string;
  readonly open?: boolean;
  readonly repair?: boolean;
  readonly state?: boolean;
  readonly yes?: boolean;
}

export async function run(
  stack: Stack,
  { compare, from, open, repair, state, yes }: Options,
  name?: string,
): Promise<number> {
  const cloud = stack.cloud();
  announce(cloud);
  if (compare) return printDifferences(cloud).then(() => 0);
  if (open) return openAnyway(cloud, yes);
  if (repair) return repairRecords(cloud, yes);
  needBackups(cloud);
  const resources = stack.findState()?.resources ?? [];
  const repository = new Repository(cloud, stack.secrets(), from);
  if (state && resources.length > 0)
    throw new Error(
      `expected an empty state, got ${resources.length} resources. Fix: leave out --state, or log in to another backend`,
    );
  if (state) return restoreState(stack, repository, name);
  if (knownHosts(resources).length === 0)
    throw new Error("the stack's state has no cloud. Fix: ./cloud restore --state");

  if (!fs.existsSync(sshConfig(stack.name))) writeCredentials(cloud, stack.outputs());
  const begun = restoreOf(cloud);
  if (begun?.id.startsWith(name ?? "") && (await isClosed(cloud))) {
    console.log(`The restore of the backup ${begun.id.slice(0, 8)} goes on.`);
    return finish(stack);
  }

  const snapshot = await repository.find(CONTROL_PLANE, name);
  const { id, time } = snapshot;
  console.log(`Reading the backup ${id.slice(0, 8)} of ${time}`);
  await checkBackup(cloud, repository, snapshot);
  // The witness's copies of RabbitMQ and OVN would not fit the new clusters.
  const controllers = voters(cloud);
  const objections = await restoreObjections(cloud, controllers);
  if (objections.length > 0)
    throw new Error(
      [
        ...objections,
        "Nothing was changed. To finish a restore that has begun, run ./cloud up",
      ].join("\n"),
    );
  const question = `Reinstall ${controllers.map((host) => host.name).join(", ")}? The cloud forgets what happened after ${time}.`;
  if (!yes && !(await confirm(question))) return COULD_NOT_RUN;

  const rebuild = 1 + Math.max(...controllers.map((host) => host.rebuild));
  await offerMaps(cloud, repository, tagOf({ id, rebuild }));
  withFileLock(() => {
    // The new controllers install the recorded state of the archive anyway.
    if (cloud.update) applyEdit(() => stack.planEdit(["updates", "record"], undefined));
    for (const { name: host, restores = 0 } of controllers.length === 1 ? controllers : [])
      applyEdit(() => stack.planHostEdit(host, "restores", restores + 1));
    applyEdit(() => stack.planEdit(["backup", "restore"], { id, rebuild }));
    for (const { keys = 1, name: host } of controllers) {
      applyEdit(() => stack.planHostEdit(host, "rebuild", rebuild));
      applyEdit(() => stack.planHostEdit(host, "keys", Math.max(rebuild, keys + 1)));
    }
  });
  console.log("The stack has the restore now. If it stops, run this command again.");
  const installed = controllers.filter((host) => host.install).map((host) => host.name);
  if (installed.length > 0) await install(stack, installed, { yes: true });
  return finish(stack);
}

async function finish(stack: Stack): Promise<number> {
  const cloud = stack.cloud();
  Object.assign(process.env, skipping("backup"));
  await up(stack, { yes: true, skipFirstServer: true });
  await openIfRepaired(cloud, await printDifferences(cloud));
  // With its old record, a server that has moved would boot a second time.
  if (losesAllMonitors(cloud))
    console.log(
      "\nCeph has new monitors, so the disks of running servers hang. First run ./cloud restore --repair. Only then run, for each: openstack server reboot --hard ID",
    );
  return 0;
}

async function restoreState(stack: Stack, repository: Repository, name?: string): Promise<number> {
  const { id, time } = await repository.find(STATE, name);
  const { state } = JSON.parse(await repository.read(id, STATE, true)) as SavedState;
  endStandIns();
  // `--state` asks for just that, and the stack never stays empty.
  if (!stack.findState()) createStack(stack.name);
  pulumi(["stack", "import", "--stack", stack.name], JSON.stringify(state));
  console.log(`The stack has its state of ${time} again, in ${backendName()}.`);
  // A backup has the form of the version that made it.
  return isOlder(readState(stack.name)) ? migrate(stack, { yes: true }) : 0;
}

async function differences(cloud: Cloud): Promise<Differences> {
  needHostFiles(cloud.stack);
  if (!hasCompute(cloud))
    return { gone: [], repairs: [], silent: [], skipped: [], twice: [], younger: [] };
  return compareRecords(cloud, await look(cloud));
}

async function printDifferences(cloud: Cloud): Promise<Differences> {
  const found = await differences(cloud);
  console.log(["", ...differenceLines(found)].join("\n"));
  return found;
}

/** @returns Whether the cloud is open now. */
async function openIfRepaired(cloud: Cloud, found: Differences): Promise<boolean> {
  if (!(await isClosed(cloud))) return true;
  const reasons = obstacles(found);
  if (reasons.length === 0) await openCloud(cloud);
  else console.log(["\nThe cloud stays closed to users:", ...reasons].join("\n  "));
  return reasons.length === 0;
}

async function openAnyway(cloud: Cloud, yes = false): Promise<number> {
  const risks = obstacles(await printDifferences(cloud));
  const question = "Open the cloud anyway? With wrong records, two servers can write to one disk.";
  if (risks.length > 0 && !yes && !(await confirm(question))) return COULD_NOT_RUN;
  await openCloud(cloud);
  return 0;
}

async function repairRecords(cloud: Cloud, yes = false): Promise<number> {
  const first = await differences(cloud);
  const shown = first.repairs.map(({ text }) => text);
  if (shown.length === 0) {
    console.log(differenceLines(first).join("\n"));
    return (await openIfRepaired(cloud, first)) ? 0 : FOUND_PROBLEM;
  }
  console.log(shown.join("\n"));
  const question = `Make these ${plural(shown.length, "correction")}? No data is deleted.`;
  if (!yes && !(await confirm(question))) return COULD_NOT_RUN;
  // A user's request that was under way may have looked like a difference.
  const lasting = (await differences(cloud)).repairs.filter(({ text }) => shown.includes(text));
  await applyRepairs(cloud, lasting);
  console.log(`Made ${plural(lasting.length, "correction")}.`);
  return (await openIfRepaired(cloud, await printDifferences(cloud))) ? 0 : FOUND_PROBLEM;
}
