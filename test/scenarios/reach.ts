import test from "ava";
import { servicesIn } from "../../components/core/catalogue";
import type { Frontend } from "../../components/core/service";
import { site } from "./support/lab";
import { reach } from "./support/reach";

// A member's server reaches the public VIP, and no other address of the cloud.

test.serial("a project member's server reaches the public address and no other", async (t) => {
  const offered = servicesIn(site.lab.cloud)
    .flatMap((service): readonly Frontend[] => service.frontends ?? [])
    .filter(({ vips }) => vips.includes("public"))
    .flatMap(({ port, tlsPort }) => (site.lab.cloud.tls && tlsPort ? [port, tlsPort] : [port]))
    .map((port) => `${site.lab.cloud.vips.public}:${port}`);
  t.deepEqual(await reach(site.lab), { ports: offered.sort(), longRequest: "403" });
});
