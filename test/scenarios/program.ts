import * as fs from "node:fs";
import test from "ava";
import { eventually } from "../../components/access/openstack";
import { printed, run } from "../support/lab";
import { programOfGuide } from "../support/site";
import { site } from "./support/lab";

// The program of docs/package.md declares a server beside the cloud.

const SSH =
  "-i web-key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=20";

const up = (): Promise<number | null> =>
  site.show("pulumi", "up", "--yes", "--skip-preview", "--stack", site.stack);

test.serial("a server of the site's own program answers", async (t) => {
  const program = fs.readFileSync("index.ts", "utf8");
  t.teardown(async () => {
    fs.writeFileSync("index.ts", program);
    if ((await up()) !== 0) throw new Error("up didn't remove the program's server, see above");
  });
  fs.writeFileSync("index.ts", programOfGuide("Declare projects and servers"));
  if (!fs.existsSync("web-key"))
    await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", "web-key"], 60);
  t.is(await up(), 0);
  const address = (await site.pulumi("stack", "output", "address")).stdout.trim();
  t.regex(
    await eventually("the server", 400, () =>
      run("ssh", `${SSH} debian@${address} hostname`.split(" "), 120),
    ),
    /^web/,
  );
  t.is((await site.pulumi("preview", "--expect-no-changes")).status, 0);
  t.true(/^password +\w{32}$/m.test(await printed("dashboard")));
});
