import * as fs from "node:fs";
import test from "ava";
import { eventually } from "../../components/access/openstack";
import { printed, run } from "../support/lab";
import { programOfGuide } from "../support/site";
import { site } from "./support/lab";
import { replaceProgram, up } from "./support/program";

// The program of docs/package.md declares a server beside the cloud.

const SSH =
  "-i web-key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=20";

test.serial("a server of the site's own program answers", async (t) => {
  replaceProgram(t, programOfGuide("Declare projects and servers"), "the program's server");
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
