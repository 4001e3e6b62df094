import { type Json, type OpenStack, ownerOf } from "../../components/access/openstack";
import {
  type ApiServer,
  COMPUTE,
  getServer,
  getVolume,
  ifThere,
  reaches,
  VOLUME,
} from "../import/api";
import { stopServer } from "../import/power";
import { SHUTDOWN_SECONDS } from "../import/sources/remote";
import { refuse } from "../import/target/target";
import type { Say } from "../import/tools";
import type { ControllerProgram } from "../operations/on-controller";
import type { Choice } from "./stored";

/** Overwrites disks with their backups. Their servers keep their ids, ports and flavors. */

/** The lock tells the next run what an interrupted one has found. */
const LOCK = "openstack-ha restores its disks";
const [WAS_RUNNING, WAS_LOCKED] = [", starts it", ", and leaves it locked"];

type Locked = ApiServer & { readonly locked: boolean; readonly locked_reason: string | null };

export interface Overwrite {
  readonly choice: Choice;
  /** By disk: its volume, or null for Nova's own. */
  readonly volumes: Readonly<Record<string, string | null>>;
  /** Those that have the disks now. */
  readonly servers: readonly Locked[];
  readonly detached: readonly string[];
}

/** Changes nothing. @throws Error if one of its disks is gone, or busy. */
export async function prepare(admin: OpenStack, choice: Choice): Promise<Overwrite> {
  const [volumes, ids, detached] = [
    {} as Record<string, string | null>,
    new Set<string>(),
    [] as string[],
  ];
  for (const { id, name } of choice.disks) {
    const isNovas = id.startsWith(`${choice.id}_`);
    volumes[id] = isNovas ? null : id;
    if (isNovas) ids.add(choice.id);
    else {
      const volume =
        (await ifThere(getVolume(admin, id))) ??
        refuse(
          choice.name,
          `its volume ${name} is deleted`,
          "restore its other disks by their names, or use --beside",
        );
      const { attachments, status } = volume;
      const others = attachments.filter(({ server_id }) => server_id !== choice.id);
      if (ownerOf(volume as unknown as Json) !== choice.projectId)
        refuse(name, "it belongs to another project now", "use --beside");
      if (choice.kind === "server" && !choice.isPart && others.length > 0)
        refuse(
          name,
          "another server has it now",
          "name each disk that is to be overwritten, or use --beside",
        );
      // An interrupted run has reserved it.
      if (!["attaching", "available", "in-use"].includes(status))
        refuse(
          name,
          `expected an available or attached volume, got ${status}`,
          "wait, or use --beside",
        );
      for (const { server_id } of attachments) ids.add(server_id);
      if (attachments.length === 0) detached.push(id);
    }
  }
  const servers = (await Array.fromAsync(ids, (id) => getServer(admin, id))) as Locked[];
  for (const { name, status } of servers.filter(
    (each) => !["ACTIVE", "SHUTOFF"].includes(each.status),
  ))
    refuse(
      name,
      `expected it ACTIVE or SHUTOFF, got ${status}`,
      "start or stop it, or use --beside",
    );
  return { choice, volumes, servers, detached };
}

export async function overwrite(
  admin: OpenStack,
  program: ControllerProgram,
  { choice, detached, servers, volumes }: Overwrite,
  say: Say,
  verb: "abandon" | "restore",
): Promise<void> {
  const act = (id: string, body: Json) => admin.ask("POST", COMPUTE, `/servers/${id}/action`, body);
  const reasonOf = ({ locked, locked_reason: reason, status }: Locked): string =>
    reason?.startsWith(LOCK)
      ? reason
      : LOCK + (status === "ACTIVE" ? WAS_RUNNING : "") + (locked ? WAS_LOCKED : "");
  for (const server of servers) {
    // Its owner can't lift an administrator's lock.
    await act(server.id, { lock: { locked_reason: reasonOf(server) } });
    if (server.status !== "ACTIVE") continue;
    say(`${server.name}: shutting down`);
    await stopServer(admin, server, SHUTDOWN_SECONDS);
  }
  const onVolume = (id: string, body: Json) =>
    admin.ask("POST", VOLUME, `/volumes/${id}/action`, body);
  for (const id of detached)
    if ((await getVolume(admin, id)).status === "available")
      await onVolume(id, { "os-reserve": {} });

  say(`${choice.name}: ${verb === "restore" ? "writing its backup" : "rolling back"}`);
  await program
    .run([verb], { backup: choice.backup, item: choice.id, volumes, inPlace: true }, say)
    .catch((error: unknown) => {
      (error as Error).message +=
        `\n${choice.name} stays out of use, because it may be half restored. Fix: run this command again, or with --abandon instead of --in-place`;
      throw error;
    });

  for (const id of detached) await onVolume(id, { "os-unreserve": {} });
  for (const server of servers) {
    if (reasonOf(server).includes(WAS_RUNNING)) {
      await act(server.id, { "os-start": null });
      await reaches(server.name, ["ACTIVE"], SHUTDOWN_SECONDS, () => getServer(admin, server.id));
    }
    const wasLocked = reasonOf(server).includes(WAS_LOCKED);
    await act(
      server.id,
      wasLocked
        ? { lock: { locked_reason: "it was locked before its restore" } }
        : { unlock: null },
    );
    if (wasLocked) say(`${server.name}: it stays locked, and only an administrator can unlock it`);
  }
  say(`${choice.name}: ${verb === "restore" ? "restored" : "it has its former data"}`);
}
