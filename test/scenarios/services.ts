import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { printed } from "../support/lab";
import { onControllers, site } from "./support/lab";
import { inServer, member, servers, stranger } from "./support/tenant";
import { backup, bucket, dnsName, loadBalancer, resolve, share } from "./support/services";

// A member uses each optional service.

test.serial("what Swift stores, S3 reads, and no other project", async (t) => {
  t.true(await (await bucket("bucket"))());
  const headers = { "X-Auth-Token": (await stranger()).api.header };
  t.is(
    (await fetch(`${(await member()).api.endpoint("object-store")}/bucket/note`, { headers }))
      .status,
    403,
  );
});

test.serial("a floating IP has a name at the public VIP, also from a new BIND", async (t) => {
  const resolves = await dnsName("zone");
  t.true(await resolves());
  await t.throwsAsync(resolve("example.com"), { code: "EREFUSED" });
  await onControllers("systemctl stop named && rm /var/cache/bind/* && systemctl start named");
  t.true(await resolves());
});

test.serial("status notices that designate-mdns doesn't answer", async (t) => {
  const signal = (name: string): Promise<string> =>
    site.on("ctl2", `systemctl kill --signal=${name} designate-mdns`);
  // The watchdog would replace it.
  await site.on("ctl2", "systemctl stop openstack-ha-watchdog");
  t.teardown(async () => {
    await signal("CONT");
    await site.on("ctl2", "systemctl start openstack-ha-watchdog");
  });
  await signal("STOP");
  t.is(await site.cloud("status"), 1);
  t.regex(site.console, /designate-mdns doesn't answer/);
});

test.serial("a share's key opens that share, and no other path", async (t) => {
  t.true(await (await share("data"))());
});

test.serial("a backup restores a volume that was deleted", async (t) => {
  t.true(await (await backup("monday"))());
});

test.serial("a load balancer uses two servers", async (t) => {
  t.true(await (await loadBalancer("ssh"))());
});

test.serial(
  "with a private CA, Heat makes a stack of stacks, and hears a server's signal",
  async (t) => {
    const [[a], me] = [await servers(), await member()];
    const empty = { heat_template_version: "2021-04-16" };
    const resources = {
      handle: { type: "OS::Heat::WaitConditionHandle" },
      wait: {
        type: "OS::Heat::WaitCondition",
        properties: { handle: { get_resource: "handle" }, timeout: 300 },
      },
      other: { type: "OS::Heat::Stack", properties: { template: JSON.stringify(empty) } },
    };
    const { id } = await me.api.post<Thing>("orchestration", "/stacks", "stack", {
      stack_name: "waits",
      template: { ...empty, resources },
    });
    const stack = `/stacks/waits/${id}`;
    const handle = await me.when(
      "orchestration",
      `${stack}/resources/handle`,
      "CREATE_COMPLETE",
      "resource_status",
    );
    await inServer(
      a,
      `${String((handle.attributes as Json).curl_cli)} --insecure --fail --data-binary {}`,
    );
    t.truthy(await me.when("orchestration", stack, "CREATE_COMPLETE", "stack_status"));
  },
);

test.serial("nothing has drifted", async (t) => {
  t.regex(await printed("drift"), /^no drift/m);
});
