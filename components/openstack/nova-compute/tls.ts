import type { Cloud } from "../../config";
import { type IniSections, lines, secret } from "../../util/render";
import type { ServiceFiles, Target } from "../../core/service";
import { hasEnvironment } from "../../release/environment";
import { identitySecret, trustText } from "../../security/identities";
import { offersTls, usesTls } from "../../core/tls-stages";

/** QEMU's TLS, for consoles and live migration. It reads these files when a server starts or moves. */

export const QEMU_TLS = "/etc/pki/qemu";

export function qemuTlsFiles({ cloud, host }: Target): ServiceFiles {
  if (!offersTls(cloud)) return {};
  const identity = {
    content: secret(identitySecret("host", host)),
    group: "libvirt-qemu",
    mode: "0640",
  };
  const names = ["client-cert", "client-key", "server-cert", "server-key"];
  return {
    [`${QEMU_TLS}/ca-cert.pem`]: { content: trustText(cloud, "hosts") },
    ...Object.fromEntries(names.map((name) => [`${QEMU_TLS}/${name}.pem`, identity])),
  };
}

/** Lines of qemu.conf. */
export function qemuTls({ cloud, host }: Target): string[] {
  return [
    ...(offersTls(cloud)
      ? ["default_tls_x509_verify = 1", `migration_address = "${host.addresses.migration}"`]
      : []),
    ...(usesTls(cloud) ? ["vnc_tls = 1", "vnc_tls_x509_verify = 1"] : []),
  ];
}

/**
 * For the section libvirt. With AES, GnuTLS changes keys after 2^24 records, about 64 GB of a migration. That can crash QEMU if two threads
 * use the connection, as they do the main one (QEMU's issue 1937). With parallel connections, the memory goes through others.
 */
export function migrationTls(cloud: Cloud): IniSections[string] {
  if (!usesTls(cloud)) return {};
  return {
    live_migration_with_native_tls: true,
    ...(hasEnvironment(cloud) && { live_migration_parallel_connections: 2 }),
  };
}

/**
 * Debian's Nova has no parallel connections, and its libvirt can't choose QEMU's ciphers. GnuTLS's second choice is ChaCha20, whose keys
 * never change. The QEMU that receives a server is new and reads this, so running servers need no restart.
 */
export function cipherFile(cloud: Cloud): ServiceFiles {
  if (!offersTls(cloud) || hasEnvironment(cloud)) return {};
  return {
    "/etc/gnutls/config": { content: lines("[overrides]", "tls-disabled-cipher = AES-256-GCM") },
  };
}
