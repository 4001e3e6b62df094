import type { Guests } from "../components/access/guests";
import { eventually, type Json, type OpenStack, type Thing } from "../components/access/openstack";
import { stretched } from "../components/core/time";
import { seconds, sleep } from "../test/support/lab";
import type { Activity } from "./activities";

const NAME = "bench-created";
const SERVERS = 10;
const VOLUMES_EACH = 2;
/** Between two servers. The fault comes when the first half is under way. */
const EVERY_MS = 1000;
const LIMIT_MS = 600_000;

const KINDS = [
  { type: "compute", key: "servers", good: "ACTIVE", bad: "ERROR" },
  { type: "volumev3", key: "volumes", good: "available", bad: "error" },
] as const;

/** Creates servers and volumes, and sees what becomes of them. */
export class Creations implements Activity {
  private requests: Promise<unknown> = Promise.resolve();
  private began = 0;

  constructor(
    private readonly api: OpenStack,
    private readonly servers: Guests,
  ) {}

  async start(): Promise<void> {
    const { api } = this;
    // The project admin may have ten of each.
    const unlimited = (type: string, of: string): Promise<Json> =>
      api.ask("PUT", type, `/os-quota-sets/${api.projectId}`, { quota_set: { [of]: -1 } });
    await Promise.all([unlimited("compute", "instances"), unlimited("volumev3", "volumes")]);
    const server = await this.servers.request(NAME);
    const bodies = [
      [KINDS[0], { server }, SERVERS],
      [KINDS[1], { volume: { size: 1 } }, SERVERS * VOLUMES_EACH],
    ] as const;
    this.began = Date.now();
    this.requests = Promise.all(
      bodies.flatMap(([kind, body, count]) =>
        Array.from({ length: count }, async (_, i) => {
          await sleep((i * SERVERS * EVERY_MS) / count);
          await this.create(kind, `${NAME}-${i}`, body);
        }),
      ),
    );
    // Until `result` awaits it.
    this.requests.catch(() => undefined);
  }

  /** After an error it looks whether the cloud took the request, as a careful user does. */
  private async create(
    kind: (typeof KINDS)[number],
    name: string,
    body: Readonly<Record<string, Json>>,
  ): Promise<void> {
    const named = Object.fromEntries(
      Object.entries(body).map(([key, each]) => [key, { ...each, name }]),
    );
    let tries = 0;
    await eventually(
      `${name} accepted`,
      LIMIT_MS / 1000,
      async () => {
        const isThere = tries++ > 0 && (await this.list(kind)).some((each) => each.name === name);
        return isThere || this.api.ask("POST", kind.type, `/${kind.key}`, named);
      },
      20_000,
    );
  }

  private async list({ key, type }: (typeof KINDS)[number]): Promise<(Json & Thing)[]> {
    return (await this.api.get<(Json & Thing)[]>(type, `/${key}/detail`, key)).filter(isOurs);
  }

  /** When all have ended, or after ten minutes times `timeFactor`. Then it deletes them. */
  async result(): Promise<string> {
    await this.requests;
    const end = this.began + stretched(LIMIT_MS);
    let counts;
    do {
      await sleep(10_000);
      counts = await eventually("lists of servers and volumes", 120, () =>
        Promise.all(KINDS.map((kind) => this.count(kind))),
      );
    } while (counts.some(({ stuck }) => stuck > 0) && Date.now() < end);
    const after = seconds(Date.now() - this.began);
    for (const { key, type } of KINDS) await this.api.removeAll(type, `/${key}`, key, isOurs);
    return `After ${after} s: ${counts.map(({ text }) => text).join(". ")}`;
  }

  private async count(kind: (typeof KINDS)[number]): Promise<{ stuck: number; text: string }> {
    const all = await this.list(kind);
    const [good = 0, bad = 0] = [kind.good, kind.bad].map(
      (state) => all.filter(({ status }) => status === state).length,
    );
    const stuck = all.length - good - bad;
    return { stuck, text: `${good} ${kind.key} ready, ${bad} in error, ${stuck} stuck` };
  }
}

const isOurs = ({ name }: Thing): boolean => name?.startsWith(NAME) === true;
