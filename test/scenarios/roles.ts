import test from "ava";
import { servicesIn } from "../../components/core/catalogue";
import { vipUrl } from "../../components/core/url";
import { site } from "./support/lab";
import { testRoles } from "./support/roles";
import { member } from "./support/tenant";
import { DEFAULT_APIS, PAGES } from "./support/things";

// A reader, a member of another project and a stranger change nothing in the APIs that every cloud has.

testRoles(DEFAULT_APIS);

const { cloud } = site.lab;

for (const { name, frontends = [] } of servicesIn(cloud).filter(({ name }) => PAGES.includes(name)))
  test.serial(`${name}: a tenant and a stranger see nothing`, async (t) => {
    const { api, name: user, password } = await member();
    const logins = [
      {},
      { "X-Auth-Token": api.header },
      { Authorization: `Basic ${btoa(`${user}:${password}`)}` },
    ];
    for (const { port } of frontends)
      for (const headers of logins)
        for (const method of ["GET", "POST"]) {
          const url = vipUrl(cloud, "public", port, "/api/v1/query?query=up");
          t.is((await fetch(url, { headers, method })).status, 401);
        }
  });
