import assert from "node:assert/strict";
import { Resolver } from "node:dns/promises";
import { eventually, type Json } from "../../../components/access/openstack";
import { addressesOf } from "../../sites/support/site";
import { send } from "./calls";
import { site, until } from "./lab";
import { guests, inServer, member, servers } from "./tenant";

/** A member makes something in each optional service, by the commands of docs/services.md. Each returns a check that it works. */

export type Works = () => Promise<boolean>;

/** What Swift stores, S3 reads. */
export async function bucket(name: string): Promise<Works> {
  const me = await member();
  await me.shell(
    `echo kept >note; openstack container create ${name}; openstack object create ${name} note`,
  );
  const { access, secret } = await me.openstack("ec2 credentials create");
  return async () =>
    (await me.shell(`python3 <<END
import boto3
s3 = boto3.client("s3", endpoint_url="${me.api.endpoint("s3")}", aws_access_key_id="${String(access)}", aws_secret_access_key="${String(secret)}")
print(s3.get_object(Bucket="${name}", Key="note")["Body"].read().decode())
END`)) === "kept";
}

/** Of a volume that is then deleted. */
export async function backup(name: string): Promise<Works> {
  const [[a], me, all] = [await servers(), await member(), await guests()];
  const volume = await all.volume(name);
  await inServer(a, `echo kept | sudo dd of=${await all.attach(a, volume)} conv=fsync`);
  await all.detach(a, volume);
  const made = await me.openstack(`volume backup create --name ${name} ${volume}`);
  await me.when("volumev3", `/backups/${made.id}`, "available");
  await me.api.removeAll("volumev3", "/volumes", "volumes", ({ id }) => id === volume);
  return async () => {
    const { id } = await me.openstack(
      `--os-volume-api-version 3.47 volume create --backup ${name} --size 1 restored`,
    );
    await all.volumeIs(id, "available");
    return (await inServer(a, `sudo head -c 4 ${await all.attach(a, id)}`)) === "kept";
  };
}

export function resolve(name: string): Promise<string[]> {
  const resolver = new Resolver({ timeout: 1000, tries: 1 });
  resolver.setServers([site.lab.cloud.vips.public]);
  return resolver.resolve4(name);
}

/** Of a floating IP. */
export async function dnsName(name: string): Promise<Works> {
  const me = await member();
  const domain = `${name}.${me.name}.example.org.`;
  const zone = await me.openstack(`zone create --email admin@example.org ${domain}`);
  await me.when("dns", `/v2/zones/${zone.id}`, "ACTIVE");
  const address = await me.openstack(
    `floating ip create --dns-domain ${domain} --dns-name www external`,
  );
  return () =>
    until(
      "its address",
      async () => (await resolve(`www.${domain}`))[0] === address.floating_ip_address,
    );
}

/** Over the SSH of two servers. */
export async function loadBalancer(name: string): Promise<Works> {
  const [both, me] = [await servers(), await member()];
  await me.installClient("octavia");
  const create = (what: string, options: string): Promise<Json> =>
    me.openstack(`loadbalancer ${what} create --wait --name ${name} ${options}`);
  const { vip_port_id: port } = await create("", "--vip-subnet-id my-subnet");
  await create("listener", `--protocol TCP --protocol-port 22 ${name}`);
  await create("pool", `--protocol TCP --lb-algorithm SOURCE_IP_PORT --listener ${name}`);
  for (const { id } of both)
    await create(
      "member",
      `--address ${(await addressesOf(me.api, id))[0]!} --subnet-id my-subnet --protocol-port 22 ${name}`,
    );
  const address = await me.openstack(`floating ip create --port ${String(port)} external`);
  const balanced = { ...both[0], floating: String(address.floating_ip_address) };
  return () => {
    const names = new Set<string>();
    return until(
      "both servers",
      async () => names.add(await inServer(balanced, "hostname")).size === 2,
    );
  };
}

/** Only an administrator gets one. */
export async function shareKey(share: string, client: string): Promise<string> {
  const admin = await site.admin();
  const action = async (body: Json): Promise<Json> =>
    JSON.parse(
      (await send(admin, ["POST", "sharev2", `/shares/${share}/action`, body])).text,
    ) as Json;
  await action({ allow_access: { access_type: "cephx", access_to: client } });
  return eventually("the share's key", 120, async () => {
    const rules = (await action({ access_list: null })).access_list as Json[];
    return (rules.find((each) => each.access_to === client)?.access_key as string) || undefined;
  });
}

export async function emptyShare(
  name: string,
): Promise<Record<"client" | "key" | "location", string>> {
  const me = await member();
  const client = `${me.name}-${name}`;
  const { id } = await me.openstack(`share create --wait --name ${name} CEPHFS 1`);
  const [location] = (await me.openstack(`share export location list ${id}`)) as unknown as Json[];
  return { client, key: await shareKey(id, client), location: String(location!.Path) };
}

/** With a file. Its key opens no other path. */
export async function share(name: string): Promise<Works> {
  const [me, { client, key, location }] = [await member(), await emptyShare(name)];
  const [, monitors, folder] = /^(.*):(\/.*)$/.exec(location)!;
  const mounted = (path: string, work: string): Promise<string> =>
    me.shell(`python3 <<END
import cephfs
fs = cephfs.LibCephFS(conf={"mon_host": "${monitors!}", "key": "${key}"}, auth_id="${client}")
fs.mount(b"${path}")
${work}
fs.shutdown()
END`);
  await mounted(
    folder!,
    'file = fs.open("note", "w", 0o644); fs.write(file, b"kept", 0); fs.close(file)',
  );
  await assert.rejects(mounted("/volumes", ""), /not permitted|denied/);
  return async () =>
    (await mounted(folder!, 'print(fs.read(fs.open("note", "r"), 0, 4).decode())')) === "kept";
}
