import type { Cloud } from "../../config";
import { type FileSpec, scriptFile, type StepContent } from "../../core/document";
import { jobFiles, type OnHost, timersOf } from "../../core/jobs";
import { secret } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import { credentialRepository, fernetRepository, type KeyFile } from "../../secrets";
import { others } from "../../secrets/versions";

/** Keystone's two key repositories (docs/decisions/0008). */

export const CREDENTIAL_KEYS = "/etc/keystone/credential-keys";
export const TOKEN_KEYS = "/etc/keystone/fernet-keys";
/** Each week's token keys derive from these, which Keystone can't read. */
const ROOT_KEYS = "/etc/openstack-ha/token-keys";
const PROGRAM = "/usr/local/lib/openstack-ha/token_keys.py";
const COMMAND = [PROGRAM, ROOT_KEYS, TOKEN_KEYS, "/var/lib/openstack-ha/token-keys.json"];
const OWNED = { owner: "keystone", group: "keystone" } as const;

export const KEY_FOLDERS: StepContent["directories"] = {
  [CREDENTIAL_KEYS]: { ...OWNED, mode: "0700", purge: true },
  [ROOT_KEYS]: { mode: "0700", purge: true },
  [TOKEN_KEYS]: { group: "keystone", mode: "0750" },
};

/** A cloud that had no weekly keys first stages them on all controllers, and then uses them. */
export function keyParams(phase: "stage" | "use"): NonNullable<StepContent["params"]> {
  return phase === "use"
    ? { token_keys: [...COMMAND, "--use"], timers: timersOf("token-keys") }
    : { token_keys: COMMAND };
}

export function keyFiles(where: OnHost): ServiceFiles {
  return {
    ...repository(ROOT_KEYS, withOtherSeed(where.cloud, fernetRepository(where.cloud))),
    ...repository(
      CREDENTIAL_KEYS,
      withOtherSeed(where.cloud, credentialRepository(where.cloud)),
      OWNED,
    ),
    [PROGRAM]: { content: scriptFile("keystone/token_keys.py"), mode: "0755" },
    ...jobFiles(where, {
      name: "token-keys",
      description: "Give Keystone this week's token keys",
      when: ["OnBootSec=0", "OnCalendar=*:0/10", "OnClockChange=true", "AccuracySec=1"],
      command: COMMAND.join(" "),
    }),
  };
}

/** While the cloud moves to a new seed, the staged key is the primary one of the other seed. */
function withOtherSeed(cloud: Cloud, keys: readonly KeyFile[]): readonly KeyFile[] {
  const [other] = others(cloud, keys.at(-1)!.secret);
  return other ? [{ file: "0", secret: other }, ...keys.slice(1)] : keys;
}

/**
 * A key repository as `keystone-manage fernet_rotate` would leave it. The next primary key is staged on every host
 * before any host uses it, so hosts can rotate in any order.
 */
function repository(
  folder: string,
  keys: readonly KeyFile[],
  owned: Partial<FileSpec> = {},
): ServiceFiles {
  return Object.fromEntries(
    keys.map((key) => [
      `${folder}/${key.file}`,
      {
        ...owned,
        content: secret(key.secret),
        mode: "0600",
        // The staged key is the next primary: that file has to be there before this one gets another key.
        ...(key.file === "0" ? { last: true } : {}),
      },
    ]),
  );
}
