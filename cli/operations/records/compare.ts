import { type Cloud, presentHosts } from "../../../components/config";
import { BACKEND } from "../../../components/config/backends";
import { url } from "../../../components/core/url";
import { disksByHost } from "../../../components/openstack/nova-compute/disks";
import { clusterOf } from "../../../components/shared/ceph-client/cluster";
import type { Domain, Findings, Server, Stored, Volume } from "./look";

/** After a restore, Ceph and the compute hosts are the truth. This finds the records that differ from them. Pure. */

/** In the order in which they apply. None deletes data, or touches a running server (VM). */
export const KINDS = [
  // Cinder and Glance get a record for what Ceph has.
  "volume",
  "snapshot",
  "image",
  // Of a volume.
  "size",
  "backend",
  "release",
  // Of a server.
  "detach",
  "host",
  "attach",
  "state",
  // A volume that an unknown server uses is kept from users.
  "hold",
] as const;

/** Its other fields are for nova_records.py or cinder_records.py. */
export interface Repair extends Readonly<Record<string, unknown>> {
  readonly kind: (typeof KINDS)[number];
  readonly text: string;
}

export interface Differences {
  readonly repairs: readonly Repair[];
  /** Servers that Nova doesn't know. */
  readonly younger: readonly string[];
  /** Servers that run on two hosts. */
  readonly twice: readonly string[];
  /** Records without data. */
  readonly gone: readonly string[];
  readonly skipped: readonly string[];
  /** Compute hosts that didn't answer, and aren't absent. */
  readonly silent: readonly string[];
}

const GIB = 2 ** 30;
const ID = "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})";

const byId = <T extends { readonly id: string }>(all: readonly T[]): Map<string, T> =>
  new Map(all.map((each) => [each.id, each]));

export function compare(cloud: Cloud, findings: Findings): Differences {
  const comparison = new Comparison(cloud, findings);
  comparison.compareVolumes();
  comparison.compareImages();
  comparison.compareServers();
  comparison.holdVolumes();
  const { gone, repairs, skipped, twice, younger } = comparison;
  const rank = ({ kind }: Repair): number => KINDS.indexOf(kind);
  repairs.sort((a, b) => rank(a) - rank(b) || a.text.localeCompare(b.text));
  const silent = presentHosts(cloud.hosts).flatMap(({ name }) =>
    findings.silent.has(name) ? name : [],
  );
  return { gone, repairs, silent, skipped, twice, younger };
}

class Comparison implements Omit<Differences, "silent"> {
  readonly repairs: Repair[] = [];
  readonly younger: string[] = [];
  readonly twice: string[] = [];
  readonly gone: string[] = [];
  readonly skipped: string[];

  private readonly servers: ReadonlyMap<string, Server>;
  private readonly volumes: ReadonlyMap<string, Volume>;
  private readonly byName: ReadonlyMap<string, Volume>;
  /** Cinder's backends in Ceph, by their pools. */
  private readonly backends: ReadonlyMap<string, string>;
  /** By the id in their names. */
  private readonly volumeData: ReadonlyMap<string, Stored>;
  private readonly serverData: ReadonlyMap<string, Stored>;
  /** With the ids that their volumes have now. */
  private readonly domains: readonly Domain[];

  constructor(
    private readonly cloud: Cloud,
    private readonly found: Findings,
  ) {
    const { pools, tiers } = clusterOf(cloud);
    this.skipped = [...found.silent].map((each) => each.join(": "));
    this.servers = byId(found.servers);
    this.volumes = byId(found.volumes);
    // After a migration, a deleted record has the same name.
    const deletedFirst = found.volumes.toSorted(
      (a, b) => Number(b.isDeleted) - Number(a.isDeleted),
    );
    this.byName = new Map(deletedFirst.map((each) => [each.nameId, each]));
    this.backends = new Map([
      ...tiers.map(({ name, pool }) => [pool, name] as const),
      [pools.volumes, BACKEND],
    ]);
    this.volumeData = this.data(`volume-${ID}`, ({ pool }) => this.backends.has(pool));
    this.serverData = this.data(`${ID}_disk`);
    this.domains = found.domains.map((domain) => ({
      ...domain,
      disks: domain.disks.map((disk) => {
        const name = new RegExp(`/volume-${ID}$`).exec(disk.image)?.[1];
        return { ...disk, volume: name ? (this.byName.get(name)?.id ?? name) : disk.volume };
      }),
    }));
  }

  private data(pattern: string, only: (each: Stored) => boolean = () => true): Map<string, Stored> {
    const name = new RegExp(`^${pattern}$`);
    return new Map(
      this.found.stored.flatMap((each) => {
        const id = name.exec(each.image)?.[1];
        return id && !each.snapshot && only(each) ? [[id, each] as const] : [];
      }),
    );
  }

  private add(kind: Repair["kind"], text: string, more: object): void {
    this.repairs.push({ kind, text, ...more });
  }

