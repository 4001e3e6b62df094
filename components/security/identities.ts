import type { Cloud, HostConfig } from "../config";
import { isVoter } from "../config/rooms";
import { secret } from "../util/render";
import type { ServiceFiles } from "../core/service";
import { generationOf, others } from "../secrets/versions";
import { offersTls } from "../core/tls-stages";

/** Certificates on hosts. Each kind has a CA of its own, so that of a compute host opens no door that is for controllers. */
export type Identity = "controller" | "host" | "scraper";

type Holder = Pick<HostConfig, "name" | "roles">;

export const TLS_FOLDER = "/etc/ssl/openstack-ha";

/** Sets of CAs, by whom they let in. */
const TRUSTED = {
  controllers: ["controller"],
  hosts: ["controller", "host"],
  scrapers: ["scraper"],
} as const;

export const trustPath = (whom: keyof typeof TRUSTED): string => `${TLS_FOLDER}/trust-${whom}.pem`;
export const TRUST_CONTROLLERS = trustPath("controllers");

/** A certificate with its key, for an account. */
export const identityPath = (kind: Identity, group = "root"): string =>
  `${TLS_FOLDER}/${kind}-${group}.pem`;

/** Each program on a host trusts the CAs in this folder. */
export const SYSTEM_TRUST = "/usr/local/share/ca-certificates/openstack-ha";

export function identitySecret(kind: Identity, { name }: Pick<Holder, "name">): string {
  return kind === "scraper" ? "tls-scraper" : `tls-${kind}-${name}`;
}

/** Names of secrets. */
export function authorities(cloud: Cloud, whom: keyof typeof TRUSTED): string[] {
  return TRUSTED[whom].flatMap((kind) => [
    `tls-authority-${kind}`,
    ...others(cloud, `tls-authority-${kind}`),
  ]);
}

export const trustText = (cloud: Cloud, whom: keyof typeof TRUSTED): string =>
  authorities(cloud, whom).map(secret).join("");

export function identityFile(
  cloud: Cloud,
  host: Pick<Holder, "name">,
  kind: Identity,
  group = "root",
): ServiceFiles {
  if (!offersTls(cloud)) return {};
  return {
    [identityPath(kind, group)]: {
      content: secret(identitySecret(kind, host)),
      group,
      mode: group === "root" ? "0600" : "0640",
    },
  };
}

/** What every host has before any service: the CAs, and root's certificates. */
export function hostTlsFiles(cloud: Cloud, host: Holder): ServiceFiles {
  if (!offersTls(cloud)) return {};
  const sets = Object.keys(TRUSTED) as (keyof typeof TRUSTED)[];
  return {
    ...Object.fromEntries(
      sets.map((whom) => [trustPath(whom), { content: trustText(cloud, whom) }]),
    ),
    // By its seed, so that a file never gets another CA.
    ...Object.fromEntries(
      authorities(cloud, "controllers").map((name) => [
        `${SYSTEM_TRUST}/openstack-ha-${generationOf(cloud, name)}.crt`,
        { content: secret(name) },
      ]),
    ),
    ...identityFile(cloud, host, "host"),
    ...(isVoter(host) && identityFile(cloud, host, "controller")),
  };
}

/** For a step that has to run again when those change. */
export const tlsSecrets = (cloud: Cloud, host: Holder): string[] =>
  offersTls(cloud)
    ? [
        ...authorities(cloud, "controllers"),
        identitySecret(isVoter(host) ? "controller" : "host", host),
      ]
    : [];

/** Python looks a CA up in the folder. With the system's bundle, it would parse all CAs, and only when it starts. */
export const PYTHON_TRUST = { REQUESTS_CA_BUNDLE: "/etc/ssl/certs" };
