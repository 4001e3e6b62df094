import test from "ava";
import { run } from "../support/lab";
import { site } from "./support/lab";
import { leaks } from "./support/leaks";

// No secret is in the state, in a preview, or in a host's logs and command lines.

test.serial("no secret is in the state, in a preview or in a log of a host", async (t) => {
  const pulumi = (...args: string[]): Promise<string> =>
    run("pulumi", [...args, "--stack", site.stack], 1200);
  const logs = await Promise.all(
    site.lab.cloud.hosts.map(({ name }) =>
      site.on(name, "cat /var/log/openstack-ha/*.log; journalctl --no-pager -o cat; ps -eo args"),
    ),
  );
  const places = {
    "a log": logs.join("\n"),
    "the state": await pulumi("stack", "export"),
    "a preview": await pulumi("preview", "--diff"),
  };
  t.deepEqual(leaks(places), []);
  t.notDeepEqual(leaks({ "the outputs": site.lab.outputs.adminPassword }), [], "it finds a secret");
});
