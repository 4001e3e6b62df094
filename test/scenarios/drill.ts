import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import test from "ava";
import { stackSecrets } from "../../cli/project/state";
import { plainSecrets } from "../../components/secrets";
import { collect } from "../../components/util/process";
import { keptServer, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { CONTROLLERS, site, untilRecovered } from "./support/lab";
import { listen, received } from "./support/production";

// drill fences each controller and migrates a server, and with backups and receivers tries those. support hides all secrets.

test.serial("a drill needs more than --yes while the cloud has servers", async (t) => {
  await keptServer(site, await tenant(site));
  const { status, stderr } = await collect("./cloud", ["drill", "--yes"]);
  t.is(status, 2);
  t.regex(stderr, /the cloud has \d+ servers? \(VMs\).*--with-tenants/);
});

test.serial("the drill passes what the cloud has, and names what it lacks", async (t) => {
  const { backup, monitoring } = site.lab.cloud;
  await listen();
  const onOutput = (data: Buffer): void => void process.stderr.write(data);
  const { status } = await collect(
    "./cloud",
    ["drill", "--yes", "--with-tenants", "--output", "drill.md"],
    { onOutput },
  );
  const page = fs.readFileSync("drill.md", "utf8");
  t.log(page);
  const outcome = (has: unknown): string => (has ? "passed" : "not set up");
  t.deepEqual(
    [...page.matchAll(/^\| ([A-Z].*?) \| (.*?) \|/gm)].map((row) => row.slice(1)),
    [
      ["Restore a backup", outcome(backup)],
      ["Send an alert", outcome(monitoring.receivers.length)],
      ["Migrate a server", "passed"],
      ...CONTROLLERS.map((name) => [`Fence ${name}`, "passed"]),
    ],
  );
  t.deepEqual(
    received.filter(({ labels }) => labels.alertname?.startsWith("Drill")).map(({ to }) => to),
    monitoring.receivers.length > 0 ? ["/people"] : [],
  );
  t.is(status, page.includes("not set up") ? 1 : 0);
  await untilRecovered();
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
