import * as fs from "node:fs";
import { isIPv4 } from "node:net";
import * as path from "node:path";
import { asRoot } from "../../core/document";
import { scriptFile } from "../../core/document";
import { portsNeeded } from "../../config/layout";
import { type Cloud, type HostConfig, hostsWith, networkNames } from "../../config";
import { knownHosts, sshConfig } from "../../access/credentials";
import { collect, type Outcome } from "../../util/process";
import { quoted } from "../../util/text";
import { bmcFacts } from "./bmcs";
import {
  type Facts,
  type HostFacts,
  isReached,
  parseFacts,
  parseRefusal,
  type Unreached,
} from "./facts";
import { hardwareScript } from "./hardware";
import { watchdogScript } from "./watchdog";
import { packagesNeeded } from "./packages";
import { cephDevices } from "../../config/hosts";
import { discard, privateFolder } from "../../util/files";

/** Asks all hosts and BMCs at once, and changes nothing on them. */

/** Seconds that a host has for its answer; apt may wait 60 for its source. */
const TIMEOUT = 120;

/** What gets in. All of it is secret but the host keys. */
export interface Access {
  readonly privateKey: string;
  readonly hostKeys: Readonly<Record<string, string>>;
  /** By name, as in `secrets`. */
  readonly passwords: Readonly<Record<string, string>>;
}

export function gather(cloud: Cloud, access: Access): Promise<Facts> {
  return withSshConfig(cloud, access, async (config) => {
    const answers = await Promise.all(
      cloud.hosts.map(async (host) => [host.name, await hostFacts(cloud, host, config)] as const),
    );
    const hosts = Object.fromEntries(answers);
    const controllers = hostsWith(cloud, "controller").filter(({ name }) => isReached(hosts[name]));
    return { hosts, bmcs: await bmcFacts(cloud, controllers, config, access.passwords) };
  });
}

/** A file for `ssh -F`, for as long as the work takes, and readable by nobody else. */
export async function withSshConfig<T>(
  cloud: Cloud,
  access: Access,
  work: (config: string) => Promise<T>,
): Promise<T> {
  const folder = privateFolder("precheck");
  try {
    const put = (name: string, content: string): void => {
      fs.writeFileSync(path.join(folder, name), content, { mode: 0o600 });
    };
    put("id_ed25519", access.privateKey);
    put("known_hosts", knownHosts(cloud, access.hostKeys));
    put("ssh_config", sshConfig(cloud, folder));
    return await work(path.join(folder, "ssh_config"));
  } finally {
    discard(folder);
  }
}

async function hostFacts(
  cloud: Cloud,
  host: HostConfig,
  config: string,
): Promise<HostFacts | Unreached> {
  // Outside of sudo, which hides it.
  const client = ' && echo "@@ client" && echo "$SSH_CLIENT"';
  const ssh = [
    "ssh",
    "-F",
    config,
    "-o",
    "BatchMode=yes",
    host.name,
    asRoot(host, "bash -s") + client,
  ];
  try {
    const done = await run(
      ssh,
      `${wanted(cloud, host)}${scriptFile("base/precheck.sh")}${watchdogScript(cloud, host)}${hardwareScript(cloud, host)}`,
    );
    if (done.status !== 0) return parseRefusal(done.stderr, done.status);
    return parseFacts(done.stdout, done.firstOutput);
  } catch (error) {
    return { problem: "other", detail: error instanceof Error ? error.message : String(error) };
  }
}

/** What the script reads: arrays of Bash. */
export function wanted(cloud: Cloud, host: HostConfig): string {
  const needed = portsNeeded(cloud, host.roles);
  const peers = networkNames
    .filter((network) => needed.includes(network))
    .flatMap((network) =>
      cloud.hosts
        .filter((peer) => peer !== host && portsNeeded(cloud, peer.roles).includes(network))
        .map((peer) => `${network} ${peer.addresses[network]} ${cloud.networks[network].mtu}`),
    );
  // Only who is on a VIP's network can tell whether somebody has it.
  const vips = [
    ...(needed.includes("management") ? [cloud.vips.internal] : []),
    ...(needed.includes(cloud.layout.api) ? [cloud.vips.public] : []),
  ];
  // The controllers fence, so they have to find the BMCs.
  const bmcs = host.roles.includes("controller")
    ? cloud.hosts.flatMap(({ bmc }) => bmc?.address ?? [])
    : [];

  return [
    array("PEERS", peers),
    array("VIPS", vips),
    array(
      "NAMES",
      bmcs.filter((address) => !isIPv4(address)),
    ),
    array("DISKS", cephDevices(host)),
    array("PACKAGES", packagesNeeded(cloud, host)),
    "",
  ].join("\n");
}

function array(name: string, values: readonly string[]): string {
  return `${name}=(${values.map(quoted).join(" ")})`;
}

function run([program, ...args]: readonly string[], input: string): Promise<Outcome> {
  return collect(program!, args, { input, timeout: 1000 * TIMEOUT });
}
