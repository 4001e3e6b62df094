import { secret } from "../../core/render";
import type { ServiceFiles, Target } from "../../core/service";
import { identitySecret, trustText } from "../../security/identities";
import { offersTls, usesTls } from "../../security/stages";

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
      ? ["default_tls_x509_verify = 1", `migration_address = "${host.addresses.management}"`]
      : []),
    ...(usesTls(cloud) ? ["vnc_tls = 1", "vnc_tls_x509_verify = 1"] : []),
  ];
}
