import * as fs from "node:fs";
import * as path from "node:path";
import { Document, isScalar, visit } from "yaml";
import { needHostFiles } from "../../components/access/ssh";
import { parseSource } from "../../components/config";
import type { Source } from "../../components/config/source";
import { valueAt, withValue } from "../../components/config/tree";
import { closedBy, notClosedBy, type UpdateRecord } from "../../components/config/update-record";
import { ROOT } from "../../components/util/paths";
import { plural, some } from "../../components/util/text";
import { useTimeFactor } from "../../components/core/time";
import { snapshot as snapshotOption } from "../../components/operations/updates/options";
import { hasEnvironment, lockOf } from "../../components/release/environment";
import { nextLock, openInLock, updateLock } from "../operations/lock";
import { survey } from "../operations/survey";
import { listLines, updateList } from "../operations/update-list";
import { forThisStack } from "../outcome";
import type { Stack } from "../project/open";
import { namesOf } from "../project/stack-file";
import { announce } from "../terminal";
import { writeWhole } from "../../components/util/files";

interface Options {
  readonly json?: boolean;
  readonly list?: boolean;
  readonly lock?: boolean;
  readonly to?: string;
}

/** Changes no host. Without `list`, it changes the stack. */
export async function run(stack: Stack, { json, list, lock, to }: Options): Promise<void> {
  // This command is what repairs a record.
  const source = stack.source();
  const cloud = parseSource(
    { ...source, raw: withValue(source.raw, ["updates", "record"], undefined) },
    namesOf(stack.name),
  );
  useTimeFactor(cloud);
  announce(cloud);
  const snapshot = nextSnapshot(cloud.updates.snapshot, to);
  if (lock && !hasEnvironment(cloud))
    throw new Error(
      `--lock: OpenStack ${cloud.release} comes from Debian's packages. Fix: leave it out`,
    );
  if (!lock) needHostFiles(stack.name);
  const record = lock ? undefined : await survey(cloud, snapshot, { aside: list === true });
  if (list) {
    const locks = hasEnvironment(cloud)
      ? {
          now: lockOf(cloud),
          open: await openInLock(cloud),
          next: await nextLock(cloud, to && snapshot),
        }
      : undefined;
    const found = updateList(record, locks);
    console.log(json ? JSON.stringify(found, null, 2) : listLines(found).join("\n"));
    return;
  }
  const files = [
    await updateLock(cloud, to && snapshot),
    record && writeRecord(stack, source, record),
  ].filter((file) => file !== undefined);
  console.log(
    files.length === 0
      ? "There is nothing to update."
      : forThisStack(
          `\nCommit ${files.join(" and ")} with the stack file. To apply the update: ./cloud up`,
        ),
  );
}

/** @returns its path, or undefined if it would be empty. */
function writeRecord(stack: Stack, source: Source, record: UpdateRecord): string | undefined {
  if (record.groups.length === 0) return undefined;
  const file = `updates/${stack.name}.yaml`;
  fs.mkdirSync(path.join(ROOT, "updates"), { recursive: true });
  writeWhole(path.join(ROOT, file), recordYaml(record));
  for (const [option, value] of Object.entries({ snapshot: record.snapshot, record: file })) {
    if (valueAt(source.raw, ["updates", option]) === value) continue;
    stack.writeOption(["updates", option], value);
  }
  for (const group of record.groups) {
    const names = Object.keys(group.packages);
    console.log(`${some(group.hosts)}
  ${plural(names.length, "package")}: ${some(names)}
  closes: ${some(closedBy(group)) || "no CVE"}
  ${group.reboot ? "reboots" : `restarts: ${group.restarts.join(", ") || "nothing"}`}`);
    const open = notClosedBy(group);
    if (open.length > 0)
      console.log(
        `  may stay open in OpenStack's environment: ${open.join(", ")}. Fix: see "Carry a patch" in docs/updates.md`,
      );
  }
  return file;
}

export function nextSnapshot(last = "", to?: string, time = new Date()): string {
  const now = snapshotOption.parse(time.toISOString());
  const { data, error } = snapshotOption.safeParse(to?.trim() ?? now);
  if (error) throw new Error(`--to: ${error.issues[0]!.message.replace("; ", ". Fix: ")}`);
  if (data > now)
    throw new Error(
      `--to: ${data} is in the future, so its packages can still change. Fix: leave it out`,
    );
  if (data < last)
    throw new Error(
      `--to: the stack has ${last} already, and packages can't go back. Fix: choose a later time`,
    );
  return data;
}

/** A line for each package. */
function recordYaml(record: UpdateRecord): string {
  const document = new Document(record);
  document.commentBefore =
    " Written by ./cloud update. The next up installs this, one host at a time.";
  visit(document, {
    Map(_, map) {
      map.flow = map.has("from") || map.has("to");
    },
    Seq(_, list) {
      list.flow = list.items.every(isScalar);
    },
  });
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}
