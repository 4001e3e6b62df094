import test from "ava";
import { socketsOf } from "../security/support/sockets";
import { site } from "./support/lab";

// No listening socket of a host lets a stranger in.

test.serial(
  "each socket is on loopback, in the list of clear ones, or refuses a stranger",
  async (t) => {
    t.is(site.lab.cloud.security.tls, "required");
    await Promise.all(
      site.lab.cloud.hosts.map(async (host) => {
        t.deepEqual((await socketsOf(site.lab, host)).wrong, [], host.name);
      }),
    );
  },
);

test.serial("OVN's southbound database trusts other hosts only as clients", async (t) => {
  const check = (purpose: string, identity: string): Promise<string> =>
    site.on(
      "ctl1",
      `openssl verify -no-CApath -no-CAstore -CAfile /etc/ovn/trust-southbound.pem -purpose ${purpose} /etc/ssl/openstack-ha/${identity}-root.pem 2>&1`,
    );
  t.regex(await site.on("ctl1", "pgrep -af ovsdb-sb.json"), /--ca-cert=\S+trust-southbound.pem/);
  t.regex(await check("sslserver", "controller"), /OK/);
  t.regex(await check("sslclient", "host"), /OK/);
  await t.throwsAsync(check("sslserver", "host"));
});
