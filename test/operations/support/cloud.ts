import { once } from "node:events";
import * as http from "node:http";
import { json } from "node:stream/consumers";
import { eventually } from "../../../components/access/openstack";
import { committed } from "../../cloud/support/scratch";
import { optionsOf } from "../../fixtures/config/fixtures";
import { Site } from "../../sites/support/site";

/** The suite's lab, and what its tests share. */

export const MACHINE = "10.94.0.1";
export const CONTROLLERS = ["ctl1", "ctl2", "ctl3"];
/** This compute host also stands for the site's other servers: it has the backups and the archive. */
export const OUTSIDE = { name: "cmp2", address: "10.94.0.22" };

export const site = new Site("operationstest", {
  ...optionsOf(committed("10.94.")),
  monitoring: {
    enabled: true,
    receivers: [
      { name: "people", type: "webhook", url: `http://${MACHINE}:9180/people` },
      { name: "outside", type: "heartbeat", url: `http://${MACHINE}:9180/outside` },
    ],
  },
  // Nothing answers there, so the controllers agree on a time.
  time: { enabled: true, servers: [OUTSIDE.address] },
});

export const until = (what: string, seconds: number, holds: () => boolean | Promise<boolean>) =>
  eventually(what, seconds, async () => (await holds()) || undefined);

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
