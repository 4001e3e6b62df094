import * as fs from "node:fs";
import * as https from "node:https";
import { type Guest, Guests, keyFolder } from "../../../components/access/guests";
import { eventually, type Json, type Thing } from "../../../components/access/openstack";
import { ROOT } from "../../../components/util/paths";
import { addressesOf } from "../../sites/support/site";
import { type Sample, sleep } from "../../support/lab";
import { Member } from "../../support/member";
import { notesOf } from "../runner/notes";
import { site, sql, until } from "./lab";
import { shared } from "./tenant";

/** A member's load balancer that ends TLS. It stays for the next scenario. */

/** Emulated amphorae on two busy cores. */
export const BUILD_SECONDS = 2400;
const BALANCERS = "/v2/lbaas/loadbalancers";
const NOTE = notesOf(ROOT).balancer;

export async function stateOf(id: string): Promise<string> {
  const api = await site.admin();
  const found = await api.get<Json>("load-balancer", `${BALANCERS}/${id}`, "loadbalancer");
  return String(found.provisioning_status);
}

/** Its state when it is no longer pending. */
export function settled(id: string): Promise<string> {
  const atRest = async (): Promise<string | undefined> => {
    const state = await stateOf(id);
    return state.startsWith("PENDING") ? undefined : state;
  };
  return eventually(`the load balancer ${id} at rest`, BUILD_SECONDS, atRest, 5000);
}

const inServer = async ({ floating }: Guest, command: string): Promise<string> =>
  new Guests(await site.admin(), "my", keyFolder(site.stack)).ssh(floating, command, 120);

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

interface Kept extends Balancer {
  readonly login: readonly [name: string, password: string];
  readonly servers: readonly [Guest, Guest];
}

/** In one request, because each change takes emulated amphorae minutes. The scenario amphora-program makes one change after the other. */
function request(subnet: string, secret: string, addresses: Record<"a" | "b", string>): Json {
  const pool = (name: string, members: readonly ("a" | "b")[], healthmonitor: Json): Json => ({
    ...{ name, healthmonitor, protocol: "HTTP", lb_algorithm: "ROUND_ROBIN" },
    members: members.map((each) => ({ name: each, address: addresses[each], protocol_port: 80 })),
  });
  const byPath = {
    ...{ action: "REDIRECT_TO_POOL", redirect_pool: { name: "api" } },
    rules: [{ type: "PATH", compare_type: "STARTS_WITH", value: "/api" }],
  };
  const listener = {
    ...{ protocol: "TERMINATED_HTTPS", protocol_port: 443, default_tls_container_ref: secret },
    ...{ default_pool: { name: "pages" }, l7policies: [byPath] },
  };
  const http = { type: "HTTP", delay: 5, timeout: 5, max_retries: 2, max_retries_down: 2 };
  // Each starts a shell, which takes seconds there.
  const ping = { type: "PING", delay: 120, timeout: 60, max_retries: 1 };
  return {
    ...{ name: "web", provider: "amphora", vip_subnet_id: subnet, listeners: [listener] },
    pools: [pool("pages", ["a", "b"], http), pool("api", ["b"], ping)],
  };
}

async function create(): Promise<Kept> {
  const me = await Member.create(site);
  const guests = new Guests(me.api, "my", keyFolder(site.stack));
  await guests.prepare();
  const servers = await Promise.all([guests.boot("a"), guests.boot("b")]);
  for (const each of servers) {
    await guests.reached(each);
    await serve(each);
  }
  // On a busy machine, the first signature with RSA takes an emulated amphora seconds, and HAProxy's watchdog kills it.
  const [certificate, secret] = (
    await me.shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=www.example.org -addext subjectAltName=DNS:www.example.org -keyout web.key -out web.crt 2>/dev/null
openssl pkcs12 -export -inkey web.key -in web.crt -passout pass: | base64 -w 0 >web.base64
cat web.crt
openstack secret store --name web --file web.base64 --payload-content-type application/octet-stream --payload-content-encoding base64 -f value -c 'Secret href'
openstack security group rule create --protocol tcp --dst-port 80 --remote-ip 192.168.99.0/24 my-group >/dev/null`)
  ).split(/(?<=END CERTIFICATE-----\n)/);
  const [[a], [b]] = [
    await addressesOf(me.api, servers[0].id),
    await addressesOf(me.api, servers[1].id),
  ];
  const [subnet] = await me.api.get<Thing[]>("network", "/v2.0/subnets?name=my-subnet", "subnets");
  const { id, vip_port_id: port } = await me.api.post<Json & Thing>(
    "load-balancer",
    BALANCERS,
    "loadbalancer",
    { loadbalancer: request(subnet!.id, secret!, { a: a!, b: b! }) },
  );
  const state = await settled(id);
  if (state !== "ACTIVE") throw new Error(`expected an ACTIVE load balancer, got ${state}`);
  const floating = await me.openstack(`floating ip create --port ${String(port)} external`);
  const address = String(floating.floating_ip_address);
  return { id, address, certificate: certificate!, login: [me.name, me.password], servers };
}

export const balancer = shared(async (): Promise<Kept> => {
  if (!fs.existsSync(NOTE)) fs.writeFileSync(NOTE, JSON.stringify(await create()));
  const web = JSON.parse(fs.readFileSync(NOTE, "utf8")) as Kept;
  await until(
    "both members by HTTPS",
    async () => (await answers(web, "/")).join() === "my-a,my-b",
    300,
  );
  return web;
});

export const owner = async (): Promise<Member> => Member.logIn(site, ...(await balancer()).login);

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
    while (!ended.signal.aborted) {
      // A new connection gets longer, or each would be given up during its handshake.
      const seconds = samples.at(-1)?.ok ? 2 : 20;
      samples.push((await Promise.all([ask(at, "/", seconds, agent), sleep(250)]))[0]);
    }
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
export async function remove(by: Member, id: string): Promise<void> {
  fs.rmSync(NOTE, { force: true });
  await settled(id);
  await by.logInAgain();
  await by.api.remove("load-balancer", `${BALANCERS}/${id}?cascade=true`);
  await until("no amphorae", async () => (await amphoraeOf(id)).length === 0, 600);
}
