import { gunzipSync } from "node:zlib";
import type { Repository } from "../../components/operations/backup/client";
import { applyOnHost, onHost } from "../../components/access/ssh";
import type { Cloud } from "../../components/config";
import { taskDocument } from "../../components/core/jobs";
import { OFFER, OFFERED } from "../../components/operations/restore/restore";
import { offerTask } from "../../components/shared/ceph/ceph";
import { otherStorageHosts } from "../../components/shared/ceph/restored";

/**
 * New monitors need the newest maps of all OSDs. The controllers exchange theirs through the backups' repository, which other hosts can't
 * reach. So this machine carries their maps there.
 */
export async function offerMaps(cloud: Cloud, repository: Repository, tag: string): Promise<void> {
  for (const host of otherStorageHosts(cloud)) {
    console.log(`Reading Ceph's maps from the OSDs of ${host.name}`);
    const task = offerTask(cloud, host, OFFER);
    const document = taskDocument({ cloud, host }, task);
    const [epoch] = await applyOnHost(cloud.stack, host, document, task.timeout + 60);
    const options = { limitSeconds: task.timeout };
    if (epoch) {
      const text = await onHost(cloud.stack, host, `base64 ${OFFER}`, options);
      await repository.write(`${epoch}-${host.name}`, tag, gunzipSync(Buffer.from(text, "base64")));
    }
    await onHost(cloud.stack, host, `rm -f ${OFFER} && cat >${OFFERED}`, {
      ...options,
      input: tag,
    });
  }
}
