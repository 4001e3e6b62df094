import * as https from "node:https";
import type { Guest } from "../../../components/access/guests";
import { eventually, type Json, type Thing } from "../../../components/access/openstack";
import { addressesOf } from "../../sites/support/site";
import { type Sample, sleep } from "../../support/lab";
import { site, sql, until } from "./lab";
import { inServer, member, servers, shared } from "./tenant";

/** A member's load balancer that ends TLS, made by the commands of docs/load-balancers.md. */

/** Emulated amphorae on two busy cores. */
export const BUILD_SECONDS = 2400;
const BALANCERS = "/v2/lbaas/loadbalancers";

export async function stateOf(id: string): Promise<string> {
  const { api } = await member();
  const found = await api.get<Json>("load-balancer", `${BALANCERS}/${id}`, "loadbalancer");
  return String(found.provisioning_status);
}

/** Its state when it is no longer pending. */
export async function settled(id: string): Promise<string> {
  // A new token outlasts the wait.
  await (await member()).logInAgain();
  const atRest = async (): Promise<string | undefined> => {
    const state = await stateOf(id);
    return state.startsWith("PENDING") ? undefined : state;
  };
  return eventually(`the load balancer ${id} at rest`, BUILD_SECONDS, atRest, 5000);
}

/** Each page has the server's name. */
export const serve = (server: Guest): Promise<string> =>
  inServer(
    server,
    `mkdir -p /tmp/www/api && hostname | tee /tmp/www/index.html >/tmp/www/api/index.html &&
    sudo sh -c 'busybox httpd -f -h /tmp/www </dev/null >/dev/null 2>&1 & echo $! >/tmp/www/pid'`,
  );

export const stopServing = (server: Guest): Promise<string> =>
  inServer(server, "sudo sh -c 'kill $(cat /tmp/www/pid)'");

export interface Balancer {
  readonly id: string;
  readonly address: string;
  readonly certificate: string;
}

