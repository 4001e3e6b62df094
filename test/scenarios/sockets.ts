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
