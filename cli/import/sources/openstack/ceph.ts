import type { OpenStack } from "../../../../components/access/openstack";
import { remember } from "../../../../components/util/once";
import type { LiveDisk } from "../../../operations/blocks/disk";
import { BlockHost, serve } from "../../../operations/blocks/host";
import { sshTo } from "../../../operations/blocks/ssh";
import { getServer, getVolume, ifThere, VOLUME } from "../../api";
import type { Disk, Draft, Login, Server } from "../../plan";
import type { RemoteSource } from "../remote";
import { logIn, type Origin } from "./login";

/** The old cloud's disks in its Ceph, through SSH to one of its hosts. */

/** With kolla-ansible, only the containers have Ceph's libraries and keys. Cinder's key also opens Nova's pool. */
const ENTER = `for name in cinder_volume nova_compute; do for engine in docker podman; do
  [ "$($engine inspect -f '{{.State.Running}}' $name 2>/dev/null)" != true ] || exec $engine exec -i $name "$@"
done; done; exec "$@"`;

/** Its name in Ceph, and the servers that it belongs to. */
async function imageOf(api: OpenStack, { from }: Disk): Promise<[string, string[]] | undefined> {
  if (!("kind" in from) || from.kind === "image") return undefined;
  if (from.kind === "server") return [`${from.id}_disk`, [from.id]];
  const volume = await ifThere(getVolume(api, from.id));
  // Ceph has the encrypted bytes.
  if (!volume || volume.encrypted) return undefined;
  return [
    `volume-${volume["os-vol-mig-status-attr:name_id"] ?? volume.id}`,
    volume.attachments.map(({ server_id }) => server_id),
  ];
}

export function cephSource(
  api: OpenStack,
  login: Login | undefined,
): Required<Pick<RemoteSource, "close" | "live">> {
  let host: BlockHost | undefined;
  let listed: ReturnType<BlockHost["pools"]> | undefined;
  const found = new Map<string, Promise<LiveDisk | undefined>>();

  async function list(at: Login): ReturnType<BlockHost["pools"]> {
    host = await BlockHost.connect(at.host, sshTo(at, "sh", "-c", ENTER, "sh", ...serve()));
    return host.pools();
  }

  async function find(at: Login, disk: Disk): Promise<LiveDisk | undefined> {
    const [image, servers] = (await imageOf(api, disk)) ?? [];
    if (!image || !servers) return undefined;
    const pools = (await (listed ??= list(at))).filter(({ images }) => images.includes(image));
    const states = await Array.fromAsync(servers, (id) => ifThere(getServer(api, id)));
    const isInUse = states.some((each) => each?.status === "ACTIVE");
    // A migration can leave an old image of the same name, which nothing has open.
    const places = [];
    for (const { place } of pools)
      if (!isInUse || (await host!.isWatched({ ...place, image }))) places.push(place);
    return places.length === 1 ? host!.rbd({ ...places[0]!, image }) : undefined;
  }

  return {
    live: async (disk) =>
      login &&
      remember(found, disk.id, () => find(login, disk)).catch((error: unknown) => {
        const { message } = error as Error;
        if (message.includes("Fix:")) throw error;
        throw new Error(
          `${message.replace(/\.$/, "")}. Fix: name a host of the old cloud that has Cinder's key for Ceph, where ${login.user} logs in with a key and is root or has sudo`,
          { cause: error },
        );
      }),
    close: async () => host?.close(),
  };
}

/** A note for a plan without a host of Ceph, if one would shorten an outage. */
export async function adviceOnCeph(
  origin: Origin,
  servers: readonly Draft<Server>[],
): Promise<string[]> {
  const kinds = servers
    .filter(({ running }) => running !== false)
    .flatMap(({ disks = [] }) => disks.map(({ from }) => "kind" in from! && from.kind));
  const advice =
    "write the plan with --ceph-host USER@HOST, and those disks are copied while their servers run";
  if (kinds.includes("volume")) {
    const pools = await (
      await logIn(origin)
    ).get<{ capabilities: { storage_protocol?: string } }[]>(
      VOLUME,
      "/scheduler-stats/get_pools?detail=true",
      "pools",
    );
    if (pools.some(({ capabilities }) => capabilities.storage_protocol === "ceph"))
      return [`${origin.cloud} has volumes in Ceph. For a short outage, ${advice}`];
  }
  // No API shows where Nova keeps them.
  return kinds.includes("server") ? [`if Nova keeps its disks in Ceph, ${advice}`] : [];
}
