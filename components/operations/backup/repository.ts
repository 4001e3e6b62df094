import type { Cloud } from "../../config";
import { type Files, scriptFile } from "../../core/document";
import { secret } from "../../util/render";

/** The one file in each kind of snapshot. docs/backup.md has the format. */
export const CONTROL_PLANE = "control-plane.mbstream";
export const STATE = "state.json";

/** A snapshot of the control plane has a tag of this and OpenStack's release. */
export const RELEASE_TAG = "openstack-";

/** restic with the repository's settings, on a controller. */
export const RESTIC = "/usr/local/sbin/openstack-ha-restic";

type Place = Pick<
  NonNullable<Cloud["backup"]>,
  "accessKey" | "authority" | "hostKey" | "repository"
>;

/**
 * A folder whose program `run` is restic with a repository. Controllers have it, and this machine while it needs it.
 * @param password Its secret. That of S3's key has this name and `-bucket`.
 */
export function resticFiles(
  folder: string,
  stack: string,
  { accessKey, authority, hostKey, repository }: Place,
  password = "backup",
): Files {
  const texts = {
    cloud: `${stack}\n`,
    password: secret(password),
    repository: `${repository}\n`,
    ...(accessKey && {
      "access-key": `${accessKey}\n`,
      "secret-key": secret(`${password}-bucket`),
    }),
    ...(authority && { "authority.pem": authority }),
    ...(hostKey && { known_hosts: `backup ${hostKey}\n`, "ssh-key": secret("backup-ssh") }),
  };
  return {
    ...Object.fromEntries(
      Object.entries(texts).map(([name, content]) => [
        `${folder}/${name}`,
        { content, mode: "0600" },
      ]),
    ),
    [`${folder}/run`]: { content: scriptFile("backup/restic.sh"), mode: "0700" },
    ...(hostKey && { [`${folder}/ssh`]: { content: scriptFile("backup/ssh.sh"), mode: "0700" } }),
  };
}
