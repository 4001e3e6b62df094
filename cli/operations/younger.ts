import { HostError, onHost } from "../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../components/config";
import { quoted } from "../../components/core/text";
import { askAny } from "../../components/guards/host-life";
import { hasCompute } from "../../components/services";
import { clusterOf, rbdOptions } from "../../components/shared/ceph-client/cluster";

/** What users have done since a backup: the hosts and Ceph have it, and the restored databases don't. */

export interface Thing {
  /** Such as `server ID`. */
  readonly name: string;
  /** Its host or pool. Empty in a database that expects it nowhere, or that doesn't say where. */
  readonly place: string;
  readonly isExpected?: boolean;
}

export interface Inventory {
  readonly known: readonly Thing[];
  readonly found: readonly Thing[];
  /** Hosts that could not be asked, and why. */
  readonly silent: ReadonlyMap<string, string>;
}

/** With the deleted ones: a disk that one of them has left behind is not younger. */
const SERVERS =
  "SELECT 'server', uuid, deleted = 0 AND host IS NOT NULL AND launched_at IS NOT NULL, COALESCE(host, '') FROM nova.instances;";
const IN_CEPH = `SELECT 'volume', COALESCE(_name_id, id), status IN ('available', 'in-use') AND cluster_name IS NOT NULL, '' FROM cinder.volumes WHERE deleted = 0;
SELECT 'image', id, id IN (SELECT image_id FROM glance.image_locations WHERE value LIKE 'rbd:%'), '' FROM glance.images WHERE deleted = 0;`;

export async function inventory(cloud: Cloud): Promise<Inventory> {
  const found: Thing[] = [];
  const silent = new Map(
    cloud.hosts.flatMap(({ name, state }) => (state === "absent" ? [[name, "it is absent"]] : [])),
  );
  if (!hasCompute(cloud)) return { known: [], found, silent };
  const linesOf = (text: string): string[] =>
    text
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean);
  const ask = async (command: string, input = ""): Promise<string[]> =>
    linesOf(
      await askAny(cloud.hosts, "controller", cloud.stack, command, { input, limitSeconds: 300 }),
    );

  await Promise.all(
    presentHosts(hostsWith(cloud, "compute")).map(async (host) => {
      try {
        const ids = linesOf(
          await onHost(cloud.stack, host, "virsh list --all --uuid", { limitSeconds: 60 }),
        );
        found.push(...ids.map((id) => ({ name: `server ${id}`, place: host.name })));
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        silent.set(host.name, error.message);
      }
    }),
  );
  const { pools, tiers } = clusterOf(cloud);
  const all = [...Object.values(pools), ...tiers.map(({ pool }) => pool)];
  for (const pool of cloud.ceph.enabled ? new Set(all) : [])
    // 2: an existing cluster needs no pool for servers with local disks.
    for (const image of await ask(
      `rbd ${[...rbdOptions(cloud), "ls", pool].map(quoted).join(" ")} || test $? = 2`,
    )) {
      const [, volume, id, disk] = /^(volume-)?([0-9a-f-]{36})(_disk)?$/.exec(image) ?? [];
      if (id)
        found.push({
          name: `${volume ? "volume" : disk ? "server" : "image"} ${id}`,
          place: `${POOL}${pool}`,
        });
    }
  const rows = await ask(
    "mariadb --batch --skip-column-names",
    SERVERS + (cloud.ceph.enabled ? IN_CEPH : ""),
  );
  const known = rows.map((row): Thing => {
    const [kind = "", id = "", expected, place = ""] = row.split("\t");
    return { name: `${kind} ${id}`, place, isExpected: expected === "1" };
  });
  return { known, found, silent };
}

const POOL = "pool ";

export function differenceLines({ found, known, silent }: Inventory): string[] {
  const places = new Map<string, string[]>();
  for (const { name, place } of found) places.set(name, [...(places.get(name) ?? []), place]);
  const names = new Set(known.map(({ name }) => name));
  const parts = {
    "Younger than the backup. Their data is there, but OpenStack doesn't know them:": [...places]
      .filter(([name]) => !names.has(name))
      .map(([name, where]) => `${name} (${where.join(", ")})`),
    "Moved since the backup. Don't start or reboot them before Nova knows their host:":
      known.flatMap(({ name, place }) =>
        (places.get(name) ?? [])
          .filter((each) => each !== place && !each.startsWith(POOL))
          .map((host) => `${name} is on ${host}, not on ${place || "no host"}`),
      ),
    "Deleted since the backup. OpenStack still lists them:": known
      .filter(
        ({ isExpected, name, place }) => isExpected && !places.has(name) && !silent.has(place),
      )
      .map(({ name }) => name),
    "Not compared:": [...silent].map((each) => each.join(": ")),
  };
  const lines = Object.entries(parts).flatMap(([title, items]) =>
    items.length > 0 ? [title, ...items.sort().map((item) => `  ${item}`)] : [],
  );
  return lines.length > 0
    ? [...lines, 'Fix: see "After a restore" in docs/backup.md']
    : ["The databases agree with the hosts and with Ceph."];
}
