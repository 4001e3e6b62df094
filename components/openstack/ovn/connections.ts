import type { Cloud } from "../../config";
import { voters } from "../../config/rooms";
import type { IniSections } from "../../util/render";
import { identityPath, TRUST_CONTROLLERS, trustPath } from "../../security/identities";
import { offersTls, requiresTls, usesTls } from "../../core/tls-stages";

/** How clients reach OVN's databases. At the port for chassis, the southbound one lets a host change only its own rows. */
export const ENTRANCES = {
  nb: { port: 16641, clearPort: 6641 },
  sb: { port: 16642, clearPort: 6642 },
  chassis: { port: 16650, clearPort: 6642 },
} as const;

/** gate.sh writes it. */
export const SOUTHBOUND_TRUST = "/etc/ovn/trust-southbound.pem";

type Entrance = keyof typeof ENTRANCES;

export const protocolOf = (cloud: Cloud): string => (usesTls(cloud) ? "ssl" : "tcp");
export const clientPort = (cloud: Cloud, name: Entrance): number =>
  ENTRANCES[name][usesTls(cloud) ? "port" : "clearPort"];

/** Where clients find a database: every member, and they follow the leader. */
export function ovnDatabase(cloud: Cloud, name: Entrance): string {
  return voters(cloud)
    .map((host) => `${protocolOf(cloud)}:${host.addresses.management}:${clientPort(cloud, name)}`)
    .join(",");
}

/** For the section ovn of a service on a controller. */
export function ovnOptions(cloud: Cloud, account: string): IniSections[string] {
  const identity = identityPath("controller", account);
  return { ...options(cloud, "nb", identity), ...options(cloud, "sb", identity) };
}

export function chassisOptions(cloud: Cloud, account: string): IniSections[string] {
  return options(cloud, "chassis", identityPath("host", account));
}

function options(cloud: Cloud, name: Entrance, identity: string): IniSections[string] {
  const db = name === "nb" ? "ovn_nb" : "ovn_sb";
  return {
    [`${db}_connection`]: ovnDatabase(cloud, name),
    ...(usesTls(cloud) && {
      [`${db}_ca_cert`]: TRUST_CONTROLLERS,
      [`${db}_certificate`]: identity,
      [`${db}_private_key`]: identity,
    }),
  };
}

/** For OVN's commands on a controller. */
export function commandTls(cloud: Cloud): string[] {
  const identity = identityPath("controller");
  return usesTls(cloud) ? ["-p", identity, "-c", identity, "-C", TRUST_CONTROLLERS] : [];
}

/** For ovn-ctl. Its daemons notice new files by themselves. */
export function daemonTls(cloud: Cloud): string[] {
  const identity = identityPath("controller");
  const trusted = {
    "nb-db": TRUST_CONTROLLERS,
    northd: TRUST_CONTROLLERS,
    "sb-db": requiresTls(cloud) ? SOUTHBOUND_TRUST : trustPath("hosts"),
  };
  return Object.entries(offersTls(cloud) ? trusted : {}).flatMap(([daemon, file]) =>
    [`ca-cert=${file}`, `cert=${identity}`, `key=${identity}`].map(
      (option) => `--ovn-${daemon}-ssl-${option}`,
    ),
  );
}

/** The `remotes` of a database on the network. */
export function listeners(
  cloud: Cloud,
  db: "nb" | "sb",
  address: string,
  settings: object,
): object {
  return {
    ...(!requiresTls(cloud) && { [`ptcp:${ENTRANCES[db].clearPort}:${address}`]: settings }),
    ...(offersTls(cloud) && { [`pssl:${ENTRANCES[db].port}:${address}`]: settings }),
    ...(offersTls(cloud) &&
      db === "sb" && {
        [`pssl:${ENTRANCES.chassis.port}:${address}`]: { ...settings, role: "ovn-controller" },
      }),
  };
}
