import { execFileSync } from "node:child_process";
import { OpenStack, tokenRequest } from "../components/access/openstack";
import { onHost } from "../components/access/ssh";
import { grouped } from "../components/util/text";
import { type Lab, labStack, openLab, option, seconds, sleep, Table } from "../test/support/lab";
import { program } from "../tools/program";

/**
 * How many requests a second a lab serves without a failure, and what it does at three times that rate.
 *
 *   npm run bench:load -- [--stack dev] [--rates 17,25,34 | --serves 29]      --serves: skip the ramp, and take this as its result
 *
 * Of 17 requests, 3 are logins. The others list servers, networks, volumes and images with the newest token. Clients don't wait for each
 * other, and give up after 10 s.
 */

const LISTS = {
  compute: "/servers",
  network: "/v2.0/networks",
  volumev3: "/volumes",
  image: "/v2/images",
};
const LOGINS = 3 / 17;
const [ROUND_SECONDS, PATIENCE_MS] = [45, 10_000];

interface Answer {
  readonly api: string;
  /** `ok`, `refused` (with Retry-After), or what else happened. */
  readonly result: string;
  readonly ms: number;
}

class Clients {
  private token: string;

  constructor(
    private readonly lab: Lab,
    private readonly api: OpenStack,
  ) {
    this.token = api.header;
  }

  /** Ends when the last request is sent. */
  async send(rate: number, duration: number): Promise<Promise<Answer>[]> {
    const [began, sent] = [Date.now(), [] as Promise<Answer>[]];
    for (let logins = 0; sent.length < rate * duration;) {
      const early = began + (1000 * sent.length) / rate - Date.now();
      if (early > 0) await sleep(early);
      const isLogin = logins < LOGINS * sent.length;
      sent.push(this.ask(isLogin ? undefined : Object.entries(LISTS)[(sent.length - logins) % 4]));
      logins += Number(isLogin);
    }
    return sent;
  }

  private async ask(list?: readonly [type: string, path: string]): Promise<Answer> {
    const [began, signal] = [Date.now(), AbortSignal.timeout(PATIENCE_MS)];
    const { adminPassword: password, authUrl } = this.lab.outputs;
    const end = (result: string): Answer => ({
      api: list?.[0] ?? "login",
      result,
      ms: Date.now() - began,
    });
    try {
      const answer = await (list
        ? fetch(this.api.endpoint(list[0]) + list[1], {
            headers: { "x-auth-token": this.token },
            signal,
          })
        : fetch(`${authUrl}/auth/tokens`, {
            method: "POST",
            headers: { "content-type": "application/json" },
            body: tokenRequest({ user: "admin", password, project: "admin" }),
            signal,
          }));
      await answer.arrayBuffer();
      this.token = answer.headers.get("x-subject-token") ?? this.token;
      if (answer.ok) return end("ok");
      return end(answer.headers.has("retry-after") ? "refused" : `HTTP ${answer.status}`);
    } catch (error) {
      return end(signal.aborted ? "timed out" : String((error as Error).cause));
    }
  }
}

function percentile(answers: readonly Answer[], result: string, share: number): string {
  const times = answers.filter((each) => each.result === result).map(({ ms }) => ms);
  return times.length > 0
    ? seconds(times.sort((a, b) => a - b)[Math.floor(share * times.length)]!)
    : "-";
}

/** It changes when any daemon of a host starts again. */
async function runs({ cloud, stack }: Lab): Promise<string[]> {
  const command = "systemctl show --property Id,InvocationID --value '*.service' | paste - - -";
  const found = cloud.hosts.map(async (host) =>
    (await onHost(stack, host, command, { limitSeconds: 120 }))
      .split("\n")
      .filter((line) => !/^(openstack-job|systemd|user)\b/.test(line))
      .map((line) => `${host.name} ${line}`),
  );
  return (await Promise.all(found)).flat();
}

async function main(): Promise<void> {
  // A busy lab leaves other processes a tenth of the machine, and the clients would be late themselves.
  execFileSync("chrt", ["--all-tasks", "--rr", "--pid", "1", String(process.pid)]);
  const lab = openLab(labStack());
  const clients = new Clients(lab, await OpenStack.admin(lab.outputs));
  const table = new Table(
    ["round", "sent a second", "served", "median s", "95 % s", "refused in s", "failed"],
    [10],
  );
  const row = async (
    name: string,
    rate: number,
    duration: number,
    sent: Promise<Answer>[],
  ): Promise<boolean> => {
    const answers = await Promise.all(sent);
    const failed = answers.filter(({ result }) => result !== "ok");
    table.row(
      ...[name, rate, ((answers.length - failed.length) / duration).toFixed(1)],
      ...[
        percentile(answers, "ok", 0.5),
        percentile(answers, "ok", 0.95),
        percentile(answers, "refused", 0.95),
      ],
      grouped(failed, ({ api, result }) => `${api} ${result}`)
        .map((alike) => `${alike.length} ${alike[0]!.api} ${alike[0]!.result}`)
        .join(", "),
    );
    return failed.length === 0;
  };
  await Promise.all(await clients.send(5, 20));
  let most = Number(option("serves", "0"));
  const rates = option("rates", "12,17,21,26,32,40,50,63").split(",").map(Number);
  for (const rate of most ? [] : rates) {
    if (!(await row("ramp", rate, ROUND_SECONDS, await clients.send(rate, ROUND_SECONDS)))) break;
    most = rate;
  }
  if (most === 0)
    throw new Error("expected a rate without a failure, got none. Fix: begin --rates lower");
  await sleep(60_000);
  const before = await runs(lab);
  const overload = row("overload", 3 * most, 60, await clients.send(3 * most, 60));
  await sleep(10_000);
  const rate = Math.ceil(most / 2);
  await overload;
  await row("10 s later", rate, 20, await clients.send(rate, 20));
  const restarted = (await runs(lab)).filter((line) => !before.includes(line));
  console.log(`restarted: ${restarted.map((line) => line.split("\t")[0]).join(", ") || "nothing"}`);
}

program(main);
