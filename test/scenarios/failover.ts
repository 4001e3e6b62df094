import test from "ava";
import { PACKAGE } from "../../components/core/paths";
import { hostOf, readNote, writeNote } from "../sites/support/site";
import { moveTo, underLoad } from "../support/kept";
import { power, printed, run, vipHolder } from "../support/lab";
import { NO_FAILURE } from "../support/load";
import {
  address,
  CONTROLLERS,
  need,
  site,
  until,
  untilRecovered,
  withComputeHosts,
  withServices,
} from "./support/lab";
import { ADDED, guests, inServer, launch, member, newImage, servers } from "./support/tenant";
import { backup, bucket, dnsName, loadBalancer, share, type Works } from "./support/services";

// What a member notices when services are added, and hosts lose power. Adds cmp1, cmp2 and the optional services but Heat.

const THINGS = { dnsName, loadBalancer, bucket, share, backup };

test.before(() => {
  // A test below adds them.
  const services = withServices("barbican").services.filter((name) => !ADDED.includes(name));
  return need({ ...withComputeHosts(2), services });
});

test.serial("one controller imports the image that another has received", async (t) => {
  const { api } = await member();
  const image = `/v2/images/${await newImage("staged")}`;
  const curl = (id: number, to: string, options: string): Promise<string> =>
    site.on(
      "ctl1",
      `curl -fsS --header @- https://${address("management", id)}:19292${to} ${options}`,
      `X-Auth-Token: ${api.header}`,
    );
  await curl(
    11,
    `${image}/stage`,
    "--upload-file /usr/bin/bash --header Content-Type:application/octet-stream",
  );
  await curl(12, `${image}/import`, `--json '{"method": {"name": "glance-direct"}}'`);
  t.truthy(await (await member()).when("image", image, "active"));
});

test.serial("no server or volume is stuck after a controller's power cut", async (t) => {
  const row = await run(
    "node",
    [
      "--require",
      require.resolve("tsx/cjs"),
      `${PACKAGE}/bench/faults.ts`,
      "--only",
      "volumes are created",
    ],
    7200,
  );
  t.log(row);
  t.regex(row, /servers ready, \d+ in error, 0 stuck.* volumes ready, \d+ in error, 0 stuck/);
});

test.serial(
  "the server of launch keeps a file when its host loses power, and another its encrypted volume",
  async (t) => {
    const [web, admin] = [await launch(), await site.admin()];
    t.teardown(() => printed("launch web --delete"));
    await web.ssh("echo kept >file && sync");
    const host = "cmp1";
    const [[a], all] = [await servers(), await guests()];
    const device = await all.attach(a, await all.volume("secret", "encrypted"));
    await inServer(a, writeNote(device));
    for (const each of [web, a]) await moveTo(site, each, host);
    await power(site.lab, "off", host);
    await until("an evacuation", async () => (await hostOf(admin, web)) !== host, 600);
    await web.back();
    t.is(await web.ssh("cat file"), "kept\n");
    await all.reached(a);
    t.not(await hostOf(admin, a), host);
    t.is(await inServer(a, readNote(device)), "kept");
    await untilRecovered();
  },
);

test.serial("up adds five services, and the others answer on", async (t) => {
  const command =
    "pidof mariadbd ceph-mon ceph-osd ovn-controller; systemctl show -P MainPID keystone glance-api nova-conductor cinder-volume";
  const processes = (): Promise<string[]> =>
    Promise.all(CONTROLLERS.map((host) => site.on(host, command)));
  const before = await processes();
  await underLoad(t, site, NO_FAILURE, async () => {
    t.is(await site.up(withServices(...ADDED)), 0);
  });
  t.deepEqual(await processes(), before);
});

test.serial(
  "while a controller is off, each service has what it had, and makes more",
  async (t) => {
    const [me, { lab }] = [await member(), site];
    await me.logInAgain();
    const victim = await vipHolder(lab);
    me.host = CONTROLLERS.find((each) => each !== victim);
    const both = await servers();
    for (const each of both) await moveTo(site, each, "cmp2");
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