  private usersOf(volume: string): Domain[] {
    return this.domains.filter(({ disks }) => disks.some((disk) => disk.volume === volume));
  }

  /** That of the server which has it, if Keystone knows that project. Otherwise the administrator's. */
  private ownerOf(id: string): { readonly project: string; readonly whose: string } {
    const { projects } = this.found;
    const users = [...this.usersOf(id), ...this.domains.filter((each) => each.id === id)];
    const project = users.find((user) =>
      projects.some((each) => each.id === user.project),
    )?.project;
    return project
      ? { project, whose: `the project ${project}` }
      : { project: projects.find(({ isAdmins }) => isAdmins)!.id, whose: "the project admin" };
  }

  compareVolumes(): void {
    for (const [name, { pool, size }] of this.volumeData) {
      const [volume, backend] = [this.byName.get(name), this.backends.get(pool)!];
      if (volume) this.compareVolume(volume, size, backend);
      else if (!this.volumes.has(name)) {
        const [{ project, whose }, sizeGiB] = [this.ownerOf(name), Math.ceil(size / GIB)];
        const user = this.found.administrators[0]!.id;
        const text = `volume ${name} is younger than the backup, and becomes one of ${whose}`;
        this.add("volume", text, { backend, id: name, project, sizeGiB, user });
      }
    }
    const inCeph = new Set<string | null>(this.cloud.ceph.enabled ? this.backends.values() : []);
    for (const { backend, id, isDeleted, nameId, status } of this.found.volumes) {
      const hadData = !isDeleted && inCeph.has(backend) && ["available", "in-use"].includes(status);
      if (hadData && !this.volumeData.has(nameId)) this.gone.push(`volume ${id}`);
    }
    this.compareSnapshots(inCeph);
  }

  private compareVolume(volume: Volume, bytes: number, backend: string): void {
    const { id, isBusy, isDeleted } = volume;
    if (isBusy || isDeleted) return;
    // An encrypted one has a header on top.
    const sizeGiB = Math.floor(bytes / GIB);
    if (sizeGiB > volume.sizeGiB)
      this.add("size", `volume ${id} has ${sizeGiB} GiB, not ${volume.sizeGiB}`, { id, sizeGiB });
    if (volume.backend !== backend)
      this.add("backend", `volume ${id} is in ${backend}, not in ${volume.backend ?? "none"}`, {
        backend,
        id,
      });
  }

  private compareSnapshots(inCeph: ReadonlySet<string | null>): void {
    const [known, present] = [byId(this.found.snapshots), new Set<string>()];
    for (const { image, size, snapshot } of this.found.stored) {
      const [, name, id] =
        new RegExp(`^volume-${ID}@snapshot-${ID}$`).exec(`${image}@${snapshot ?? ""}`) ?? [];
      if (!name || !id) continue;
      present.add(id);
      const parent = this.byName.get(name);
      if (known.has(id) || parent?.isDeleted) continue;
      const volume = parent?.id ?? name;
      const text = `snapshot ${id} of volume ${volume} is younger than the backup, and gets a record`;
      this.add("snapshot", text, { id, sizeGiB: Math.max(1, Math.floor(size / GIB)), volume });
    }
    for (const { id, isDeleted, status, volume } of known.values()) {
      const backend = this.volumes.get(volume)?.backend ?? null;
      if (!isDeleted && status === "available" && inCeph.has(backend) && !present.has(id))
        this.gone.push(`snapshot ${id}`);
    }
  }

  compareImages(): void {
    const { fsid, pools } = clusterOf(this.cloud);
    const known = byId(this.found.images);
    const present = this.data(ID, ({ pool }) => pool === pools.images);
    // Glance takes this snapshot when an upload is whole.
    const whole = this.found.stored.filter(
      ({ image, snapshot }) => snapshot === "snap" && present.has(image),
    );
    for (const { image: id, pool } of whole) {
      const record = known.get(id);
      if (record && (record.isDeleted || record.status !== "queued")) continue;
      const { project, whose } = this.ownerOf(id);
      const text = record
        ? `image ${id} has its data`
        : `image ${id} is younger than the backup, and becomes one of ${whose}`;
      const location = url("rbd", fsid, `/${pool}/${id}/snap`);
      this.add("image", text, { id, isKnown: record !== undefined, location, project });
    }
    for (const { id, isDeleted, isInCeph } of known.values())
      if (!isDeleted && isInCeph && !present.has(id)) this.gone.push(`image ${id}`);
  }

