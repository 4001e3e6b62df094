import * as http from "node:http";
import * as https from "node:https";
import type { ExecutionContext } from "ava";
import type { Guest } from "../../../components/access/guests";
import { WAITING } from "../../../components/ha/haproxy/waiting";
import { hostOf } from "../../sites/support/site";
import { moveTo } from "../../support/kept";
import { printed, seconds, vipHolder } from "../../support/lab";
import { CONTROLLERS, onControllers, site, until, untilInService } from "./lab";

interface Request {
  ended?: { readonly how: string; readonly at: number };
}

/** A request that waits for a locked table. Its client has no timeout and no keepalive, so only the cloud can end it. */
async function requestUnderWay(holder: string): Promise<Request> {
  const api = await site.admin();
  const lock = `LOCK TABLES neutron.address_scopes WRITE; DO SLEEP(${20 * site.lab.cloud.timeFactor})`;
  await onControllers(`systemd-run --quiet --collect mariadb -e '${lock}'`);
  await until("the table locked", async () =>
    (await onControllers("mariadb -Ne 'SHOW PROCESSLIST'")).every((each) => each.includes("SLEEP")),
  );
  const request: Request = {};
  const url = `${api.endpoint("network")}/v2.0/address-scopes`;
  (url.startsWith("https") ? https : http)
    .get(url, { agent: false, headers: { "x-auth-token": api.header } }, ({ statusCode }) => {
      request.ended = { how: `HTTP ${statusCode!}`, at: Date.now() };
    })
    .on("error", ({ code }: NodeJS.ErrnoException) => {
      request.ended = { how: code!, at: Date.now() };
    })
    .on("socket", (socket) => socket.unref());
  await until(
    "the request at HAProxy",
    async () =>
      (await site.on(holder, "socat - /run/haproxy/admin.sock", `show table ${WAITING}\n`)).match(
        new RegExp(`:${site.lab.cloud.vips.public}:9696 .*gpt0=1`),
      ) !== null,
  );
  return request;
}

/** The controller with the public VIP loses power, is fenced once, and comes back. The server is on another host meanwhile. */
export async function cutVipHolder(t: ExecutionContext, server: Guest): Promise<void> {
  const victim = await vipHolder(site.lab);
  const witness = CONTROLLERS.find((name) => name !== victim)!;
  if ((await hostOf(await site.admin(), server)) === victim) await moveTo(site, server, witness);
  const history = `stonith_admin --history ${victim} --verbose --output-as xml`;
  const fencings = async (): Promise<number> =>
    (await site.on(witness, history)).match(/<fence_event [^>]*status="success"/g)?.length ?? 0;
  const before = await fencings();
  const since = `--since @${Math.floor(Date.now() / 1000)}`;
  const request = await requestUnderWay(victim);
  await printed(`lab power off ${victim}`);
  const began = Date.now();
  const status = await printed("status --wait 900");
  t.is(request.ended?.how, "ECONNRESET");
  t.log(`a request under way was reset after ${seconds((request.ended?.at ?? NaN) - began)} s`);
  t.regex(
    await site.on(witness, `journalctl --identifier openstack-ha-after-fencing ${since}`),
    new RegExp(`ended \\d+ connections[^]*nothing here waits for ${victim}`),
  );
  t.log(`healthy after ${seconds(Date.now() - began)} s`);
  t.notRegex(status, /2 of 3|2 members/, "no result from the time of the failure");
  t.is(await fencings(), before + 1);
  await untilInService();
}
