import type { ExecutionContext } from "ava";
import type { Guest } from "../../../components/access/guests";
import { hostOf } from "../../sites/support/site";
import { moveTo } from "../../support/kept";
import { printed, seconds, vipHolder } from "../../support/lab";
import { CONTROLLERS, site, untilInService } from "./lab";

/** The controller with the public VIP loses power, is fenced once, and comes back. The server is on another host meanwhile. */
export async function cutVipHolder(t: ExecutionContext, server: Guest): Promise<void> {
  const victim = await vipHolder(site.lab);
  const witness = CONTROLLERS.find((name) => name !== victim)!;
  if ((await hostOf(await site.admin(), server)) === victim) await moveTo(site, server, witness);
  const history = `stonith_admin --history ${victim} --verbose --output-as xml`;
  const fencings = async (): Promise<number> =>
    (await site.on(witness, history)).match(/<fence_event [^>]*status="success"/g)?.length ?? 0;
  const before = await fencings();
  await printed(`lab power off ${victim}`);
  const began = Date.now();
  const status = await printed("status --wait 900");
  t.log(`healthy after ${seconds(Date.now() - began)} s`);
  t.notRegex(status, /2 of 3|2 members/, "no result from the time of the failure");
  t.is(await fencings(), before + 1);
  await untilInService();
}
