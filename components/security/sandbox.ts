import type { Cloud } from "../config";
import { scriptFile } from "../core/document";
import { lines } from "../util/render";
import type { ServiceFiles } from "../core/service";
import { PYTHON_TRUST } from "./identities";
import { offersTls, usesTls } from "../core/tls-stages";

/** Lines and files that limit what a unit can do to its host. */

/** For a daemon in Python that calls the APIs. */
export function trusting(cloud: Cloud): string[] {
  return offersTls(cloud)
    ? Object.entries(PYTHON_TRUST).map((pair) => `Environment=${pair.join("=")}`)
    : [];
}

/** For any account. */
export const CONFINED = [
  "LockPersonality=yes",
  "NoNewPrivileges=yes",
  "PrivateDevices=yes",
  "PrivateTmp=yes",
  "ProtectControlGroups=yes",
  "ProtectHome=yes",
  "ProtectKernelLogs=yes",
  "ProtectKernelModules=yes",
  "ProtectKernelTunables=yes",
  "ProtectSystem=strict",
  "RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX",
  "RestrictNamespaces=yes",
  "RestrictSUIDSGID=yes",
  "SystemCallArchitectures=native",
] as const;

/** It can't use sudo, and writes only to its own folders. */
export function sandbox(cloud: Cloud, account: string, ...more: readonly string[]): string[] {
  const folders = [`/var/lib/${account}`, `/var/log/${account}`, ...more];
  return offersTls(cloud)
    ? [...CONFINED, `ReadWritePaths=${folders.map((each) => `-${each}`).join(" ")}`]
    : [];
}

/** Before the unit starts, a folder that users' requests fill gets a file system of its own. */
export function boundedFolder(
  cloud: Cloud,
  unit: string,
  folder: string,
  account: string,
): ServiceFiles {
  if (!usesTls(cloud)) return {};
  const [program, dropIn] = boundedPaths(unit);
  return {
    [program]: { content: scriptFile("lib/bounded.sh"), mode: "0755" },
    [dropIn]: {
      content: lines(
        "[Service]",
        `ExecStartPre=+${program} ${folder} ${cloud.security.scratchPercent}%% ${account}`,
      ),
    },
  };
}

export const boundedPaths = (unit: string): [program: string, dropIn: string] => [
  `/usr/local/lib/openstack-ha/${unit}-scratch`,
  `/etc/systemd/system/${unit}.service.d/scratch.conf`,
];
