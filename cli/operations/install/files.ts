import * as fs from "node:fs";
import type { Cloud, HostConfig } from "../../../components/config";
import { portsOf } from "../../../components/config/links";
import { hostLinks, NETWORK_FILES, networkFiles } from "../../../components/hosts/networkd";
import { scriptPath } from "../../../components/util/paths";
import { digest } from "../../../components/util/render";
import { textOf } from "../../../components/util/text";
import type { Archived } from "../../../components/util/tar";

/** What one host's installer and its new system get, besides Debian's own files. Pure. */

export interface KeyPair {
  readonly privateKey: string;
  readonly publicKey: string;
}

/** Has the host's `rebuild`. */
export const INSTALLED = "/etc/openstack-ha-installed";
export const SEARCH_UNIT = "find-network.service";
const SEARCH = "/usr/local/sbin/find-network";
const HOST_KEY = "/etc/ssh/ssh_host_ed25519_key";
const SSH_PORT = 22;

export function kernelOptions({ inventory: { install } }: Cloud, host: HostConfig): string[] {
  return [
    "console=tty0",
    `console=${install?.console ?? "ttyS0"},115200n8`,
    ...(install?.kernelOptions ?? []),
    ...(host.install?.kernelOptions ?? []),
  ];
}

/** The network that an installer tries first. A running one can get a newer plan. */
export function networkPlan(cloud: Cloud, host: HostConfig): { files: Archived; digest: string } {
  const links = hostLinks(cloud, host);
  const { gateway = "", prefix } = cloud.networks.management;
  const management = links.get(host.ports.management!.name)!;
  const vlan = management.vlan ?? links.get(management.lower[0] ?? "")?.vlan ?? "";
  const planned = Object.entries(networkFiles(cloud, host))
    .filter(([path]) => path.startsWith(NETWORK_FILES))
    .map(([path, text]) => [path.replace(/.*\//, "/etc/installer/network/"), text] as const);
  const plan = digest(JSON.stringify(planned));
  const names = [...links.values()].filter(({ kind, mac }) => kind === "port" && mac);
  const files = {
    ...Object.fromEntries(planned),
    "/etc/installer/names": names.map(({ mac, name }) => `${name} ${mac!}\n`).join(""),
    "/etc/installer/management": textOf(
      `ADDRESS=${host.addresses.management}/${prefix}`,
      `GATEWAY=${gateway}`,
      `VLAN=${vlan}`,
      `PORTS='${portsOf(links, management.name)
        .map(({ name }) => name)
        .join(" ")}'`,
      `PLAN=${plan}`,
    ),
  };
  return { files, digest: plan };
}

export function installerFiles(
  cloud: Cloud,
  host: HostConfig,
  hostKey: KeyPair,
  deployer: string,
): Archived {
  return {
    ...networkPlan(cloud, host).files,
    ...sshFiles(
      host,
      hostKey,
      "AuthorizedKeysFile /etc/installer/authorized_keys",
      "ClientAliveInterval 15",
    ),
    "/etc/hostname": `${host.name}-installer\n`,
    "/etc/issue": `The installer of ${host.name} waits for ./cloud host install. It changes nothing by itself.\n\n`,
    "/etc/installer/authorized_keys": `${deployer} openstack-ha ${cloud.stack}\n`,
    "/etc/ssh/sshrc": "touch /run/installer/login\n",
    [SEARCH]: {
      content: fs.readFileSync(scriptPath("install/find-network.sh"), "utf8"),
      mode: 0o755,
    },
    [`/etc/systemd/system/${SEARCH_UNIT}`]: textOf(
      "[Service]",
      `ExecStart=${SEARCH}`,
      "StandardOutput=journal+console",
    ),
    "/etc/systemd/system/multi-user.target.d/installer.conf": textOf(
      "[Unit]",
      `Wants=${SEARCH_UNIT}`,
    ),
  };
}

export function systemFiles(cloud: Cloud, host: HostConfig, hostKey: KeyPair): Archived {
  const { aptSources, console = "ttyS0" } = cloud.inventory.install ?? {};
  return {
    ...networkFiles(cloud, host),
    ...sshFiles(host, hostKey),
    ...(aptSources && { "/etc/apt/sources.list": textOf(...aptSources) }),
    "/etc/hostname": `${host.fullName ?? host.name}\n`,
    "/etc/hosts": textOf(
      "127.0.0.1 localhost",
      "::1 localhost",
      [host.addresses.management, host.fullName ?? [], host.name].flat().join(" "),
    ),
    "/etc/default/grub.d/openstack-ha.cfg": textOf(
      `GRUB_CMDLINE_LINUX="${kernelOptions(cloud, host).join(" ")}"`,
      'GRUB_CMDLINE_LINUX_DEFAULT=""',
      `# The firmware shows this console on ${console} too.`,
      "GRUB_TERMINAL=console",
      "GRUB_TIMEOUT=3",
    ),
    [INSTALLED]: `${host.rebuild}\n`,
  };
}

function sshFiles(
  { ssh }: HostConfig,
  { privateKey, publicKey }: KeyPair,
  ...more: readonly string[]
): Archived {
  return {
    [HOST_KEY]: { content: privateKey, mode: 0o600 },
    [`${HOST_KEY}.pub`]: `${publicKey}\n`,
    "/etc/ssh/sshd_config.d/installed.conf": textOf(
      `HostKey ${HOST_KEY}`,
      "PasswordAuthentication no",
      // Live migration uses 22.
      ...[...new Set([SSH_PORT, ssh.port])].map((port) => `Port ${port}`),
      ...more,
    ),
  };
}
