import type { Server } from "../plan";

/**
 * cloud-init sees a new instance. It would lock the default user's password, and replace the SSH host keys. It runs a boot hook before
 * its modules, and skips each module that has a file in the instance's folder sem. So the hook copies those of the earlier instance.
 * A system that has never booted has none, and gets its first boot.
 */
const hook = (modules: string): string => `#cloud-boothook
#!/bin/sh
# From the import: cloud-init has set up this server before.
instance=\${0%/boothooks/*}
mkdir -p "$instance/sem"
for module in ${modules}; do
  for done in "\${instance%/*}"/*/sem/config_$module; do
    [ ! -e "$done" ] || [ -e "$instance/sem/\${done##*/}" ] || cp "$done" "$instance/sem/"
  done
done
`;

const encoded = (text: string): string => Buffer.from(text).toString("base64");
const ACCOUNTS = "users_groups set_passwords";
const WITH_KEYS = encoded(hook(`${ACCOUNTS} ssh`));
const WITHOUT_KEYS = encoded(hook(ACCOUNTS));

export const isOurUserData = (data: string): boolean => [WITH_KEYS, WITHOUT_KEYS].includes(data);

export function userDataOf(server: Server): string | undefined {
  // Cloudbase-Init sets its password before it reads user data.
  if (server.system === "windows") return undefined;
  return server.publicKey && !server.keyInstalled ? WITHOUT_KEYS : WITH_KEYS;
}
