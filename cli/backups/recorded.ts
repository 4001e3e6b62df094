import { ApiError, type Json } from "../../components/access/openstack";
import {
  type ApiServer,
  type ApiVolume,
  COMPUTE,
  IMAGE,
  NETWORK,
  type Reader,
} from "../import/api";
import type { Catalogue, Entry } from "./stored";

/** Answers from backups what an import asks a cloud. So one reader describes the servers of both. */

/** The time of a backup says nothing about what is restored from it. Nor does the mark of a server with a second site. */
export const withoutTime = (metadata: ApiVolume["metadata"]): ApiVolume["metadata"] =>
  Object.fromEntries(
    Object.entries(metadata).filter(([key]) => key !== "backup_last" && key !== "second_site"),
  );

/** An import can't read what is encrypted, shared or ephemeral. A backup has it like any other disk. */
function plainServer({ records: { server } }: Entry): ApiServer[] {
  if (!server) return [];
  const status = ["SHELVED", "SHELVED_OFFLOADED", "SHUTOFF"].includes(server.status)
    ? "SHUTOFF"
    : "ACTIVE";
  return [
    {
      ...server,
      status,
      metadata: withoutTime(server.metadata),
      flavor: { ...server.flavor, ephemeral: 0 },
    },
  ];
}

function plainVolumes({ disks, records: { server, volumes } }: Entry): ApiVolume[] {
  return volumes
    .filter(({ id }) => disks.some((disk) => disk.id === id))
    .map((volume) => ({
      ...volume,
      encrypted: false,
      metadata: withoutTime(volume.metadata),
      status: server ? "in-use" : "available",
      attachments: server ? [{ server_id: server.id }] : [],
    }));
}

export class Recorded implements Reader {
  /** @param rename Gives one of Neutron's things the name that the plan is to use. */
  constructor(
    private readonly catalogue: Pick<Catalogue, "networking" | "projects">,
    private readonly entries: readonly Entry[],
    private readonly rename: (thing: Json) => Json,
  ) {}

  offers(): boolean {
    return true;
  }

  async get<T>(type: string, path: string, key: string): Promise<T> {
    return (await this.ask("GET", type, path))[key] as T;
  }

  ask(_method: string, type: string, path: string): Promise<Json> {
    const [route = "", query] = path.split("?");
    const filter = new URLSearchParams(query);
    return Promise.try(() => {
      const answer = this.answer(type, route.replace(/^\/(v2(\.0)?\/)?/, "").split("/"), filter);
      if (answer) return answer;
      // Nova has no diagnostics of a server that is off.
      throw new ApiError(route.endsWith("/diagnostics") ? 409 : 404, `the backup has no ${path}`);
    });
  }

  private answer(
    type: string,
    [kind = "", id = "", part]: readonly string[],
    filter: URLSearchParams,
  ): Json | undefined {
    const { catalogue, entries } = this;
    const all = entries.map(({ records }) => records);
    if (kind.includes("quota")) {
      const limits = catalogue.projects[id]?.quotas?.[type] ?? {};
      return { quota: limits, quota_set: limits };
    }
    if (type === NETWORK) return { [kind.replace("-", "_")]: this.networking(kind, filter) };
    if (type === IMAGE)
      return id
        ? all.map(({ image }) => image as Json | undefined).find((image) => image?.id === id)
        : { images: [] };
    if (type !== COMPUTE) return { volumes: entries.flatMap(plainVolumes) };
    if (kind === "os-keypairs") {
      const isIts = ({ server }: Entry["records"]): boolean =>
        server?.key_name === decodeURIComponent(id) && server.user_id === filter.get("user_id");
      return all.find(isIts)?.keypair as Json | undefined;
    }
    if (id === "detail") return { servers: entries.flatMap(plainServer) };
    const entry = entries.find(({ records }) => records.server?.id === id)!;
    const { attachments = [], diagnostics } = entry.records;
    if (part === "diagnostics") return diagnostics as Json | undefined;
    return {
      server: plainServer(entry)[0],
      instanceActions: [],
      volumeAttachments: attachments.filter(({ volumeId }) =>
        entry.disks.some((disk) => disk.id === volumeId),
      ),
    };
  }

  /** A server's own records are older, if its last backup has failed. They add what was deleted since. */
  private networking(kind: string, filter: URLSearchParams): Json[] {
    const own = this.entries.flatMap(({ records }) => (records[kind] ?? []) as Json[]);
    const common = this.catalogue.networking[kind] ?? [];
    const all = ["floatingips", "ports"].includes(kind) ? [...common, ...own] : [...own, ...common];
    return [...new Map(all.map((each) => [each.id, each])).values()]
      .filter((each) => [...filter].every(([key, value]) => each[key] === value))
      .map(this.rename);
  }
}
