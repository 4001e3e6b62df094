import { spawn } from "node:child_process";
import * as os from "node:os";
import { onHost } from "../components/access/ssh";
import { OpenStack } from "../components/access/openstack";
import { program } from "../tools/program";
import {
  failures,
  type Lab,
  openHealthyLab,
  option,
  seconds,
  sleep,
  Table,
  untilHealthy,
  worstGap,
} from "../test/support/lab";
import { apiClients } from "./watch";

/**
 * Keep all processors of this machine busy while clients use every API: no host should be fenced and no daemon restarted.
 *
 *   npm run bench:soak -- [--stack dev] [--minutes 60]
 */
async function main(): Promise<void> {
  const lab = await openHealthyLab();
  const table = new Table(["minutes", "requests failed", "longest gap", "restarted"], [0, 15, 16]);
  const first = await runs(lab);
  os.cpus().forEach(() => spawn("sh", ["-c", "while kill -0 $PPID; do :; done"]));
  const minutes = Number(option("minutes", "60"));
  let restarted: string[] = [];
  // In parts: a token expires.
  for (let minute = 0; minute < minutes; minute += 10) {
    const clients = apiClients(lab, await OpenStack.admin(lab.outputs));
    const start = Date.now();
    for (const [, client] of clients) client.start();
    await sleep(Math.min(10, minutes - minute) * 60_000);
    const end = Date.now();
    await Promise.all(clients.map(([, client]) => client.stop()));
    const samples = clients.flatMap(([, client]) => client.samples);
    const [name, gap] = worstGap(clients, start, end);
    const now = await runs(lab);
    restarted = [...first]
      .filter(([daemon, id]) => now.get(daemon) !== id)
      .map(([daemon]) => daemon);
    const failed = failures(samples, start, end);
    table.row(
      Math.min(minute + 10, minutes),
      failed,
      `${name} ${seconds(gap)} s`,
      restarted.join(", ") || "-",
    );
  }
  await untilHealthy(lab, 120);
  if (restarted.length > 0) throw new Error(`expected no restarts, got ${restarted.length}`);
  process.exit();
}

/** What identifies the present run of each daemon. If a host was fenced, all have new ids. systemd's own stop when nobody needs them. */
async function runs(lab: Lab): Promise<Map<string, string>> {
  const command = `for unit in $(systemctl list-units --type=service --state=running --plain --no-legend | cut -d' ' -f1 | grep -v ^systemd-); do
      echo "$unit $(systemctl show --property=InvocationID --value "$unit")"
    done
    echo "mariadbd $(pgrep -x mariadbd)"`;
  const ofHosts = lab.cloud.hosts.map(async (host) => {
    const said = await onHost(lab.stack, host, command, { limitSeconds: 120 });
    return said
      .trim()
      .split("\n")
      .map((line) => line.split(" ") as [string, string])
      .map(([unit, id]) => [`${host.name} ${unit}`, id] as const);
  });
  return new Map((await Promise.all(ofHosts)).flat());
}

program(main);
