import { HostError, onHost } from "../../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../../components/config";
import { volumeTypes } from "../../../components/config/backends";
import { scriptFile } from "../../../components/core/document";
import { quoted } from "../../../components/util/text";
import { askAny } from "../../../components/guards/host-life";
import { clusterOf, rbdOptions } from "../../../components/shared/ceph-client/cluster";

/** What the compute hosts and Ceph have, and what OpenStack's databases say. It changes nothing. */

/** A server (VM) as libvirt has it. */
export interface Domain {
  readonly id: string;
  readonly host: string;
  readonly runs: boolean;
  readonly project: string;
  /** Its volumes. `image` is `POOL/NAME` in Ceph, and empty elsewhere. */
  readonly disks: readonly Readonly<Record<"bus" | "device" | "image" | "volume", string>>[];
}

/** A line of `rbd ls --long`. */
export interface Stored {
  readonly pool: string;
  readonly image: string;
  readonly snapshot?: string;
  /** Bytes. */
  readonly size: number;
}

interface Row {
  readonly id: string;
  /** What a deleted one has left behind is not younger than the backup. */
  readonly isDeleted: boolean;
}

export interface Server extends Row {
  readonly host: string | null;
  readonly state: string;
  /** A task has begun lately. An older one ended with the lost controllers. */
  readonly isBusy: boolean;
  /** It has run, and boots from a disk of its own. */
  readonly hasDisk: boolean;
}

export interface Volume extends Row {
  /** The id in the name of its data. A migration changes it. */
  readonly nameId: string;
  readonly sizeGiB: number;
  readonly status: string;
  readonly backend: string | null;
  readonly isBusy: boolean;
  /** An earlier repair keeps it from users. */
  readonly isHeld: boolean;
}

export interface Records {
  readonly servers: readonly Server[];
  /** Nova's block device mappings of volumes. */
  readonly mappings: readonly {
    readonly server: string;
    readonly volume: string;
    readonly attachment: string | null;
    readonly isRoot: boolean;
  }[];
  readonly volumes: readonly Volume[];
  readonly attachments: readonly Readonly<Record<"id" | "server" | "status" | "volume", string>>[];
  readonly snapshots: readonly (Row & { readonly volume: string; readonly status: string })[];
  readonly images: readonly (Row & { readonly status: string; readonly isInCeph: boolean })[];
  readonly projects: readonly { readonly id: string; readonly isAdmins: boolean }[];
  readonly administrators: readonly { readonly id: string }[];
}

export interface Findings extends Records {
  readonly domains: readonly Domain[];
  readonly stored: readonly Stored[];
  /** Compute hosts that could not be asked, and why. */
  readonly silent: ReadonlyMap<string, string>;
}

const LATELY = "COALESCE(updated_at, created_at) > UTC_TIMESTAMP() - INTERVAL 5 MINUTE";

/** The fields of each kind of row, and where they are. */
const QUERIES: Readonly<Record<keyof Records, readonly [fields: string, from: string]>> = {
  servers: [
    `'id', uuid, 'isDeleted', deleted != 0, 'host', host, 'state', vm_state, 'isBusy', (task_state IS NOT NULL OR vm_state = 'building') AND ${LATELY},
      'hasDisk', launched_at IS NOT NULL AND image_ref != ''`,
    "nova.instances",
  ],
  mappings: [
    "'server', instance_uuid, 'volume', volume_id, 'attachment', attachment_id, 'isRoot', boot_index <=> 0",
    "nova.block_device_mapping WHERE deleted = 0 AND volume_id IS NOT NULL",
  ],
  volumes: [
    `'id', id, 'isDeleted', deleted != 0, 'nameId', COALESCE(_name_id, id), 'sizeGiB', size, 'status', status,
      'backend', SUBSTRING_INDEX(SUBSTRING_INDEX(host, '@', -1), '#', 1), 'isBusy', status RLIKE 'ing|reserved' AND ${LATELY},
      'isHeld', id IN (SELECT volume_id FROM cinder.volume_metadata WHERE deleted = 0 AND \`key\` = 'openstack-ha:used-by')`,
    "cinder.volumes",
  ],
  attachments: [
    "'id', id, 'server', instance_uuid, 'volume', volume_id, 'status', attach_status",
    "cinder.volume_attachment WHERE deleted = 0 AND instance_uuid IS NOT NULL",
  ],
  snapshots: [
    "'id', id, 'isDeleted', deleted != 0, 'volume', volume_id, 'status', status",
    "cinder.snapshots",
  ],
  images: [
    `'id', id, 'isDeleted', deleted != 0, 'status', IF(status = 'queued' AND ${LATELY} AND name NOT LIKE 'restored-%', 'new', status),
      'isInCeph', id IN (SELECT image_id FROM glance.image_locations WHERE value LIKE 'rbd:%')`,
    "glance.images",
  ],
  projects: [
    "'id', id, 'isAdmins', name = 'admin' AND domain_id = 'default'",
    "keystone.project WHERE NOT is_domain",
  ],
  administrators: [
    "'id', user_id",
    "keystone.local_user WHERE name = 'admin' AND domain_id = 'default'",
  ],
};

