import * as fs from "node:fs";
import * as path from "node:path";
import { type Document, parseDocument } from "yaml";
import { planHostEdit } from "../cli/project/stack-edit";
import { nodeState } from "../components/guards/host-life";
import { eventually } from "../components/access/openstack";
import { program } from "../tools/program";
import {
  failures,
  type Lab,
  longestGap,
  openHealthyLab,
  option,
  power,
  seconds,
  sleep,
} from "../test/support/lab";
import { ChangeTable, expectNoChange, Pinger, withServers } from "./watch";
import { ROOT } from "../components/util/paths";

/**
 * Add a compute host, drain it while a server runs on it, and remove it; then replace a controller that lost its power. Clients
 * request tokens and lists from the APIs, and ping a server on another host.
 *
 *   npm run bench:hostlife -- [--stack dev] [--new cmp3] [--id 23] [--lost ctl2]
 */
async function main(): Promise<void> {
  const lab = await openHealthyLab();
  const { stack, cloud } = lab;
  await expectNoChange(stack);
  const added = option("new", "cmp3");
  const lost = option("lost", "ctl2");
  const table = new ChangeTable(stack);
  await withServers(lab, async (servers) => {
    const stays = await servers.boot(
      "stays",
      cloud.hosts.find(({ roles }) => roles.includes("compute"))?.name,
    );
    await servers.reached(stays);

    const id = Number(option("id", "23"));
    edit(stack, (text) =>
      withHosts(text, (document) => {
        document.addIn(HOSTS, { name: added, roles: ["compute"], id, failureDomain: "rack3" });
      }),
    );
    await table.up(`add ${added}`, stays.floating);

    const moves = await servers.boot("moves", added);
    await servers.reached(moves);
    edit(stack, () => planHostEdit(stack, added, "state", "drained").after);
    const pinger = new Pinger(moves.floating);
    pinger.start();
    const event = Date.now();
    await table.up(`drain ${added}`, stays.floating).finally(() => pinger.stop());
    console.log(
      `    the server that moved: ${failures(pinger.samples, event, Date.now())} pings lost, longest gap ${seconds(longestGap(pinger.samples, event))} s`,
    );

    edit(stack, (text) =>
      withHosts(text, (document) => document.deleteIn([...HOSTS, cloud.hosts.length])),
    );
    await table.up(`remove ${added}`, stays.floating);

    await loseForGood(lab, lost);
    const rebuild = (cloud.hosts.find(({ name }) => name === lost)?.rebuild ?? 1) + 1;
    edit(stack, () => planHostEdit(stack, lost, "rebuild", rebuild).after);
    await table.up(`replace ${lost}`, stays.floating);
  });
}

async function loseForGood(lab: Lab, name: string): Promise<void> {
  await power(lab, "off", name);
  const others = lab.cloud.hosts.filter((host) => host.name !== name);
  await eventually(`${name} fenced by the others`, 120, async () =>
    (await nodeState(others, lab.stack, name)) === "offline" ? true : undefined,
  );
  // Fencing powers it on again.
  await sleep(2000);
  await power(lab, "off", name);
}

const HOSTS = ["config", "openstack-ha:hosts"];

function edit(stack: string, change: (text: string) => string): void {
  const file = path.join(ROOT, `Pulumi.${stack}.yaml`);
  fs.writeFileSync(file, change(fs.readFileSync(file, "utf8")));
}

function withHosts(text: string, change: (document: Document) => void): string {
  const document = parseDocument(text);
  change(document);
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}

program(main);
