import { HostError, onHost } from "../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../components/config";
import { jobUnit } from "../../components/core/jobs";
import { askAny } from "../../components/guards/host-life";
import { BACKUP_SECONDS } from "../../components/operations/backup/backup";
import { Problem } from "../outcome";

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
