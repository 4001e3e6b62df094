import { Repository } from "../../components/operations/backup/client";
import { HostError, needHostFiles, onHost } from "../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../components/config";
import { jobUnit } from "../../components/core/jobs";
import { columns } from "../../components/util/text";
import { askAny, knownHosts } from "../../components/guards/host-life";
import { backUpState } from "../../components/guards/state-backup";
import { BACKUP_SECONDS } from "../../components/operations/backup/backup";
import { CONTROL_PLANE, STATE } from "../../components/operations/backup/repository";
import { plainPublicKey, plainSecret } from "../../components/secrets";
import { Problem } from "../program";
import { stackCloud } from "../project/stack";
import { checkedSecrets, ensureSeed, findState, stackSecrets, viewState } from "../project/state";
import { announce } from "../terminal";

interface Options {
  readonly check?: boolean;
  readonly from?: string;
  readonly list?: boolean;
  readonly password?: boolean;
  readonly publicKey?: boolean;
}

export async function run(
  stack: string,
  { check, from, list, password, publicKey }: Options,
): Promise<void> {
  const cloud = stackCloud(stack);
  announce(cloud);
  if (password || publicKey) {
    const state = viewState(stack);
    ensureSeed(stack, state);
    const secrets = checkedSecrets(stack, state);
    console.log(
      password
        ? plainSecret(cloud, secrets, "backup")
        : plainPublicKey(cloud, secrets, "backup-ssh"),
    );
    return;
  }
  needBackups(cloud);
  if (list) return printList(new Repository(cloud, stackSecrets(stack), from));
  needHostFiles(stack);
  await runJob(cloud, check ? "check" : "backup");
  // An empty one must not become the newest.
  const hasState = !check && knownHosts(findState(stack)?.resources ?? []).length > 0;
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

/** As its timer does: on all controllers, of which one does the work. */
export async function runJob(cloud: Cloud, kind: "backup" | "check"): Promise<void> {
  const controllers = presentHosts(hostsWith(cloud, "controller"));
  const result = async (): Promise<string[]> => {
    const input = `SET wsrep_sync_wait = 1; SELECT good, COALESCE(error, '') FROM openstack_ha.backups WHERE kind = '${kind}'`;
    return (
      await askAny(controllers, "controller", cloud.stack, "mariadb --batch --skip-column-names", {
        input,
        limitSeconds: 60,
      })
    )
      .trim()
      .split("\t");
  };
  const [before] = await result();
  const start = `systemctl start ${jobUnit(kind === "check" ? "backup-check" : kind)}`;
  const answers = await Promise.all(
    controllers.map((host) =>
      onHost(cloud.stack, host, start, { limitSeconds: BACKUP_SECONDS + 60 }).catch(
        (error: unknown) => {
          if (error instanceof HostError) return `on ${host.name}: ${error.message}`;
          throw error;
        },
      ),
    ),
  );
  const [after, error = answers.find(Boolean) ?? "to begin"] = await result();
  if (after === before)
    throw new Problem(`the ${kind} failed ${error}. Fix: see ./cloud logs HOST backup`);
}
