import { onHost, isLost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { monitors } from "../shared/ceph-client/ceph-client";

/** Whether Ceph can do without storage hosts. */

const LIMIT = { limitSeconds: 60 };

/** Reasons not to reinstall these hosts together. They keep their OSDs, and lose their monitors. */
export async function storageObjections(
  cloud: Cloud,
  rebuilt: readonly HostConfig[],
): Promise<string[]> {
  const going = rebuilt.filter(({ roles }) => roles.includes("storage"));
  // A single host recovers its monitor from its OSDs.
  if (going.length === 0 || hostsWith(cloud, "storage").length === 1) return [];
  const staying = monitors(cloud.hosts).filter((host) => !going.includes(host));
  // These servers are reinstalled already, and need Ceph's tools for a recovery.
  if (staying.length === 0 && cloud.backend === "inventory") return [];
  const [witness] = await running(cloud, presentHosts(staying), "ceph-mon");
  if (witness === undefined)
    return [
      `without ${names(going)}, no monitor with Ceph's maps would run. Fix: ${staying.length > 0 ? `start the monitor on ${names(staying, " or ")}` : "keep one of them until the others are back"}`,
    ];
  const working = await running(cloud, going, "ceph-osd");
  if (working.length === 0) return [];
  const osds = working.map(({ name }) => `$(timeout 15 ceph osd ls-tree ${name})`).join(" ");
  const mons = working.filter((host) => monitors(cloud.hosts).includes(host));
  const questions = [
    `osd ok-to-stop ${osds}`,
    ...(mons.length > 0 ? [`mon ok-to-stop ${names(mons, " ")}`] : []),
  ];
  const asked = questions.map((each) => `timeout 15 ceph ${each} >&2`).join(" && ");
  return (await succeeds(cloud, witness, asked))
    ? []
    : [
        `volumes would stop without ${names(working)}. Fix: reinstall one host at a time, when \`./cloud status\` is healthy. If a host is lost, switch it off`,
      ];
}

/** Those of the hosts that answer, and run such a daemon. */
async function running(
  cloud: Cloud,
  hosts: readonly HostConfig[],
  daemon: string,
): Promise<HostConfig[]> {
  const answers = await Promise.all(
    hosts.map((host) =>
      succeeds(cloud, host, `systemctl is-active --quiet '${daemon}@*.service'`).catch(
        (error: unknown) => {
          if (isLost(cloud, error)) return false;
          throw new Error(
            `cannot tell whether ${daemon} runs on ${host.name}: ${(error as Error).message}. Fix: run \`./cloud credentials\`. If the host is lost, switch it off`,
            { cause: error },
          );
        },
      ),
    ),
  );
  return hosts.filter((_, i) => answers[i]);
}

async function succeeds({ stack }: Cloud, host: HostConfig, command: string): Promise<boolean> {
  return (await onHost(stack, host, `if ${command}; then echo yes; fi`, LIMIT)).trim() === "yes";
}

function names(hosts: readonly HostConfig[], between = " and "): string {
  return hosts.map(({ name }) => name).join(between);
}
