import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { hostOf } from "../sites/support/site";
import { printed } from "../support/lab";
import { onControllers, site, until } from "./support/lab";
import { guests, member, onHost } from "./support/tenant";

// Requests that were lost end in errors.

const END = "systemctl start openstack-ha-unfinished.service";
const HOLD = "/run/systemd/system/openstack-ha-unfinished.service.d/hold.conf";
const DAEMONS = "nova-conductor cinder-scheduler heat-engine";

/** As if a quarter of an hour had passed, or as much more as a slow lab waits. */
function age(...tables: string[]): Promise<string> {
  const time = `INTERVAL ${15 * site.lab.cloud.timeFactor} MINUTE`;
  const earlier = `created_at = created_at - ${time}, updated_at = updated_at - ${time}`;
  return onHost("mariadb", tables.map((table) => `UPDATE ${table} SET ${earlier};`).join(""));
}

const release = (): Promise<unknown> => onControllers(`rm -f ${HOLD} && systemctl daemon-reload`);

const waiting = (seconds: number): object => ({
  heat_template_version: "2021-04-16",
  resources: {
    [`wait${seconds}`]: {
      type: "OS::Heat::TestResource",
      properties: { action_wait_secs: { create: seconds } },
    },
  },
});

test.serial(
  "status lists lost requests, and they end in errors that their owner can act on",
  async (t) => {
    const me = await member();
    const { api } = me;
    const { id } = await api.post<Thing>("orchestration", "/stacks", "stack", {
      stack_name: "slow",
      template: waiting(3000),
    });
    const stack = `/stacks/slow/${id}`;
    await me.when(
      "orchestration",
      `${stack}/resources/wait3000`,
      "CREATE_IN_PROGRESS",
      "resource_status",
    );
    await age("heat.stack", "heat.event");
    await onControllers(END);
    t.like(
      await api.ask("GET", "orchestration", stack),
      { stack: { stack_status: "CREATE_IN_PROGRESS" } },
      "its engine lives",
    );

    const data = await (await guests()).volume("data");
    t.teardown(() => onControllers(`systemctl start ${DAEMONS}`));
    await onControllers(`systemctl kill --signal KILL ${DAEMONS}; systemctl stop ${DAEMONS}`);
    const image = await api.offered("image", "/v2/images", "images", "test");
    const flavor = await api.offered("compute", "/flavors", "flavors", "m1.nano");
    const server = await api.post<Thing>("compute", "/servers", "server", {
      server: {
        name: "lost",
        imageRef: image!.id,
        flavorRef: flavor!.id,
        networks: "none",

        block_device_mapping_v2: [
          { uuid: image!.id, source_type: "image", destination_type: "local", boot_index: 0 },
          { uuid: data, source_type: "volume", destination_type: "volume" },
        ],
      },
    });
    const volume = await api.post<Thing>("volumev3", "/volumes", "volume", { volume: { size: 1 } });
    await onControllers(END);
    t.like(
      await api.ask("GET", "volumev3", `/volumes/${volume.id}`),
      { volume: { status: "creating" } },
      "it is new",
    );
    t.teardown(release);
    // Until status has seen them.
    await onControllers(
      `install -D /dev/stdin ${HOLD} && systemctl daemon-reload`,
      "[Service]\nExecCondition=/bin/false\n",
    );
    await age("nova_api.build_requests", "cinder.volumes", "cinder.workers", "heat.service");
    await onHost(
      "rabbitmqctl purge_queue conductor && rabbitmqctl purge_queue --vhost cinder cinder-scheduler",
    );
    await onControllers(`systemctl start ${DAEMONS}`);
    const status = await printed("status --wait 120");
    for (const each of [id, server.id, volume.id])
      t.regex(status, new RegExp(`^  stuck: \\w+ ${each} `, "m"));
    await release();

    await onControllers(END);
    t.regex(
      JSON.stringify((await me.when("compute", `/servers/${server.id}`, "ERROR")).fault),
      /request was lost/,
    );
    await me.when("volumev3", `/volumes/${volume.id}`, "error");
    await me.when("orchestration", stack, "CREATE_FAILED", "stack_status");
    await api.ask("PUT", "orchestration", stack, { template: waiting(0) });
    await me.when("orchestration", stack, "UPDATE_COMPLETE", "stack_status");
    await api.removeAll("compute", "/servers", "servers", (each) => each.id === server.id);
    await me.when("volumev3", `/volumes/${data}`, "available");
    await api.removeAll("volumev3", "/volumes", "volumes", (each) => each.id === volume.id);
  },
);

test.serial("a load balancer and a share whose creation was lost can be deleted", async (t) => {
  const me = await member();
  await guests();
  await me.installClient("octavia");
  const balancer = await me.openstack("loadbalancer create --wait --vip-subnet-id my-subnet");
  const share = await me.openstack("share create --wait CEPHFS 1");
  await onHost(
    "mariadb",
    `UPDATE octavia.load_balancer SET provisioning_status = 'PENDING_CREATE' WHERE id = '${balancer.id}';
    UPDATE manila.share_instances SET status = 'creating' WHERE share_id = '${share.id}'`,
  );
  const commands = [
    `openstack loadbalancer delete --wait ${balancer.id}`,
    `openstack share delete --wait ${share.id}`,
  ];
  for (const command of commands) await t.throwsAsync(me.shell(command));
  await age("octavia.load_balancer", "manila.share_instances");
  await onControllers(END);
  for (const command of commands) await t.notThrowsAsync(me.shell(command));
});

test.serial(
  "nova-compute dies while it deletes a server: its volume becomes available",
  async (t) => {
    const [me, all] = [await member(), await guests()];
    const [server, volume] = await Promise.all([all.boot("doomed"), all.volume("kept")]);
    await all.reached(server);
    await all.attach(server, volume);
    const host = await hostOf(await site.admin(), server);
    t.teardown(() => site.on(host, "systemctl start nova-compute"));
    await site.on(host, "systemctl kill --signal KILL nova-compute; systemctl stop nova-compute");
    await me.api.remove("compute", `/servers/${server.id}`);
    // It had taken the request, with the user's token.
    await site.on(host, `rabbitmqctl purge_queue compute.${host} && systemctl start nova-compute`);
    await until("no such server", async () => !(await all.find(server.name)), 180);
    const status = async (): Promise<unknown> =>
      (await me.api.get<Json>("volumev3", `/volumes/${volume}`, "volume")).status;
    t.is(await status(), "in-use");
    await onHost(
      "mariadb",
      `UPDATE nova.instances SET deleted_at = deleted_at - INTERVAL 1 DAY WHERE uuid = '${server.id}'`,
    );
    await onControllers(END);
    t.is(await status(), "available");
  },
);

test.serial("a volume that a backup still fills gets no error", async (t) => {
  const id = await (await guests()).volume("restoring");
  const after = async (sql: string): Promise<string> => {
    await onHost("mariadb cinder", sql);
    await age("cinder.volumes");
    await onControllers(END);
    return onHost("mariadb -N cinder", `SELECT status FROM volumes WHERE id = '${id}'`);
  };
  const restoring = `INSERT INTO backups (id, volume_id, restore_volume_id, status, deleted) VALUES ('${id}', '${id}', '${id}', 'restoring', 0);
    UPDATE volumes SET status = 'creating' WHERE id = '${id}'`;
  t.is(await after(restoring), "creating");
  t.is(await after(`DELETE FROM backups WHERE id = '${id}'`), "error");
});
