import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import test from "ava";
import { stackSecrets } from "../../cli/project/state";
import { plainSecrets } from "../../components/secrets";
import { collect } from "../../components/util/process";
import { printed } from "../support/lab";
import { CONTROLLERS, site } from "./support/lab";
import { addReceivers, received } from "./support/receivers";

// drill restores a backup, sends an alert, migrates a server and fences each controller. support hides all secrets.

test.serial("a drill needs more than --yes while the cloud has servers", async (t) => {
  const { status, stderr } = await collect("./cloud", ["drill", "--yes"]);
  t.is(status, 2);
  t.regex(stderr, /the cloud has \d+ servers? \(VMs\).*--with-tenants/);
});

test.serial("the drill names what the cloud lacks", async (t) => {
  t.is(await site.cloud("drill", "alert", "--yes", "--output", "lacking.md"), 1);
  t.regex(fs.readFileSync("lacking.md", "utf8"), /^\| Send an alert \| not set up \|/m);
});

test.serial("the drill passes all its parts", async (t) => {
  await addReceivers();
  const onOutput = (data: Buffer): void => void process.stderr.write(data);
  const { status } = await collect(
    "./cloud",
    ["drill", "--yes", "--with-tenants", "--output", "drill.md"],
    { onOutput },
  );
  const page = fs.readFileSync("drill.md", "utf8");
  t.log(page);
  t.deepEqual(
    [...page.matchAll(/^\| ([A-Z].*?) \| (.*?) \|/gm)].map((row) => row.slice(1)),
    [
      ["Restore a backup", "passed"],
      ["Send an alert", "passed"],
      ["Migrate a server", "passed"],
      ...CONTROLLERS.map((name) => [`Fence ${name}`, "passed"]),
    ],
  );
  t.deepEqual(
    received.filter(({ labels }) => labels.alertname?.startsWith("Drill")).map(({ to }) => to),
    ["/people"],
  );
  t.is(status, 0);
});

test.serial("the archive of support has logs of each host, and no secret", async (t) => {
  const secrets = plainSecrets(site.lab.cloud, stackSecrets(site.stack).seed!);
  await site.on(
    CONTROLLERS[0]!,
    "logger",
    `a daemon logs ${secrets.get("keystone-admin")!} by mistake`,
  );
  await printed("support --output support.tar.gz");
  const tar = (verb: string): string =>
    execFileSync("tar", [verb, "support.tar.gz"], { encoding: "utf8", maxBuffer: 1 << 30 });
  const [names, text] = [tar("-tf"), tar("-xOf")];
  for (const file of [
    "status.txt",
    "configuration.yaml",
    ...CONTROLLERS.flatMap((host) => [`${host}/journal.txt`, `${host}/log_nova_nova-compute.log`]),
  ])
    t.true(names.includes(`/${file}\n`), file);
  t.true(text.includes("a daemon logs [hidden] by mistake"));
  t.deepEqual(
    [...secrets].filter(([, value]) => text.includes(value.trim())).map(([name]) => name),
    [],
  );
  t.notRegex(text, /gAAAAA[\w-]{40}/);
});
