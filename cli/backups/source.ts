import type { Cloud } from "../../components/config";
import { SERVER_BACKUP } from "../../components/operations/server-backup/server-backup";
import type { Disk, Image } from "../import/plan";
import { checked } from "../import/proof";
import type { FromBackup } from "../import/schema/source";
import type { RemoteSource } from "../import/sources/remote";
import { ControllerProgram } from "../operations/on-controller";

/** @throws Error if the cloud has no backups of servers. */
export function backupProgram(cloud: Cloud): ControllerProgram {
  if (cloud.serverBackups) return new ControllerProgram(cloud, SERVER_BACKUP);
  throw new Error(
    "the cloud has no backups of servers. Fix: set serverBackups.repository (docs/server-backups.md), and run ./cloud up",
  );
}

const placeOf = ({ from }: Disk | Image): FromBackup => from as FromBackup;

/** Backups as the source of an import. A controller writes them to Ceph, so their data never passes through this machine. */
export function backupSource(program: ControllerProgram): RemoteSource {
  const nothing = (): Promise<void> => Promise.resolve();
  return {
    ...{ check: nothing, release: nothing, stop: nothing },
    version: (disk) => Promise.resolve(placeOf(disk).backup),
    async fill(planned, volume) {
      const { backup, disk, item } = placeOf(planned);
      await program.run(
        ["restore"],
        { backup, item, volumes: { [disk]: volume }, inPlace: false },
        console.log,
      );
      return checked("each block of its backup had its checksum");
    },
  };
}
