import * as fs from "node:fs";
import { hostsWith } from "../components/config";
import { onHost } from "../components/access/ssh";
import { eventually } from "../components/access/openstack";
import { program } from "../tools/program";
import {
  type Lab,
  openHealthyLab,
  option,
  power,
  seconds,
  sleep,
  Table,
  untilCalm,
  untilHealthy,
  vipHolder,
  worstGap,
} from "../test/support/lab";
import { failoverClients, stopWhenAllAnswer, WARM_UP_SECONDS } from "./watch";

/**
 * Failover with and without the kernel's same-page merging (KSM), side by side. In every round, the controller that writes to the database
 * has the public VIP, and loses power.
 *
 *   npm run bench:merging -- [--stack dev] [--rounds 3]
 */

const KSM = "/sys/kernel/mm/ksm";
const ksm = (name: string): number => Number(fs.readFileSync(`${KSM}/${name}`, "utf8"));

async function setMerging(isOn: boolean): Promise<void> {
  // 2 also separates the pages that are merged.
  await fs.promises.writeFile(`${KSM}/run`, isOn ? "1" : "2");
  if (!isOn) return;
  // The kernel merges a page when it finds it unchanged in the next scan.
  const scans = ksm("full_scans") + 2;
  await eventually("two scans of KSM", 600, () =>
    Promise.resolve(ksm("full_scans") >= scans || undefined),
  );
}

/** @returns The client that waited longest, and how many milliseconds. */
async function outage(lab: Lab, victim: string): Promise<readonly [string, number]> {
  const { clients } = await failoverClients(lab);
  for (const client of clients.values()) client.start();
  await sleep(WARM_UP_SECONDS * 1000);
  const event = Date.now();
  await power(lab, "off", victim);
  await sleep(40_000);
  return worstGap(clients, event, await stopWhenAllAnswer(clients));
}

async function main(): Promise<void> {
  const lab = await openHealthyLab();
  const writer = hostsWith(lab.cloud, "controller")[0]!;
  const vip = (options: string): Promise<string> =>
    onHost(lab.stack, writer, `crm_resource --resource vip-public ${options}`, {
      limitSeconds: 60,
    });
  const table = new Table(["merging", "GiB saved", "outage"], [7, 9]);
  for (let round = 0; round < Number(option("rounds", "3")); round++)
    // Swapped in every other round, so that the order favors neither.
    for (const isOn of [round % 2 === 1, round % 2 === 0]) {
      if ((await vipHolder(lab)) !== writer.name) {
        await vip(`--move --node ${writer.name} --wait`);
        await vip("--clear");
      }
      await setMerging(isOn);
      await untilCalm();
      const saved = (ksm("pages_sharing") * 4096) / 1024 ** 3;
      const [client, time] = await outage(lab, writer.name);
      table.row(isOn ? "on" : "off", saved.toFixed(1), `${seconds(time)} (${client})`);
      await untilHealthy(lab, 600);
    }
  await setMerging(true);
}

program(main);
