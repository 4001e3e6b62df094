import { type Cloud, presentHosts } from "../config";
import { REFUSED } from "./messages";

/**
 * With an RSA host key, Pulumi's plugin asks only for signatures with SHA-1, which OpenSSH refuses. The configuration still accepts one,
 * so that `./cloud ssh` can fetch the new key from a deployed host.
 */

export const isRsa = (hostKey: string | undefined): boolean => !!hostKey?.startsWith("ssh-rsa ");

export const RSA_FOUND = "expected an Ed25519 or ECDSA host key, got RSA, which Pulumi can't use";

export const NEW_KEYS = "ssh-keygen -A && systemctl reload ssh";

export const RSA_FIX = `use what \`cat /etc/ssh/ssh_host_ed25519_key.pub\` shows there. If that file is missing, run \`${NEW_KEYS}\` first`;

/** The options with such a key. A host's begins with `hosts[NAME]`. */
export function rsaKeys({ hosts, inventory }: Cloud): { host?: string; option: string }[] {
  return [
    ...(isRsa(inventory.bastion?.hostKey) ? [{ option: "inventory.ssh.bastion.hostKey" }] : []),
    ...presentHosts(hosts)
      .filter(({ ssh }) => isRsa(ssh.hostKey))
      .map(({ name }) => ({ host: name, option: `hosts[${name}].ssh.hostKey` })),
  ];
}

export function refuseRsaKeys(cloud: Cloud): void {
  const lines = rsaKeys(cloud).map(({ option }) => `${option}: ${RSA_FOUND}. Fix: ${RSA_FIX}`);
  if (lines.length > 0) throw new Error([REFUSED, ...lines].join("\n"));
}
