import test from "ava";
import { stackSecrets } from "../../cli/project/state";
import { OpenStack, tokenRequest } from "../../components/access/openstack";
import { grouped } from "../../components/util/text";
import { plainSecret } from "../../components/secrets";
import { named } from "../sites/support/site";
import { keptServer, tenant } from "../support/kept";
import { Member } from "../support/member";
import { site } from "../upgrade/takeover";
import { socketsOf } from "./support/sockets";

test.serial(
  "protection: each socket is on loopback, in the list of clear ones, or refuses a stranger",
  async (t) => {
    const found = await Promise.all(site.lab.cloud.hosts.map((host) => socketsOf(site.lab, host)));
    const kinds = found.flatMap(({ all }) => all.map((each) => each.split(":")[0]!));
    t.log(
      grouped(kinds, String)
        .map((same) => `${same.length} ${same[0]!}`)
        .join(", "),
    );
    t.deepEqual(
      found.flatMap(({ wrong }) => wrong),
      [],
    );
  },
);

test.serial("protection: a compute host reaches only the ports that it needs", async (t) => {
  const ports = (await site.on("ctl1", "ss -Hltn | awk '{ print $4 }'")).match(/\d+$/gm)!;
  const open = await site.on(
    "cmp1",
    `for port in ${[...new Set(ports)].join(" ")}; do timeout 5 bash -c ">/dev/tcp/ctl1/$port && echo $port" 2>/dev/null & done | sort -n`,
  );
  t.deepEqual(open.split("\n"), ["22", "5671", "16650"]);
});

test.serial("protection: the account of a compute host administers nothing", async (t) => {
  const { cloud, outputs, stack } = site.lab;
  const password = plainSecret(cloud, stackSecrets(stack), "nova-compute");
  const api = await OpenStack.login({
    authUrl: outputs.authUrl,
    password,
    project: "service",
    user: "nova-compute",
  });
  const { id } = await keptServer(site, await tenant(site));
  const lists = [
    ["identity", "/users"],
    ["compute", "/servers?all_tenants=1"],
    ["compute", `/servers/${id}`],
    ["volumev3", "/os-services"],
  ] as const;
  for (const [type, path] of lists)
    await t.throwsAsync(api.ask("GET", type, path), { message: /HTTP 40[34]/ });
});

test.serial("protection: a chassis can't change another", async (t) => {
  const login =
    "cd /etc/ssl/openstack-ha; ovn-sbctl --no-leader-only --db ssl:10.94.0.11:16650 -p host-root.pem -c host-root.pem -C trust-controllers.pem";
  await t.throwsAsync(site.on("cmp1", `${login} set Chassis cmp2 external_ids:a=b`), {
    message: /RBAC/,
  });
});

test.serial("protection: the APIs run in a sandbox", async (t) => {
  for (const unit of [
    "apache2",
    "cinder-api",
    "glance-api",
    "keystone",
    "neutron-api",
    "nova-api",
    "placement-api",
  ]) {
    const found = await site.on(
      "ctl1",
      `pid=$(systemctl show -P MainPID ${unit}); grep NoNewPrivs /proc/$pid/status; ! nsenter -m -t $pid touch /etc/x 2>&1`,
    );
    t.regex(found, /^NoNewPrivs:\s1\n.*Read-only/, unit);
  }
});

test.serial(
  "protection: a member gets no port on the external network, and a port only so many connections",
  async (t) => {
    const { api } = await Member.create(site);
    const port = { network_id: await named(api, "networks", "external") };
    await t.throwsAsync(api.ask("POST", "network", "/v2.0/ports", { port }), {
      message: /HTTP 403/,
    });
    t.regex(await site.on("cmp1", "ovs-appctl dpctl/ct-get-limits"), /default limit=100000/);
  },
);

test.serial(
  "protection: wrong passwords lock a user out, but not the administrator, and then stop their sender",
  async (t) => {
    const { name, password } = await Member.create(site);
    const { adminPassword, authUrl } = site.lab.outputs;
    const logIn = async (user: string, password: string, times = 1) => {
      const request = {
        body: tokenRequest({ password, project: user, user }),
        headers: { "content-type": "application/json" },
        method: "POST",
      };
      let status = 0;
      while (times-- > 0) ({ status } = await fetch(`${authUrl}/auth/tokens`, request));
      return status;
    };
    for (const user of [name, "admin"]) t.is(await logIn(user, "wrong", 10), 401);
    t.is(await logIn(name, password), 401);
    t.is(await logIn("admin", adminPassword), 201);
    t.is(await logIn("nobody", "wrong", 25), 429);
    const audit = await Promise.all(
      ["ctl1", "ctl2", "ctl3"].map((host) =>
        site.on(host, `grep -h identity.authenticate /var/log/keystone/*.log | tail -n 100`),
      ),
    );
    t.regex(audit.join(), /"outcome": "failure"/);
    t.is(await logIn("admin", adminPassword), 201);
  },
);
