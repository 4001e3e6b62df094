import * as fs from "node:fs";
import * as path from "node:path";
import { writeCredentials } from "../access/credentials";
import { sshConfig } from "../access/ssh";
import type { Cloud, HostConfig, StackSecrets } from "../config";
import { OTHER } from "../config/secret-names";
import type { Outputs } from "../core/outputs";
import { cloudFolder } from "../util/paths";
import { collect } from "../util/process";
import { quoted } from "../util/text";
import { stretched } from "../core/time";
import { plainPublicKey, plainSecret } from "../secrets";
import { discardAtExit, writePrivate } from "../util/files";

/** With a new seed, hosts get their new keys for SSH before the steps, which log in with those. A lab gives them to its hosts itself. */
export async function replaceSshKeys(
  cloud: Cloud,
  hosts: readonly HostConfig[],
  secrets: StackSecrets,
  outputs: Outputs,
): Promise<void> {
  const folder = cloudFolder(cloud.stack);
  const publicKey = (name: string): string => plainPublicKey(cloud, secrets, name);
  const former = path.join(folder, "id_former");
  const run = async (host: HostConfig, script: string, ...options: string[]): Promise<void> => {
    const login = ["-F", sshConfig(cloud.stack), ...options, host.name, "sh -es"];
    const { status, stderr } = await collect("ssh", login, {
      input: script,
      timeout: stretched(60_000),
    });
    if (status !== 0)
      throw new Error(
        `expected ${host.name} to take its new keys for SSH, got: ${stderr.trim()}. Fix: correct that, and run the command again`,
      );
  };
  // An interrupted run has left some hosts with the old keys, and some with the new.
  writeCredentials(cloud, outputs);
  writePrivate(discardAtExit(former), plainSecret(cloud, secrets, `${OTHER}ssh-deployer`));
  try {
    const [before, after] = [publicKey(`${OTHER}ssh-deployer`), publicKey("ssh-deployer")];
    // A key's line may have options. The old one goes only in a login with the new.
    const edit = (sed: string): string =>
      `sed -i --follow-symlinks '${sed}' ~/.ssh/authorized_keys; sync ~/.ssh/authorized_keys`;
    for (const host of hosts) {
      const own = `ssh-host-${host.name}`;
      if (host.ssh.hostKey === undefined) {
        fs.appendFileSync(
          path.join(folder, "known_hosts"),
          `${host.name} ${publicKey(OTHER + own)}\n`,
        );
        await run(host, hostKeyScript(plainSecret(cloud, secrets, own)), "-i", former);
      }
      if (secrets.sshPrivateKey !== undefined) continue;
      await run(
        host,
        `grep -qF '${after}' ~/.ssh/authorized_keys || { ${edit(`\\|${before}|{p;s||${after}|}`)}; }`,
        "-i",
        former,
      );
      await run(host, edit(`\\|${before}|d`));
    }
  } finally {
    fs.rmSync(former);
  }
}

function hostKeyScript(key: string): string {
  return `key=/etc/ssh/ssh_host_ed25519_key
(umask 077; printf %s ${quoted(key)} >$key.new)
ssh-keygen -y -f $key.new >$key.pub
sync $key.new
mv $key.new $key
systemctl reload ssh
sleep 1`;
}
