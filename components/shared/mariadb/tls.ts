import type { Cloud, HostConfig } from "../../config";
import { ini, type IniSections } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import { identityFile, identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { offersTls, requiresTls, usesTls } from "../../core/tls-stages";

/** TLS for MariaDB's clients, for Galera, and for the copy that a new member gets. */

const IDENTITY = identityPath("controller", "mysql");

export const MARIADB_CERTIFICATES = [IDENTITY, TRUST_CONTROLLERS];

export function serverTls(cloud: Cloud): IniSections[string] {
  return {
    ...(offersTls(cloud) && { ssl_ca: TRUST_CONTROLLERS, ssl_cert: IDENTITY, ssl_key: IDENTITY }),
    ...(requiresTls(cloud) && { require_secure_transport: "ON" }),
  };
}

export function galeraTls(cloud: Cloud, identity = IDENTITY): Record<string, string> {
  if (!offersTls(cloud)) return {};
  return {
    // Also with members that have no TLS yet.
    ...(!requiresTls(cloud) && { "socket.dynamic": "ON" }),
    "socket.ssl": "ON",
    "socket.ssl_ca": TRUST_CONTROLLERS,
    "socket.ssl_cert": identity,
    "socket.ssl_key": identity,
  };
}

export function mariadbTlsFiles(cloud: Cloud, host: Pick<HostConfig, "name">): ServiceFiles {
  if (!offersTls(cloud)) return {};
  // Both sides of a copy have to agree, so this changes in the step in which no member restarts.
  const sst: IniSections[string] = usesTls(cloud)
    ? { "ssl-mode": "VERIFY_CA", tca: TRUST_CONTROLLERS, tcert: IDENTITY, tkey: IDENTITY }
    : { "ssl-mode": "DISABLED" };
  return {
    ...identityFile(cloud, host, "controller", "mysql"),
    "/etc/mysql/mariadb.conf.d/91-openstack-ha-sst.cnf": { content: ini({ sst }) },
  };
}
