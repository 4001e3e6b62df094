import { once } from "node:events";
import * as http from "node:http";
import { json } from "node:stream/consumers";
import { printed } from "../../support/lab";
import { apply, MACHINE } from "./lab";

/** The site's receivers of alerts. */

const RECEIVERS = [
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

/** They listen in this process, so the runner can't add them. Without a backup, an alert would fire at once. */
export async function addReceivers(): Promise<void> {
  await printed("backup");
  const receiver = http.createServer((request, response) => {
    void json(request).then((body) => {
      for (const alert of (body as { alerts: Received[] }).alerts)
        if (alert.status === "firing")
          received.push({ ...alert, to: request.url!, at: Date.now() });
      response.setHeader("connection", "close").end();
    });
  });
  await once(receiver.listen(9180, MACHINE).unref(), "listening");
  await apply({ "monitoring.receivers": RECEIVERS });
}
