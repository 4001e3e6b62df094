import { Repository } from "../../components/operations/backup/client";
import { needHostFiles } from "../../components/access/ssh";
import type { Cloud } from "../../components/config";
import { columns } from "../../components/util/text";
import { knownHosts } from "../../components/guards/host-life";
import { backUpState } from "../../components/procedures/state-backup";
import { CONTROL_PLANE, STATE } from "../../components/operations/backup/repository";
import { plainPublicKey, plainSecret } from "../../components/secrets";
import { runJob } from "../operations/backup-job";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

interface Options {
  readonly check?: boolean;
  readonly from?: string;
  readonly list?: boolean;
  readonly password?: boolean;
  readonly publicKey?: boolean;
}

export async function run(
  stack: Stack,
  { check, from, list, password, publicKey }: Options,
): Promise<void> {
  const cloud = stack.cloud();
  announce(cloud);
  if (password || publicKey) {
    const state = stack.viewState();
    stack.ensureSeed(state);
    const secrets = stack.checkedSecrets(state);
    console.log(
      password
        ? plainSecret(cloud, secrets, "backup")
        : plainPublicKey(cloud, secrets, "backup-ssh"),
    );
    return;
  }
  needBackups(cloud);
  if (list) return printList(new Repository(cloud, stack.secrets(), from));
  needHostFiles(stack.name);
  await runJob(cloud, check ? "check" : "backup");
  // An empty one must not become the newest.
  const hasState = !check && knownHosts(stack.findState()?.resources ?? []).length > 0;
  if (hasState) await backUpState(cloud);
  console.log(
    check
      ? "A throw-away server started from the newest backup, and passed its checks."
      : `Backed up the control plane${hasState ? " and the stack's state" : ""} to ${cloud.backup!.repository}.`,
  );
}

export function needBackups({ backup }: Cloud): void {
  if (!backup)
    throw new Error("the cloud has no backups. Fix: set backup.repository (docs/backup.md)");
}

async function printList(repository: Repository): Promise<void> {
  const rows = [];
  for (const [what, file] of Object.entries({ state: STATE, "control plane": CONTROL_PLANE }))
    rows.push(
      ...(await repository.snapshots(file)).map(({ id, release = "", time }) => [
        id.slice(0, 8),
        time,
        what,
        release,
      ]),
    );
  console.log(columns([["id", "time", "of", "release"], ...rows]).join("\n"));
}
