import test from "ava";
import { moveTo } from "../support/kept";
import { power, run, vipHolder } from "../support/lab";
import { CONTROLLERS, site, until, untilRecovered } from "./support/lab";
import { member, servers } from "./support/tenant";
import { backup, bucket, dnsName, loadBalancer, share, type Works } from "./support/services";

// The optional services work while a controller is off.

const THINGS = { dnsName, loadBalancer, bucket, share, backup };

test.serial(
  "while a controller is off, each service has what it had, and makes more",
  async (t) => {
    const [me, { lab }] = [await member(), site];
    await me.logInAgain();
    const victim = await vipHolder(lab);
    const survivor = CONTROLLERS.find((each) => each !== victim)!;
    me.host = survivor;
    const both = await servers();
    for (const each of both) await moveTo(site, each, survivor);
    const made = new Map<string, Works>();
    for (const [name, make] of Object.entries(THINGS)) made.set(name, await make("before"));

    // The worst case: it also has what runs only once.
    await site.on(
      victim,
      `crm_resource -r manila-share --move --node ${victim}; crm_resource --wait; crm_resource -r manila-share --clear`,
    );
    await until(
      "the active metadata server on it",
      async () => {
        const active = await site.on(
          victim,
          `ceph fs get shares -f json | jq -er '.mdsmap.info[] | select(.state == "up:active").name'`,
        );
        if (active !== victim)
          await site.on(victim, "ceph mds fail shares:0 --yes-i-really-mean-it");
        return active === victim;
      },
      300,
    );
    // Without its BMC, it stays off.
    const { address: ip } = lab.cloud.hosts.find(({ name }) => name === victim)!.bmc!;
    const bmc = (change: string): Promise<string> =>
      run("ip", ["-n", `osha-${lab.stack}`, "address", change, `${ip}/32`, "dev", "br-mgmt"], 10);
    await bmc("delete");
    t.teardown(async () => {
      await bmc("add");
      await power(lab, "on", victim);
    });
    await power(lab, "off", victim);
    const cut = Date.now();
    await Promise.all(
      [...made].map(async ([name, works]) => {
        await until(name, works, 300);
        t.log(`${name} worked ${Math.round((Date.now() - cut) / 1000)} s after the cut`);
      }),
    );
    for (const [name, make] of Object.entries(THINGS))
      t.true(await (await make("meanwhile"))(), name);
  },
);

test.serial("the cloud is healthy when that controller is back", async (t) => {
  await t.notThrowsAsync(untilRecovered());
});
