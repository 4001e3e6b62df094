import { OpenStack } from "../../../components/access/openstack";
import { onHost } from "../../../components/access/ssh";
import { type Cloud, hostsWith } from "../../../components/config";
import { uuidFor } from "../../../components/util/render";
import { grouped, plural } from "../../../components/util/text";
import { NovaHost, type NovaServer, type Say } from "../../../components/guards/nova-host";
import { stackOutputs } from "../../project/state";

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
export async function moveServers(cloud: Cloud, say: Say): Promise<void> {
  const stale = await staleServers(cloud);
  if (stale.length === 0) return;
  const api = await OpenStack.admin(stackOutputs(cloud.stack));
  say(`Migrating ${plural(stale.length, "server")}, for Ceph's new key`);
  const moves = grouped(stale, ({ host }) => host).map(async (servers) => {
    const nova = await NovaHost.find(cloud, servers[0]!.host, () => Promise.resolve(api));
    for (const { id } of servers) {
      try {
        await nova.move(await api.get<NovaServer>("compute", `/servers/${id}`, "server"));
      } catch (error) {
        say(`warning: server ${id} needs a hard reboot: ${(error as Error).message}`);
      }
    }
  });
  await Promise.all(moves);
}
