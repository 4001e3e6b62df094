import type { Cloud } from "../config";

/** Which keys are in Keystone's key repositories. */

/** A file of a Fernet key repository, and the secret that is its content. */
export interface KeyFile {
  /** `0` is the staged key, the highest number the primary one. */
  readonly file: string;
  /** Such as `keystone-fernet-4`, the key that is primary at rotation 4. Its content never changes. */
  readonly secret: string;
}

/** Keystone's token keys at the present rotation. */
export function fernetRepository({ keystone }: Pick<Cloud, "keystone">): readonly KeyFile[] {
  const { version, maxActiveKeys } = keystone.fernet;
  return keyRepository("keystone-fernet", version, maxActiveKeys);
}

/** Keystone's keys for stored credentials. */
export function credentialRepository({
  secretVersions,
}: Pick<Cloud, "secretVersions">): readonly KeyFile[] {
  const version = secretVersions["keystone-credential"] ?? 1;
  return keyRepository("keystone-credential", version, CREDENTIAL_KEYS);
}

/** How many credential keys Keystone keeps; it has no option for it. */
const CREDENTIAL_KEYS = 3;

/**
 * The files of a key repository as `keystone-manage fernet_setup` (rotation 1) and `fernet_rotate` (each
 * further one) leave them: `0` is staged and is the next primary, the highest is primary, those between are
 * older. At most `maxActiveKeys` files; the oldest go first.
 *
 * A rotation therefore needs no key to be copied before it is used: each host had the new primary key as its
 * staged one.
 */
export function keyRepository(family: string, rotation: number, maxActiveKeys: number): KeyFile[] {
  const oldest = Math.max(1, rotation - maxActiveKeys + 2);
  const files = [{ file: "0", secret: `${family}-${rotation + 1}` }];
  for (let key = oldest; key <= rotation; key++) {
    files.push({ file: String(key), secret: `${family}-${key}` });
  }
  return files;
}
