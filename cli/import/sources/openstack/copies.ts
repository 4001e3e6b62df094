import type { OpenStack } from "../../../../components/access/openstack";
import { getVolume, MARK, type Named, reaches, VOLUME } from "../../api";
import type { Disk, From, Image } from "../../plan";
import { GIB, secondsFor } from "../../tools";

/** What an import creates in the old cloud for a while, in the administrator's project. */

export const placeOf = ({ from }: Disk | Image): Extract<From, { kind: string }> =>
  from as Extract<From, { kind: string }>;

/** Their names begin with this. */
export const prefixOf = ({ id }: Disk | Image): string => `${MARK}-${id}@`;

/** @returns its id, when it is complete. */
export async function cloneOf(api: OpenStack, disk: Disk, name: string): Promise<string> {
  const { id: source_volid, size } = await getVolume(api, placeOf(disk).id);
  const { id } = await api.post<Named>(VOLUME, "/volumes", "volume", {
    volume: { name, size, source_volid },
  });
  await reaches(`the clone of ${disk.name}`, ["available"], secondsFor(size * GIB), () =>
    getVolume(api, id),
  );
  return id;
}