export const balancer = shared(async (): Promise<Balancer> => {
  const [both, me] = [await servers(), await member()];
  await me.logInAgain();
  for (const each of both) await serve(each);
  const [certificate, secret] = (
    await me.shell(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=www.example.org -addext subjectAltName=DNS:www.example.org -keyout web.key -out web.crt 2>/dev/null
openssl pkcs12 -export -inkey web.key -in web.crt -passout pass: | base64 -w 0 >web.base64
cat web.crt
openstack secret store --name web --file web.base64 --payload-content-type application/octet-stream --payload-content-encoding base64 -f value -c 'Secret href'
openstack security group rule create --protocol tcp --dst-port 80 --remote-ip 192.168.99.0/24 my-group >/dev/null`)
  ).split(/(?<=END CERTIFICATE-----\n)/);
  const { id, vip_port_id: port } = await me.openstack(
    "loadbalancer create --name web --provider amphora --vip-subnet-id my-subnet",
  );
  const create = async (command: string): Promise<void> => {
    const state = await settled(id);
    if (state !== "ACTIVE") throw new Error(`expected ACTIVE before ${command}, got ${state}`);
    await me.openstack(`loadbalancer ${command}`);
  };
  const [a, b] = await Promise.all(
    both.map(async (each) => (await addressesOf(me.api, each.id))[0]!),
  );
  for (const command of [
    `listener create --name web --protocol TERMINATED_HTTPS --protocol-port 443 --default-tls-container-ref ${secret!} web`,
    "pool create --name pages --protocol HTTP --lb-algorithm ROUND_ROBIN --listener web",
    `member create --name a --address ${a!} --protocol-port 80 pages`,
    `member create --name b --address ${b!} --protocol-port 80 pages`,
    "healthmonitor create --type HTTP --delay 5 --timeout 5 --max-retries 2 --max-retries-down 2 pages",
    "pool create --name api --protocol HTTP --lb-algorithm ROUND_ROBIN --loadbalancer web",
    `member create --name b --address ${b!} --protocol-port 80 api`,
    "healthmonitor create --type PING --delay 30 --timeout 20 --max-retries 1 api",
    "l7policy create --name api --action REDIRECT_TO_POOL --redirect-pool api web",
    "l7rule create --type PATH --compare-type STARTS_WITH --value /api api",
  ])
    await create(command);
  await settled(id);
  const floating = await me.openstack(`floating ip create --port ${String(port)} external`);
  const made = { id, address: String(floating.floating_ip_address), certificate: certificate! };
  await until("an answer by HTTPS", async () => (await ask(made, "/", 10)).ok, 300);
  return made;
});

/** Without an agent, on a new connection. It has to show the member's certificate. `detail` is the page. */
export function ask(
  { address, certificate }: Balancer,
  path: string,
  seconds = 5,
  agent: https.Agent | false = false,
): Promise<Sample> {
  const start = Date.now();
  return new Promise((resolve) => {
    const done = (ok: boolean, detail: string): void => {
      resolve({ start, end: Date.now(), ok, detail: detail.trim() });
    };
    const signal = AbortSignal.timeout(1000 * seconds);
    const peer = { agent, ca: certificate, servername: "www.example.org" };
    https
      .get({ ...peer, host: address, path, signal }, (answer) => {
        answer.toArray().then(
          (parts) => {
            done(answer.statusCode === 200, parts.join(""));
          },
          (error: unknown) => {
            done(false, String(error));
          },
        );
      })
      .on("error", ({ message }) => {
        done(false, message);
      });
  });
}

/** The different answers to ten requests. */
export async function answers(at: Balancer, path: string): Promise<string[]> {
  const seen = new Set<string>();
  for (let i = 0; i < 10; i++) seen.add((await ask(at, path, 20)).detail);
  return [...seen].sort();
}

/** Up to four requests a second while it works. They share a connection, because an emulated amphora manages only two handshakes a second. */
export async function underRequests(at: Balancer, work: () => Promise<void>): Promise<Sample[]> {
  const [agent, ended] = [new https.Agent({ keepAlive: true }), new AbortController()];
  const send = async (): Promise<Sample[]> => {
    const samples: Sample[] = [];
    while (!ended.signal.aborted)
      samples.push((await Promise.all([ask(at, "/", 2, agent), sleep(250)]))[0]);
    agent.destroy();
    return samples;
  };
  const sent = send();
  try {
    await work();
  } finally {
    ended.abort();
  }
  return sent;
}

export interface Amphora extends Thing {
  readonly host: string;
  readonly compute_id: string;
  readonly vrrp_port_id: string;
  readonly image_id: string;
}

/** The oldest first. */
export async function amphoraeOf(id: string): Promise<Amphora[]> {
  const rows =
    await sql(`SELECT JSON_OBJECT('id', a.id, 'host', i.host, 'compute_id', a.compute_id, 'vrrp_port_id', vrrp_port_id, 'image_id', image_id)
    FROM octavia.amphora a LEFT JOIN nova.instances i ON CONVERT(i.uuid USING ascii) = CONVERT(a.compute_id USING ascii)
    WHERE load_balancer_id = '${id}' AND status != 'DELETED' ORDER BY a.created_at, a.id`);
  return rows.split("\n").flatMap((row) => (row ? (JSON.parse(row) as Amphora) : []));
}

/** A column of the VIP's port in OVN. */
async function inOvn(id: string, column: string): Promise<string> {
  const port = await sql(`SELECT port_id FROM octavia.vip WHERE load_balancer_id = '${id}'`);
  return site.on(
    site.lab.cloud.hosts[0]!.name,
    `ovn-sbctl --no-leader-only --bare --columns ${column} find Port_Binding logical_port=${port}`,
  );
}

/** OVN knows which port has announced the address last. */
export async function activeOf(id: string): Promise<Amphora> {
  const parent = await inOvn(id, "virtual_parent");
  return (await amphoraeOf(id)).find(({ vrrp_port_id }) => vrrp_port_id === parent)!;
}

/** Those that OVN allows to take the address. */
export async function eligibleOf(id: string): Promise<Amphora[]> {
  const options = await inOvn(id, "options");
  return (await amphoraeOf(id)).filter(({ vrrp_port_id }) => options.includes(vrrp_port_id));
}

/** With all its parts. */
export async function remove(id: string): Promise<void> {
  await settled(id);
  const { api } = await member();
  await api.remove("load-balancer", `${BALANCERS}/${id}?cascade=true`);
  await until("no amphorae", async () => (await amphoraeOf(id)).length === 0, 600);
}
