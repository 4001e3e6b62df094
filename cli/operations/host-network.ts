import * as fs from "node:fs";
import { isIPv4 } from "node:net";
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import { eventually } from "../../components/access/openstack";
import { HostError, needHostFiles } from "../../components/access/ssh";
import type { Cloud, HostConfig } from "../../components/config";
import { stretched } from "../../components/core/time";
import { sectionsOf } from "../../components/guards/precheck/facts";
import { reboot } from "../../components/procedures/reboot";
import { hostLinks, NETWORK_FILES, networkFiles, RESOLVER } from "../../components/hosts/networkd";
import { scriptPath } from "../../components/util/paths";
import { tar } from "../../components/util/tar";
import { quoted } from "../../components/util/text";
import { FOUND_PROBLEM, Problem } from "../outcome";
import type { Stack } from "../project/open";
import { confirm, knownHost } from "../terminal";
import { BOOT_SECONDS } from "./install/installer";
import { Session } from "./install/session";

/** `./cloud host network`. A new network begins with a reboot: that shows that the host also boots with it. */

export interface NetworkOptions {
  readonly apply?: boolean;
  readonly from?: string;
  readonly yes?: boolean;
}

const SWITCH = "/var/lib/openstack-ha-network/switch";
/** After the boot, for SSH to return: LACP and spanning tree, and a boot that waits two minutes for another network. */
const UNDO_SECONDS = 300;
const BOOT_ID = "cat /proc/sys/kernel/random/boot_id";

/** Prints the host's files, for `networkDifferences`. */
export const READ_NETWORK = `for file in ${NETWORK_FILES}* ${RESOLVER}; do [ ! -f "$file" ] || { echo "@@ $file"; cat "$file"; echo; }; done`;

/** A patch for each file that differs, from the host to the stack file. Undefined if the host's network is its operator's own. */
export function networkDifferences(
  cloud: Cloud,
  host: HostConfig,
  read: string,
): Map<string, string> | undefined {
  const present = sectionsOf(read);
  if (![...present.keys()].some((file) => file.startsWith(NETWORK_FILES))) return undefined;
  const planned = networkFiles(cloud, host);
  if (!(RESOLVER in planned)) present.delete(RESOLVER);
  const text = (lines: readonly string[] = []): string =>
    lines.map((line) => (line ? `${line}\n` : "")).join("");
  const patches = [...new Set([...Object.keys(planned), ...present.keys()])].flatMap((file) => {
    const [before, after] = [text(present.get(file)), text(planned[file]?.split("\n"))];
    const options = { headerOptions: FILE_HEADERS_ONLY };
    return before === after
      ? []
      : [
          [
            file,
            createTwoFilesPatch(
              `${file} (host)`,
              `${file} (plan)`,
              before,
              after,
              "",
              "",
              options,
            ).trimEnd(),
          ] as const,
        ];
  });
  return new Map(patches);
}

export async function hostNetwork(
  stack: Stack,
  name: string,
  { apply, from, yes }: NetworkOptions,
): Promise<number> {
  if (from !== undefined && !isIPv4(from))
    throw new Error(
      `--from: expected an IPv4 address, got ${JSON.stringify(from)}. Fix: name the one that the host has now`,
    );
  const session = await Session.open(stack);
  const { cloud, known, logins } = session;
  const host = knownHost(cloud, name);
  const files = networkFiles(cloud, host);
  const now = { options: from ? [`HostName=${from}`] : [] };
  const read = await logins.run(host, READ_NETWORK, now).catch((error: unknown) => {
    if (!(error instanceof HostError)) throw error;
    const problem = `${host.name} doesn't answer at ${from ?? host.ssh.address}: ${error.message}`;
    if (apply)
      throw new Error(`${problem}. Fix: if it has another address now, name that with --from`, {
        cause: error,
      });
    console.error(`warning: ${problem}`);
    return "";
  });
  const differences = networkDifferences(cloud, host, read);
  if (differences?.size && apply) console.log([...differences.values()].join("\n\n"));
  else if (!apply || !differences)
    console.log(
      Object.entries(files)
        .map(([file, text]) => `# ${file}\n${text}`)
        .join("\n"),
    );
  // After an interrupted run, the files are there and the host may not have booted with them.
  const isPending =
    read !== "" &&
    (await logins.run(host, `ls ${SWITCH.replace("switch", "armed")} 2>/dev/null || true`, now)) !==
      "";
  if (differences?.size === 0 && !isPending) {
    console.log(`${host.name} has these files`);
    return 0;
  }
  if (!apply) {
    if (differences)
      console.log(`${host.name} differs:\n${[...differences.values()].join("\n\n")}\n`);
    console.log(`To give them to ${host.name}, add --apply.`);
    return differences ? FOUND_PROBLEM : 0;
  }

  await refuseMissingPorts(session, host, now);
  const seconds = stretched(UNDO_SECONDS);
  const question = `${host.name} reboots with this network. If SSH doesn't return within ${seconds} s of the boot, it goes back. Apply?`;
  if (!yes && !(await confirm(question))) return FOUND_PROBLEM;

  const restart = async (): Promise<void> => {
    const script = fs.readFileSync(scriptPath("install/switch-network.sh"), "utf8");
    const before = await logins.run(
      host,
      `mkdir -p $(dirname ${SWITCH}) && cat >${SWITCH} && ${BOOT_ID}`,
      { ...now, input: script },
    );
    await logins.run(
      host,
      `bash ${SWITCH} prepare ${seconds} && systemd-run --quiet --on-active=1 systemctl reboot`,
      { ...now, input: await tar(files) },
    );
    session.say(host, "reboots with the new network");
    const confirm = `[ "$(${BOOT_ID})" != ${quoted(before.trim())} ] && bash ${SWITCH} confirm`;
    const undone = `[ -e ${SWITCH.replace("switch", "undone")} ] && echo undone`;
    const answer = await eventually(
      `${host.name} again`,
      2 * BOOT_SECONDS,
      () =>
        logins
          .run(host, confirm)
          .catch((error: unknown) =>
            from ? logins.run(host, undone, now) : Promise.reject(error as Error),
          ),
      500,
    );
    if (answer.trim() !== "kept")
      throw new Problem(
        `${host.name} didn't answer with the new network, and has its former one again. Fix: compare the files with its cables and the switch`,
      );
    session.say(host, "answers, and keeps the new network");
  };
  if (known.some((each) => each.name === host.name)) {
    needHostFiles(stack.name);
    const deployed = stack.cloud();
    await reboot(deployed, [knownHost(deployed, name)], console.log, restart);
  } else await restart();
  return 0;
}

async function refuseMissingPorts(
  { cloud, logins }: Session,
  host: HostConfig,
  call: { options: string[] },
): Promise<void> {
  const listed = JSON.parse(await logins.run(host, "ip -json -details link show", call)) as {
    ifname: string;
    address?: string;
    permaddr?: string;
    linkinfo?: { info_kind?: string };
  }[];
  const ports = listed
    .filter(({ ifname, linkinfo }) => ifname !== "lo" && !linkinfo?.info_kind)
    .map(({ address, ifname, permaddr = address }) => ({ ifname, permaddr }));
  const missing = [...hostLinks(cloud, host).values()].find(
    ({ kind, mac, name }) =>
      kind === "port" &&
      !ports.some(({ ifname, permaddr }) => (mac ? permaddr === mac : ifname === name)),
  );
  if (missing)
    throw new Error(
      `${host.name} has no port ${missing.mac ?? missing.name}. Fix: choose from ${ports.map(({ ifname, permaddr }) => `${ifname} (${permaddr ?? ""})`).join(", ")}`,
    );
}