  compareServers(): void {
    for (const server of this.found.servers) {
      if (server.isDeleted) continue;
      const all = this.domains.filter(({ id }) => id === server.id);
      const running = all.filter(({ runs }) => runs);
      const domain = running[0] ?? all.find(({ host }) => host === server.host) ?? all[0];
      if (server.isBusy) this.skipped.push(`server ${server.id}: Nova works on it`);
      else if (running.length > 1)
        this.twice.push(`server ${server.id} (${running.map(({ host }) => host).join(", ")})`);
      // One that is off may be what an evacuation has left.
      else if (!domain?.runs && this.found.silent.has(server.host ?? "")) continue;
      else if (domain) this.compareServer(server, domain);
      else this.compareMissing(server);
    }
    for (const id of new Set([...this.domains.map((each) => each.id), ...this.serverData.keys()])) {
      const hosts = this.domains.flatMap((each) => (each.id === id ? each.host : []));
      const pool = this.serverData.get(id)?.pool;
      // docs/backup.md has its disk copied to a volume of its id.
      const isSaved = hosts.length === 0 && this.volumeData.has(id);
      if (!this.servers.has(id) && !isSaved)
        this.younger.push(
          `server ${id} (${[...hosts, ...(pool ? [`pool ${pool}`] : [])].join(", ")})`,
        );
    }
  }

  private compareServer({ host, id: server, state }: Server, domain: Domain): void {
    const hasMoved = host !== domain.host;
    if (hasMoved)
      this.add("host", `server ${server} is on ${domain.host}, not on ${host ?? "none"}`, {
        host: domain.host,
        server,
      });
    const isShelved = state.startsWith("shelved");
    if (domain.runs && (isShelved || ["building", "stopped", "suspended"].includes(state)))
      this.add("state", `server ${server} runs, and is not ${state}`, { server, state: "active" });
    else if (!domain.runs && state === "shelved_offloaded")
      this.add("state", `server ${server} is off, and not shelved`, { server, state: "stopped" });

    for (const volume of this.recordedVolumes(server))
      if (domain.disks.every((disk) => disk.volume !== volume)) this.detach(server, volume);
    for (const { bus, device, image, volume } of domain.disks) {
      const record = this.volumes.get(volume);
      if (record?.isBusy || (!hasMoved && this.isAttached(server, volume))) continue;
      if (record?.isDeleted || (!record && image === "")) {
        this.skipped.push(
          `volume ${volume}: server ${server} has it, and Cinder doesn't know where it is`,
        );
        continue;
      }
      this.add("attach", `server ${server} has volume ${volume} as ${device} on ${domain.host}`, {
        attachments: this.attachmentsOf(server, volume),
        bus,
        device,
        host: domain.host,
        server,
        volume,
      });
    }
  }

  /** Its owner has shelved or deleted it, or its host was reinstalled. Nothing tells which, so it keeps all that it has. */
  private compareMissing({ hasDisk, host, id: server, state }: Server): void {
    const taken = this.recordedVolumes(server).filter((volume) => this.usersOf(volume).length > 0);
    for (const volume of taken) this.detach(server, volume);
    if (host === null || this.found.silent.size > 0) return;
    const root = this.found.mappings.find((each) => each.server === server && each.isRoot)?.volume;
    const lacksRoot = root
      ? taken.includes(root) || this.gone.includes(`volume ${root}`)
      : hasDisk &&
        disksByHost(this.cloud)[host]?.startsWith("rbd:") &&
        !this.serverData.has(server);
    if (lacksRoot) this.gone.push(`server ${server}`);
    // nova-compute would start it with its host.
    if (!["error", "shelved", "soft-delete", "stopped"].includes(state)) {
      const now = lacksRoot ? "error" : "stopped";
      this.add("state", `server ${server} is on no host, and gets the state ${now}`, {
        server,
        state: now,
      });
    }
  }

  private recordedVolumes(server: string): string[] {
    const { attachments, mappings } = this.found;
    const own = [...mappings, ...attachments].filter((each) => each.server === server);
    return [...new Set(own.map(({ volume }) => volume))];
  }

  private attachmentsOf(server: string, volume: string): string[] {
    return this.found.attachments
      .filter((each) => each.server === server && each.volume === volume)
      .map(({ id }) => id);
  }

  private isAttached(server: string, volume: string): boolean {
    const { attachments, mappings } = this.found;
    const mapping = mappings.find((each) => each.server === server && each.volume === volume);
    return attachments.some(
      ({ id, status }) => id === mapping?.attachment && status === "attached",
    );
  }

  private detach(server: string, volume: string): void {
    if (this.volumes.get(volume)?.isBusy) return;
    const attachments = this.attachmentsOf(server, volume);
    this.add("detach", `server ${server} no longer has volume ${volume}`, {
      attachments,
      server,
      volume,
    });
  }

  holdVolumes(): void {
    const held = new Map<string, string>();
    for (const { disks, id, runs } of this.domains)
      for (const { volume } of runs && !this.servers.has(id) ? disks : []) held.set(volume, id);
    for (const [id, server] of held) {
      const volume = this.volumes.get(id);
      if (volume ? volume.status !== "maintenance" : this.volumeData.has(id))
        this.add("hold", `volume ${id} gets the status maintenance while server ${server} runs`, {
          id,
          server,
        });
    }
    for (const { id, isHeld } of this.found.silent.size > 0 ? [] : this.found.volumes)
      if (isHeld && !held.has(id)) this.add("release", `volume ${id} is available again`, { id });
  }
}
