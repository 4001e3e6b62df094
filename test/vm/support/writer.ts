import { setTimeout } from "node:timers/promises";
import { fetchTrusting } from "../../../components/access/https";
import type { OpenStack, Thing } from "../../../components/access/openstack";
import { longestGap, type Sample } from "../../support/lab";

/** Emulated hosts serve little more. It is also the precision of the outage. */
const INTERVAL_MS = 3000;
const TIMEOUT_MS = 30_000;

/** Writes to the database through Keystone and the VIP, by creating regions, and knows which were confirmed. */
export class Writer {
  private readonly samples: Sample[] = [];
  private readonly requests: Promise<void>[] = [];
  private readonly timer = setInterval(() => this.requests.push(this.write()), INTERVAL_MS);

  constructor(
    private readonly api: OpenStack,
    private readonly authority: string,
  ) {}

  /** Waits until five writes that begin from now on are confirmed. */
  async works(): Promise<void> {
    const now = Date.now();
    while (this.samples.filter(({ ok, start }) => ok && start > now).length < 5) {
      if (Date.now() > now + 900_000) throw new Error("expected confirmed writes within 900 s");
      await setTimeout(1000);
    }
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.requests);
  }

  get confirmed(): string[] {
    return this.samples.filter(({ ok }) => ok).map(({ detail }) => detail);
  }

  /** The longest time without a confirmed write. */
  outageSeconds(since: number): number {
    return Math.round(longestGap(this.samples, since) / 1000);
  }

  private async write(): Promise<void> {
    const start = Date.now();
    const region: Thing = { id: `written-${start}` };
    const url = `${this.api.endpoint("identity").replace(/\/v3\/?$/, "")}/v3/regions`;
    const ok = await fetchTrusting(this.authority, url, {
      method: "POST",
      headers: {
        connection: "close",
        "content-type": "application/json",
        "x-auth-token": this.api.header,
      },
      body: JSON.stringify({ region }),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).then(
      ({ status }) => status === 201,
      () => false,
    );
    this.samples.push({ start, end: Date.now(), ok, detail: region.id });
  }
}
