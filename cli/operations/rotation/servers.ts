import { onHost } from "../../../components/access/ssh";
import { type Cloud, hostsWith } from "../../../components/config";
import { uuidFor } from "../../../components/util/render";
import { grouped, plural } from "../../../components/util/text";
import { moveServers, type Say } from "../../../components/procedures/nova-host";

/** QEMU gets Ceph's key when it starts. With a former key, it works only until it has to connect to a monitor again. */

export const hasOwnCeph = (cloud: Cloud): boolean =>
  hostsWith(cloud, "storage").length > 0 && !cloud.ceph.external;

/** Those that started before their host had the newest key. */
export async function staleServers(cloud: Cloud): Promise<{ host: string; id: string }[]> {
  const key = `/etc/libvirt/secrets/${uuidFor(cloud, "ceph-cinder")}.base64`;
  const script = `set -e; all=$(virsh -q list --name); for name in $all; do if [ ${key} -nt "/run/libvirt/qemu/$name.pid" ] && virsh dumpxml "$name" | grep -q "protocol='rbd'"; then virsh domuuid "$name"; fi; done`;
  const hosts = hostsWith(cloud, "compute").filter(
    ({ state }) => hasOwnCeph(cloud) && state === "active",
  );
  const found = hosts.map(async (host) => {
    const ids = await onHost(cloud.stack, host, script, { limitSeconds: 300 });
    return (ids.match(/\S+/g) ?? []).map((id) => ({ host: host.name, id }));
  });
  return (await Promise.all(found)).flat();
}

/** Each host sends one at a time. One that can't move doesn't keep the leaked secrets valid. */
export async function moveStaleServers(cloud: Cloud, say: Say): Promise<void> {
  const stale = await staleServers(cloud);
  if (stale.length === 0) return;
  say(`Migrating ${plural(stale.length, "server")}, for Ceph's new key`);
  const moves = grouped(stale, ({ host }) => host).map(async (servers) => {
    for (const { id } of servers) {
      try {
        await moveServers(cloud, { verb: "move", servers: [id] });
      } catch (error) {
        say(`warning: server ${id} needs a hard reboot: ${(error as Error).message}`);
      }
    }
  });
  await Promise.all(moves);
}
