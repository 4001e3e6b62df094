import type { Bmc, Cloud, Hypervisor } from "../config";
import { bmcSecret } from "../config/secret-names";
import type { Fencing } from "../core/host";
import { lines, secret } from "../util/render";
import { scriptFile } from "../core/document";

/** What the agent runs instead of ipmitool: the password is in no cluster configuration and in no process list. */
const IPMITOOL = "/usr/local/lib/openstack-ha/ipmitool";
const BMC_PASSWORD = "/etc/openstack-ha/bmc-password";
const REDFISH_AGENT = "fence_redfish_timeout";
const FINGERPRINTS = "/etc/openstack-ha/bmc-fingerprints";
const VIRSH_AGENT = "fence_virsh_strict";

type Timing = Pick<Cloud, "fencing" | "timeFactor">;

export function answerSeconds({ fencing, timeFactor }: Timing): number {
  return fencing.answerSeconds * timeFactor;
}

/** Until ipmitool sends a packet again. */
export function resendSeconds(cloud: Timing): number {
  return Math.ceil(answerSeconds(cloud) / 10);
}

/** For an agent to switch a host off, with all its requests. Or for the silence. */
export function fencingSeconds(cloud: Timing): number {
  const { powerSeconds, powerWaitSeconds, silenceSeconds } = cloud.fencing;
  const off = powerSeconds * cloud.timeFactor + powerWaitSeconds;
  return Math.max(6 * answerSeconds(cloud) + off, 2 * silenceSeconds, 60);
}

/**
 * Pacemaker's agents wait for ever for a power state that doesn't come. With these they give up, and ask again to switch a host on:
 * a BMC ignores that while it is busy.
 */
function limits({ fencing, timeFactor }: Timing): Fencing["parameters"] {
  return { disable_timeout: 0, power_timeout: fencing.powerSeconds * timeFactor, retry_on: 2 };
}

function wrapper(cloud: Timing, name: string): string {
  return scriptFile(`pacemaker/${name}`).replace(
    /(?<=^ANSWER_SECONDS ?= ?)\d+/m,
    String(answerSeconds(cloud)),
  );
}

/** Through the host's BMC. One that has another password than all others has its files to itself. */
export function bmcFencing(cloud: Timing, host: string, bmc: Bmc): Fencing {
  const own = bmc.ownPassword ? `-${host}` : "";
  const password = `${BMC_PASSWORD}${own}`;
  const files = {
    [password]: {
      content: `${secret(bmcSecret(host, bmc))}\n`,
      mode: "0400",
    },
  };
  if (bmc.protocol === "redfish") {
    return {
      agent: REDFISH_AGENT,
      address: bmc.address,
      parameters: {
        ...limits(cloud),
        ip: bmc.address,
        ipport: bmc.port,
        password_script: `cat ${password}`,
        power_wait: 0,
        // With a fingerprint, the wrapper verifies the BMC in place of the agent.
        ...(bmc.authority ? { ssl_secure: 1 } : { ssl_insecure: 1 }),
        username: bmc.user,
      },
      files: {
        ...files,
        ...(bmc.authority && { "/etc/openstack-ha/bmc-authority.pem": { content: bmc.authority } }),
        [`${FINGERPRINTS}/${bmc.address}_${bmc.port}`]: { content: `${bmc.fingerprint ?? ""}\n` },
        [`/usr/sbin/${REDFISH_AGENT}`]: {
          content: wrapper(cloud, REDFISH_AGENT),
          mode: "0755",
        },
      },
    };
  }
  return {
    agent: "fence_ipmilan",
    address: bmc.address,
    parameters: {
      ...limits(cloud),
      // Without a cipher each call waits 10 s for the list of ciphers.
      cipher: bmc.cipher,
      ip: bmc.address,
      ipmitool_path: `${IPMITOOL}${own}`,
      ipmitool_timeout: resendSeconds(cloud),
      ipport: bmc.port,
      lanplus: 1,
      power_wait: cloud.fencing.powerWaitSeconds,
      username: bmc.user,
    },
    files: {
      ...files,
      [`${IPMITOOL}${own}`]: {
        content: wrapper(cloud, "ipmitool").replace(BMC_PASSWORD, password),
        mode: "0755",
      },
    },
  };
}

const FENCE_KEY = "/etc/openstack-ha/fence-key";
const KNOWN_HYPERVISORS = "/etc/openstack-ha/fence-known-hosts";

/** By the hypervisor that the host stands on: the agent logs in there and runs virsh. */
export function virshFencing(cloud: Timing, { fence }: Hypervisor, domain: string): Fencing {
  const known = `${KNOWN_HYPERVISORS}-${fence.address}`;
  return {
    agent: VIRSH_AGENT,
    address: fence.address,
    parameters: {
      ...limits(cloud),
      identity_file: FENCE_KEY,
      ip: fence.address,
      ipport: fence.port,
      login_timeout: answerSeconds(cloud),
      plug: domain,
      power_wait: 0,
      shell_timeout: answerSeconds(cloud),
      // This replaces the agent's default, so it has to repeat it. Without a host key, ssh remembers the first one.
      ssh_options: `${fence.hostKey === undefined ? "" : `-o UserKnownHostsFile=${known} -o StrictHostKeyChecking=yes `}${AGENT_SHELL}`,
      username: fence.user,
      ...(fence.user === "root" ? {} : { sudo: 1 }),
    },
    files: {
      [`/usr/sbin/${VIRSH_AGENT}`]: {
        content: scriptFile(`pacemaker/${VIRSH_AGENT}`),
        mode: "0755",
      },
      [FENCE_KEY]: { content: secret("libvirt-fence"), mode: "0400" },
      ...(fence.hostKey === undefined
        ? {}
        : { [known]: { content: lines(`${knownName(fence)} ${fence.hostKey}`), mode: "0644" } }),
    },
  };
}

/** The default of the agent's ssh_options (fence_virsh in fence-agents 4.16). */
const AGENT_SHELL = String.raw`-t '/bin/bash -c "PS1=\\[EXPECT\\]# /bin/bash --noprofile --norc"'`;

/** As ssh looks a server up: by its port too, where that is not 22. */
function knownName({ address, port }: Hypervisor["fence"]): string {
  return port === 22 ? address : `[${address}]:${port}`;
}
