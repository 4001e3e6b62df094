import { Resolver } from "node:dns/promises";
import test from "ava";
import type { Json } from "../../components/access/openstack";
import { addressesOf } from "../sites/support/site";
import { printed } from "../support/lab";
import { guests, inServer, member, onHost, servers, site, stranger, until } from "./support/cloud";
import { OpenStack } from "../../components/access/openstack";

const ADDED = ["cinder-backup", "designate", "manila", "object-storage", "octavia"];

test.serial("up adds five services, and the daemons of the others run on", async (t) => {
  const processes = (): Promise<string> =>
    onHost(
      "pidof mariadbd ceph-mon ceph-osd ovn-controller; systemctl show -P MainPID keystone glance-api nova-compute nova-conductor cinder-volume",
    );
  const before = await processes();
  t.is(await site.up({ services: ["barbican", "heat", ...ADDED] }), 0);
  t.is(await processes(), before);
  // A token has the catalogue of its time.
  const { api, name, password } = await member();
  Object.assign(
    api,
    await OpenStack.login({
      authUrl: site.lab.outputs.authUrl,
      password,
      project: name,
      user: name,
    }),
  );
});

test.serial("services: what Swift stores, S3 reads, and no other project", async (t) => {
  const me = await member();
  const read = await me.shell(`echo kept >note
    { openstack container create bucket && openstack object create bucket note; } >/dev/null
    openstack ec2 credentials create -f json | python3 -c 'import boto3, json, sys
key = json.load(sys.stdin)
s3 = boto3.client("s3", endpoint_url="${me.api.endpoint("s3")}", aws_access_key_id=key["access"], aws_secret_access_key=key["secret"])
print(s3.get_object(Bucket="bucket", Key="note")["Body"].read().decode())'`);
  t.is(read, "kept");
  const headers = { "X-Auth-Token": (await stranger()).api.header };
  t.is((await fetch(`${me.api.endpoint("object-store")}/bucket/note`, { headers })).status, 403);
});

test.serial("services: a backup restores a volume that was deleted", async (t) => {
  const [[a], me, all] = [await servers(), await member(), await guests()];
  const volume = await all.volume("first");
  await inServer(a, `echo kept | sudo dd of=${await all.attach(a, volume)} conv=fsync`);
  await all.detach(a, volume);
  const backup = await me.openstack(`volume backup create ${volume}`);
  await me.when("volumev3", `/backups/${backup.id}`, "available");
  await me.api.removeAll("volumev3", "/volumes", "volumes", ({ id }) => id === volume);
  const restored = await me.openstack(
    `--os-volume-api-version 3.47 volume create --backup ${backup.id} --size 1 restored`,
  );
  await all.volumeIs(restored.id, "available");
  t.is(await inServer(a, `sudo head -c 4 ${await all.attach(a, restored.id)}`), "kept");
});

test.serial("services: a floating IP has a name at the public VIP", async (t) => {
  const me = await member();
  const domain = `${me.name}.example.org.`;
  const zone = await me.openstack(`zone create --email admin@example.org ${domain}`);
  await me.when("dns", `/v2/zones/${zone.id}`, "ACTIVE");
  const address = await me.openstack(
    `floating ip create --dns-domain ${domain} --dns-name www external`,
  );
  const resolver = new Resolver();
  resolver.setServers([site.lab.cloud.vips.public]);
  const resolves = async (): Promise<boolean> =>
    (await resolver.resolve4(`www.${domain}`))[0] === address.floating_ip_address;
  await until("its address", resolves);
  await t.throwsAsync(resolver.resolve4("example.com"), { code: "EREFUSED" });
  await onHost("systemctl stop named && rm /var/cache/bind/* && systemctl start named");
  await until("its address from a new BIND", resolves);
});

test.serial("services: a load balancer uses two servers", async (t) => {
  const [both, me] = [await servers(), await member()];
  const balancer = await me.openstack(
    "loadbalancer create --wait --name ssh --vip-subnet-id my-subnet",
  );
  await me.openstack(
    "loadbalancer listener create --wait --name ssh --protocol TCP --protocol-port 22 ssh",
  );
  await me.openstack(
    "loadbalancer pool create --wait --name ssh --protocol TCP --lb-algorithm SOURCE_IP_PORT --listener ssh",
  );
  for (const { id } of both)
    await me.openstack(
      `loadbalancer member create --wait --address ${(await addressesOf(me.api, id))[0]!} --subnet-id my-subnet --protocol-port 22 ssh`,
    );
  const { floating_ip_address: floating } = await me.openstack(
    `floating ip create --port ${String(balancer.vip_port_id)} external`,
  );
  const names = new Set<string>();
  await until(
    "both servers",
    async () =>
      names.add(await inServer({ ...both[0], floating: String(floating) }, "hostname")).size === 2,
  );
  t.deepEqual([...names].map((name) => name.split(".")[0]).sort(), ["my-a", "my-b"]);
});

test.serial("services: a share's key opens that share, and no other path", async (t) => {
  const me = await member();
  const { id } = await me.openstack("share create --wait CEPHFS 1");
  const access = await me.openstack(`share access create --wait ${id} cephx ${me.name}`);
  const [location] = (await me.openstack(`share export location list ${id}`)) as unknown as Json[];
  const [, monitors, folder] = /^(.*):(\/.*)$/.exec(String(location!.Path))!;
  const mounted = (path: string, work: string): Promise<string> =>
    onHost(
      "python3",
      `import cephfs
fs = cephfs.LibCephFS(conf={"mon_host": "${monitors!}", "key": "${String(access.access_key)}"}, auth_id="${me.name}")
fs.mount(b"${path}")
${work}
fs.shutdown()`,
    );
  await mounted(
    folder!,
    'file = fs.open("note", "w", 0o644); fs.write(file, b"kept", 0); fs.close(file)',
  );
  t.is(await mounted(folder!, 'print(fs.read(fs.open("note", "r"), 0, 4).decode())'), "kept");
  await t.throwsAsync(mounted("/volumes", ""), { message: /not permitted|denied/ });
});

test.serial("services: nothing has drifted", async (t) => {
  t.regex(await printed("drift"), /^no drift/m);
});
