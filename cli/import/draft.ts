import * as path from "node:path";
import { outageOf } from "./outage";
import type { Draft, Login, Plan } from "./plan";
import { parseLogin } from "./schema/source";
import { openRemote } from "./source";
import { describe, type PlanOptions } from "./sources";
import { adviceOnCeph } from "./sources/openstack/ceph";
import type { Say } from "./tools";

export interface DraftOptions extends PlanOptions {
  readonly cephHost?: string;
  readonly sshConfig?: string;
}

function cephLogin(
  sources: readonly string[],
  { cephHost, sshConfig }: DraftOptions,
): Login | undefined {
  if (cephHost === undefined) {
    if (sshConfig !== undefined && !sources[0]?.startsWith("proxmox:"))
      throw new Error(
        "--ssh-config is only for a source that is reached by SSH. Fix: leave it out, or add --ceph-host",
      );
    return undefined;
  }
  if (!sources[0]?.startsWith("openstack:"))
    throw new Error("--ceph-host is only for openstack:CLOUD. Fix: leave it out");
  const login = parseLogin(cephHost);
  if (!login)
    throw new Error(
      `--ceph-host: expected USER@HOST or USER@HOST:PORT, got ${cephHost}. Fix: correct it`,
    );
  return { ...login, sshConfig: sshConfig && path.resolve(sshConfig) };
}

/** What `import plan` writes: the description of the sources, with each server's outage. */
export async function draftPlan(
  sources: readonly string[],
  options: DraftOptions,
  say: Say,
): Promise<Draft<Plan>> {
  const ceph = cephLogin(sources, options);
  const draft = await describe(sources, options);
  const source = { ...draft.source, ...(ceph && { ceph }) } as Plan["source"];
  const remote = ceph || source.kind === "proxmox" ? await openRemote(source, say) : undefined;
  const notes = [...draft.notes!];
  const projects = [];
  try {
    for (const project of draft.projects!) {
      const servers = [];
      for (const server of project.servers ?? []) {
        const outage = server.blockers?.length
          ? undefined
          : await outageOf(server, async (disk) => {
              const isLive = Boolean(await remote?.live?.(disk));
              if (ceph && !isLive)
                notes.push(
                  `${disk.name}: ${ceph.host} doesn't find it in Ceph, so it is copied after the shutdown`,
                );
              return { isLive, throughGlance: false };
            });
        servers.push({ ...server, outage });
      }
      projects.push({ ...project, servers });
    }
  } finally {
    await remote?.close?.();
  }
  if (source.kind === "openstack" && !ceph)
    notes.push(
      ...(await adviceOnCeph(
        source,
        projects.flatMap(({ servers }) => servers),
      )),
    );
  return { ...draft, source, notes, projects };
}
