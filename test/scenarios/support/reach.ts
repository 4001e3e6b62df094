import { randomBytes } from "node:crypto";
import type { Lab } from "../../support/lab";
import { connected, connecting } from "./connections";
import { Guests } from "../../../components/access/guests";
import { onHost } from "../../../components/access/ssh";
import { type Json, OpenStack } from "../../../components/access/openstack";

interface Named {
  readonly id: string;
  readonly name: string;
}

interface Reach {
  /** As `address:port`, when the router has a route to every address of every host through that host's external address. */
  readonly ports: readonly string[];
  /** How the metadata service answers a request that is long enough to hide who asks. */
  readonly longRequest: string;
}

/** What a server of an ordinary project member gets to. */
export async function reach(lab: Lab): Promise<Reach> {
  const admin = await OpenStack.admin(lab.outputs);
  const { user, password } = await member(admin);
  const api = await OpenStack.login({
    authUrl: lab.outputs.authUrl,
    user: user.name,
    password,
    project: "demo",
  });
  const guests = new Guests(api, "stranger");
  try {
    await guests.prepare();
    const { hosts, vips } = lab.cloud;
    await guests.route([
      ...hosts.flatMap(({ addresses: { external, management, storage, tunnel } }) =>
        [management, tunnel, storage].map((address) => ({
          destination: `${address}/32`,
          nexthop: external,
        })),
      ),
      { destination: `${vips.internal}/32`, nexthop: hosts[0]!.addresses.external },
    ]);
    const server = await guests.boot("server");
    await guests.reached(server);
    const ports = new Set<string>();
    for (const host of hosts) {
      const listening = await onHost(lab.stack, host, "ss -Hltn | awk '{ print $4 }'", {
        limitSeconds: 20,
      });
      for (const [port] of listening.matchAll(/\d+$/gm)) ports.add(port);
    }
    const addresses = [
      ...new Set(hosts.flatMap((host) => Object.values(host.addresses))),
      vips.internal,
      vips.public,
    ];
    const found = await guests.ssh(server.floating, connecting(addresses, [...ports]), 600);
    const longRequest = await guests.ssh(
      server.floating,
      `curl --silent --output /dev/null --write-out '%{http_code}' \\
  --header "X-Pad: $(head -c 5000 /dev/zero | tr '\\0' a)" http://169.254.169.254/latest/meta-data/`,
      60,
    );
    return { ports: connected(found, addresses.length * ports.size), longRequest };
  } finally {
    await guests.clear();
    guests.close();
    await admin.remove("identity", `/users/${user.id}`);
  }
}

async function member(admin: OpenStack): Promise<{ user: Named; password: string }> {
  const [project] = await admin.get<Named[]>("identity", "/projects?name=demo", "projects");
  const [role] = await admin.get<Named[]>("identity", "/roles?name=member", "roles");
  const password = randomBytes(16).toString("hex");
  const user = await admin.post<Named>("identity", "/users", "user", {
    user: { name: `stranger-${randomBytes(4).toString("hex")}`, password } satisfies Json,
  });
  await admin.ask("PUT", "identity", `/projects/${project!.id}/users/${user.id}/roles/${role!.id}`);
  return { user, password };
}
