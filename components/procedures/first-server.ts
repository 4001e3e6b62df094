import * as fs from "node:fs";
import * as path from "node:path";
import { type Cloud, hostsWith } from "../config";
import { SMALLEST, withGuests } from "../access/guests";
import type { OpenStack } from "../access/openstack";
import { hasCompute } from "../core/catalogue";
import { cloudFolder } from "../util/paths";
import { onHost } from "../access/ssh";
import { hasExternal } from "../config/layout";
import { volumeTypes } from "../config/backends";

/**
 * Boot two servers, reach them by ping and ssh at their floating addresses, write to a volume in the first, read it in the
 * second, and remove everything: a cloud works when a server does.
 */
export async function firstServers(
  cloud: Cloud,
  login: () => Promise<OpenStack>,
  print: (line: string) => void,
): Promise<void> {
  const { stack } = cloud;
  const { enabled, flavors, testImage } = cloud.content;
  if (!(
    hasCompute(cloud) &&
    enabled &&
    testImage &&
    flavors.some(({ name }) => name === SMALLEST)
  )) {
    print(`no servers: the cloud has no compute hosts, no test image, or no flavor ${SMALLEST}`);
    return;
  }
  const floating = cloud.providerNetworks.filter(({ external }) => external);
  // A lab's machine is in no VLAN.
  if (
    !hasExternal(cloud) &&
    (floating.length === 0 || (cloud.backend === "lab" && floating.some(({ vlan }) => vlan)))
  ) {
    print("no servers: this machine reaches no floating IPs");
    return;
  }
  const api = await login();
  const started = Date.now();
  const say = (text: string): void => {
    print(`${((Date.now() - started) / 1000).toFixed(1).padStart(6)} s  ${text}`);
  };
  await withGuests(api, "openstack-ha-first", async (guests) => {
    say("network, router, security group and key are there");
    const [one, two] = await Promise.all([guests.boot("one"), guests.boot("two")]);
    say(`two servers run, at ${one.floating} and ${two.floating}`);
    const [volume, answers] = await Promise.all([
      volumeTypes(cloud).length > 0 ? guests.volume("volume") : undefined,
      Promise.allSettled([one, two].map((each) => guests.reached(each, say))),
    ]);
    const failed = answers.flatMap((answer) =>
      answer.status === "rejected" ? [(answer.reason as Error).message] : [],
    );
    if (failed.length) {
      const file = path.join(cloudFolder(stack), "first-server.txt");
      const evidence = [await guests.evidence().catch(String), ...(await ovnEvidence(cloud))];
      fs.writeFileSync(file, evidence.join("\n"), { mode: 0o600 });
      throw new Error(
        `${failed.join("; ")} (${failed.length} of 2). Fix: see ${file}, then run ./cloud launch test`,
      );
    }
    say("both answer ping and ssh from outside");
    if (volume === undefined) return;
    const text = `written by ${one.name} at ${new Date(started).toISOString()}`;
    const disk = await guests.attach(one, volume);
    await guests.ssh(
      one.floating,
      `sudo mkfs.ext4 -q ${disk} && sudo mkdir -p /mnt && sudo mount ${disk} /mnt && echo '${text}' | sudo tee /mnt/note >/dev/null && sudo umount /mnt`,
    );
    say(`${one.name} has written to a volume`);
    await guests.detach(one, volume);
    const other = await guests.attach(two, volume);
    const found = await guests.ssh(
      two.floating,
      `sudo mkdir -p /mnt && sudo mount ${other} /mnt && cat /mnt/note && sudo umount /mnt`,
    );
    if (found.trim() !== text)
      throw new Error(`expected "${text}" on the volume, got "${found.trim()}"`);
    await guests.detach(two, volume);
    say(`${two.name} has read it`);
  });
  say("the test servers and their network are removed");
}

/** What decides whether a server gets an address: its port, and the flows that answer DHCP (OVN's opcode 2). No log shows them. */
const EVIDENCE = {
  controller: ["Logical_Switch_Port", "DHCP_Options"].map(
    (table) =>
      `ovn-nbctl --timeout 20 --no-leader-only --db unix:/run/ovn/ovnnb_db.sock list ${table}`,
  ),
  compute: [
    "ovs-vsctl --columns=name,ofport,link_state,error,external_ids,statistics list Interface",
    "ovs-ofctl dump-flows br-int | grep userdata=00.00.00.02",
  ],
};

/** Saved before the servers are removed, because their ports go with them. */
function ovnEvidence(cloud: Cloud): Promise<string[]> {
  const asked = (["controller", "compute"] as const).flatMap((role) =>
    hostsWith(cloud, role).map(async (host) => {
      const options = { good: [0, 1], limitSeconds: 60 };
      const found = await onHost(cloud.stack, host, EVIDENCE[role].join("; "), options).catch(
        String,
      );
      return `== ${host.name}\n${found}`;
    }),
  );
  return Promise.all(asked);
}
