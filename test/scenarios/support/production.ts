import { once } from "node:events";
import * as http from "node:http";
import { json } from "node:stream/consumers";
import { printed } from "../../support/lab";
import { address, MACHINE, need, optionalServicesOn, site, withComputeHosts } from "./lab";
import { ADDED } from "./tenant";

/** What a cloud has in production, and the site's servers around it. */

/** This compute host also stands for the site's other servers: it has the backups and the archive. */
export const OUTSIDE = { name: "cmp2", address: address("management", 22) };

/** Two more compute hosts, monitoring, time servers and backups. */
export async function needProduction(): Promise<void> {
  // Five hosts don't fit into 24 GiB with all optional services, and `up` wants the memory before its first step.
  const services = optionalServicesOn().filter((name) => !ADDED.includes(name));
  if (services.length < optionalServicesOn().length) await need({ services });
  await need({
    ...withComputeHosts(2),
    "monitoring.enabled": true,
    // Nothing answers there, so the controllers agree on a time.
    time: { enabled: true, servers: [OUTSIDE.address] },
  });
  await site.on(
    OUTSIDE.name,
    "id vault || useradd -m -p '*' vault; install -D -m 644 /dev/stdin ~vault/.ssh/authorized_keys",
    await printed("backup --public-key"),
  );
  await need({
    "backup.repository": `sftp:vault@${OUTSIDE.address}:/home/vault/cloud`,
    "backup.hostKey": site.lab.outputs.sshHostKeys[OUTSIDE.name],
  });
}

export const RECEIVERS = [
  { name: "people", type: "webhook", url: `http://${MACHINE}:9180/people` },
  { name: "outside", type: "heartbeat", url: `http://${MACHINE}:9180/outside` },
];

export interface Received {
  readonly status: string;
  readonly labels: Record<string, string>;
  readonly annotations: Record<string, string>;
  readonly to: string;
  readonly at: number;
}

/** The alerts that fired, as the receivers got them. */
export const received: Received[] = [];
let receiver: http.Server | undefined;

export async function listen(): Promise<void> {
  if (receiver) return;
  receiver = http.createServer((request, response) => {
    void json(request).then((body) => {
      for (const alert of (body as { alerts: Received[] }).alerts)
        if (alert.status === "firing")
          received.push({ ...alert, to: request.url!, at: Date.now() });
      response.setHeader("connection", "close").end();
    });
  });
  await once(receiver.listen(9180, MACHINE).unref(), "listening");
}
