import * as fs from "node:fs";
import * as path from "node:path";
import { collect } from "../../../components/util/process";
import { isRsa, NEW_KEYS, RSA_FOUND } from "../../../components/guards/host-keys";
import {
  type Link,
  links,
  parseRefusal,
  sectionsOf,
} from "../../../components/guards/precheck/facts";
import { discard, privateFolder } from "../../../components/util/files";

/** What a server says of itself over SSH. */
export interface Machine {
  readonly hostname: string;
  readonly hostKey: string;
  /** Of this login. */
  readonly ssh: {
    readonly user: string;
    readonly client: string;
    readonly address: string;
    readonly port: number;
  };
  readonly links: readonly Link[];
  readonly addresses: readonly {
    readonly nic: string;
    readonly address: string;
    readonly prefix: string;
  }[];
  /** Addresses that it has, or has seen. */
  readonly taken: readonly string[];
  readonly gateway: string | undefined;
  /** Of kvm, openvswitch and container. */
  readonly has: readonly string[];
  readonly processors: number;
  readonly memoryGiB: number;
  readonly bmc: string | undefined;
  /** `use` is empty for an empty disk. */
  readonly disks: readonly {
    readonly path: string;
    readonly bytes: number;
    readonly use: string;
  }[];
}

export const LOOK = path.join(__dirname, "look.sh");

const COMMAND = `sh -c 'echo "@@ login"; echo "$(id -un) $SSH_CONNECTION"; if [ "$(id -u)" = 0 ]; then exec bash -s; else exec sudo -n bash -s; fi'`;

/**
 * Logs in as the operator's own `ssh` would. A key that it knows must match. Other keys are not saved.
 * @param targets `[USER@]HOST[:PORT]`
 * @throws Error that names every host without an answer.
 */
export async function lookAt(targets: readonly string[], sshConfig?: string): Promise<Machine[]> {
  const odd = targets.find((each) => !/^(?:\w[\w.-]*@)?\w[\w.-]*(?::\d+)?$/.test(each));
  if (odd !== undefined)
    throw new Error(
      `--discover: expected [USER@]HOST[:PORT], got ${JSON.stringify(odd)}. Fix: write one such as root@10.20.0.11`,
    );
  const folder = privateFolder("discover");
  const ask = async (target: string): Promise<Machine | string> => {
    const [host = "", port] = target.split(":");
    const to = [...(sshConfig ? ["-F", sshConfig] : []), ...(port ? ["-p", port] : []), host];
    const known =
      /^userknownhostsfile (.*)/m.exec((await collect("ssh", ["-G", ...to])).stdout)?.[1] ?? "";
    const options = [
      "BatchMode=yes",
      "ConnectTimeout=15",
      "StrictHostKeyChecking=accept-new",
      "UpdateHostKeys=no",
      `UserKnownHostsFile="${folder}/new" ${known}`,
    ];
    const done = await collect(
      "ssh",
      [...options.flatMap((each) => ["-o", each]), ...to, COMMAND],
      { input: fs.readFileSync(LOOK, "utf8"), timeout: 180_000 },
    );
    return done.status === 0
      ? parseMachine(done.stdout)
      : `${target}: ${parseRefusal(done.stderr, done.status).detail}`;
  };
  try {
    const answers = await Promise.all(targets.map(ask));
    const problems = answers.filter((each) => typeof each === "string");
    if (problems.length > 0)
      throw new Error(
        `${problems.join("\n")}\nFix: make \`ssh HOST\` work with a key, as root or with sudo without a password`,
      );
    return answers as Machine[];
  } finally {
    discard(folder);
  }
}

export function parseMachine(text: string): Machine {
  const sections = sectionsOf(text);
  const rows = (name: string): string[] => sections.get(name) ?? [];
  const [user = "root", client = "", , address = "", port = 22] = rows("login").join().split(" ");
  if (isRsa(rows("key")[0]))
    throw new Error(
      `${rows("hostname").join()}: ${RSA_FOUND}. Fix: run \`${NEW_KEYS}\` there, then try again`,
    );
  return {
    hostname: rows("hostname").join(),
    hostKey: rows("key").join(" ").split(" ", 2).join(" "),
    ssh: { user, client, address, port: Number(port) },
    links: links(rows("links")),
    addresses: [
      ...rows("addresses")
        .join("\n")
        .matchAll(/^\d+: (\S+)\s+inet ([\d.]+)\/(\d+)/gm),
    ].map((found) => ({ nic: found[1]!, address: found[2]!, prefix: found[3]! })),
    taken: rows("taken"),
    gateway: / via ([\d.]+)/.exec(rows("routes").join())?.[1],
    has: rows("has"),
    processors: Number(rows("processors")[0]),
    memoryGiB: Math.round(Number(rows("memory")[0]) / 2 ** 20),
    bmc: /^IP Address +: ([1-9][\d.]+)/m.exec(rows("bmc").join("\n"))?.[1],
    disks: disks(rows("disks")),
  };
}

/** Each once, by its worldwide name if it has one. */
function disks(rows: readonly string[]): Machine["disks"] {
  const byNumber = new Map<string, Machine["disks"][number]>();
  for (const row of rows) {
    const [name = "", number = "", bytes, ...use] = row.trim().split(/ +/);
    if (!byNumber.has(number) || /\/(?:wwn-|nvme-eui)/.test(name))
      byNumber.set(number, { path: name, bytes: Number(bytes), use: use.join(" ") });
  }
  return [...byNumber.values()];
}
