import * as fs from "node:fs";
import { isIPv4 } from "node:net";
import * as path from "node:path";
import { asRoot } from "../../core/document";
import { scriptFile } from "../../core/document";
import { portsNeeded } from "../../config/layout";
import { bmcSecret } from "../../config/secret-names";
import { type Bmc, type Cloud, type HostConfig, networkNames } from "../../config";
import { knownHosts, sshConfig } from "../../access/credentials";
import { collect, type Outcome } from "../../util/process";
import { quoted } from "../../util/text";
import {
  type BmcFacts,
  type Facts,
  type HostFacts,
  isReached,
  parseFacts,
  parseIpmi,
  parseRedfish,
  parseRefusal,
  type Unreached,
} from "./facts";
import { hardwareScript } from "./hardware";
import { watchdogScript } from "./watchdog";
import { answerSeconds, resendSeconds } from "../../hosts/fencing";
import { redfishUrl } from "../../core/url";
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

export async function gather(cloud: Cloud, access: Access): Promise<Facts> {
  // For as long as it takes, readable by nobody else.
  const folder = privateFolder("precheck");
  try {
    const put = (name: string, content: string): void => {
      fs.writeFileSync(path.join(folder, name), content, { mode: 0o600 });
    };
    put("id_ed25519", access.privateKey);
    put("known_hosts", knownHosts(cloud, access.hostKeys));
    put("ssh_config", sshConfig(cloud, folder));
    const config = path.join(folder, "ssh_config");
    const answers = await Promise.all(
      cloud.hosts.map(async (host) => [host.name, await hostFacts(cloud, host, config)] as const),
    );
    const hosts = Object.fromEntries(answers);
    return { hosts, bmcs: await bmcFacts(cloud, hosts, config, access.passwords) };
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

// ---- Management controllers -------------------------------------------------------------------------------------

/** With the time limits of fencing, and from a controller if one has the program. Otherwise from here. */
async function bmcFacts(
  cloud: Cloud,
  hosts: Facts["hosts"],
  config: string,
  passwords: Access["passwords"],
): Promise<Record<string, BmcFacts>> {
  const askers = {
    ipmi: await bmcAsker(cloud, hosts, config, "ipmitool"),
    redfish: await bmcAsker(cloud, hosts, config, "curl"),
  };
  const answers = cloud.hosts.map(async ({ bmc, name }) => {
    const asker = bmc && askers[bmc.protocol];
    const password = bmc && passwords[bmcSecret(name, bmc)];
    if (!asker || password === undefined) return undefined;
    const ask = bmc.protocol === "ipmi" ? ipmiCommand : redfishCommand;
    const parse = bmc.protocol === "ipmi" ? parseIpmi : parseRedfish;
    const done = await run(asker(ask(cloud, bmc)), `${password}\n`);
    return [name, parse(done.stdout + done.stderr)] as const;
  });
  const given = (await Promise.all(answers)).filter((each) => each !== undefined);
  return Object.fromEntries(given);
}

type Asker = (script: string) => readonly string[];

async function bmcAsker(
  cloud: Cloud,
  hosts: Facts["hosts"],
  config: string,
  program: string,
): Promise<Asker | undefined> {
  const local: Asker = (script) => ["sh", "-c", script];
  const there = cloud.hosts
    .filter(({ name, roles }) => roles.includes("controller") && isReached(hosts[name]))
    .map((host): Asker => {
      const command = (script: string): string => asRoot(host, `sh -c ${quoted(script)}`);
      return (script) => ["ssh", "-F", config, host.name, command(script)];
    });
  for (const asker of cloud.inventory.bastion ? there : [...there, local]) {
    if ((await run(asker(`command -v ${program}`), "")).status === 0) return asker;
  }
  return undefined;
}

/** The password comes on standard input and goes on by a pipe: it is in no command line. */
function ipmiCommand(cloud: Cloud, { address, cipher, port, user }: Bmc): string {
  const ask = `timeout ${answerSeconds(cloud)} ipmitool -I lanplus -C ${cipher} -N ${resendSeconds(cloud)} -H ${address} -p ${port} -U ${quoted(user)} -f /dev/stdin`;
  return [
    "read -r password",
    `ask() { printf '%s\\n' "$password" | ${ask} "$@" 2>&1; }`,
    "ask chassis power status || exit 0",
    "ask mc guid; ask fru print 0; exit 0",
  ].join("\n");
}

/** iLO 4 redirects each path to one with a final slash. curl gives the password to no other host. */
const FOLLOW = "--location --max-redirs 3 --proto-redir =https";

/** The last of its systems, which is the one that fence_redfish switches. */
function redfishCommand(cloud: Cloud, { address, authority, port, user }: Bmc): string {
  return [
    `read -r password`,
    ...(authority
      ? [`ca=$(mktemp); trap 'rm "$ca"' EXIT; printf %s ${quoted(authority)} >"$ca"`]
      : []),
    // In a file of curl's, both are special.
    `password=$(printf %s "$password" | sed 's/["\\\\]/\\\\&/g')`,
    `ask() { printf 'user = "%s:%s"\\n' ${quoted(user.replace(/["\\]/g, "\\$&"))} "$password" | curl ${FOLLOW} -fsS${authority ? ' --cacert "$ca"' : "k"} -m ${answerSeconds(cloud)} -K - "${redfishUrl(address, port)}$1" 2>&1; }`,
    `systems=$(ask /redfish/v1/Systems) || { echo "$systems"; exit 0; }`,
    `ask "$(printf %s "$systems" | grep -o '/redfish/v1/Systems/[^"][^"]*' | tail -n 1)"; exit 0`,
  ].join("\n");
}

function run([program, ...args]: readonly string[], input: string): Promise<Outcome> {
  return collect(program!, args, { input, timeout: 1000 * TIMEOUT });
}