const onController = (cloud: Cloud, command: string, input = ""): Promise<string> =>
  askAny(cloud.hosts, "controller", cloud.stack, command, { input, limitSeconds: 1800 });

/** The databases come last: a new thing has its record before it has data. */
export async function look(cloud: Cloud): Promise<Findings> {
  const [onHosts, inCeph] = await Promise.all([domains(cloud), stored(cloud)]);
  return { ...onHosts, stored: inCeph, ...(await records(cloud)) };
}

async function domains(cloud: Cloud): Promise<Pick<Findings, "domains" | "silent">> {
  const hosts = hostsWith(cloud, "compute");
  const silent = new Map(
    hosts.flatMap(({ name, state }) => (state === "absent" ? [[name, "it is absent"]] : [])),
  );
  const input = scriptFile("restore/domains.py");
  const found = presentHosts(hosts).map(async (host): Promise<Domain[]> => {
    try {
      const text = await onHost(cloud.stack, host, "/usr/bin/python3", {
        input,
        limitSeconds: 120,
      });
      return (JSON.parse(text) as Domain[]).map((each) => ({ ...each, host: host.name }));
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      silent.set(host.name, error.message);
      return [];
    }
  });
  return { domains: (await Promise.all(found)).flat(), silent };
}

async function stored(cloud: Cloud): Promise<Stored[]> {
  if (!cloud.ceph.enabled) return [];
  const { pools, tiers } = clusterOf(cloud);
  const all: Stored[] = [];
  for (const pool of new Set([...Object.values(pools), ...tiers.map((tier) => tier.pool)])) {
    const list = [...rbdOptions(cloud, pool), "ls", "--long", "--format=json", pool].map(quoted);
    // 2: an existing cluster needs no pool for servers with local disks.
    const text = await onController(cloud, `rbd ${list.join(" ")} || test $? = 2`);
    all.push(...(JSON.parse(text || "[]") as Stored[]).map((each) => ({ ...each, pool })));
  }
  return all;
}

async function records(cloud: Cloud): Promise<Records> {
  const hasCinder = volumeTypes(cloud).length > 0;
  const queries = Object.entries(QUERIES)
    .filter(([, [, from]]) => hasCinder || !from.startsWith("cinder."))
    .map(
      ([kind, [fields, from]]) => `SELECT JSON_OBJECT('kind', '${kind}', ${fields}) FROM ${from};`,
    );
  const text = await onController(
    cloud,
    "mariadb --batch --raw --skip-column-names",
    ["SET wsrep_sync_wait = 1; START TRANSACTION WITH CONSISTENT SNAPSHOT;", ...queries].join("\n"),
  );
  const rows = text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as { kind: string });
  return Object.fromEntries(
    Object.keys(QUERIES).map((kind) => [kind, rows.filter((row) => row.kind === kind)]),
  ) as unknown as Records;
}
