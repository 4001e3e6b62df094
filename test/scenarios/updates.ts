import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { stackCloud } from "../../cli/project/stack";
import { servicesOf } from "../../components/core/catalogue";
import { updatedUnits, updateOf } from "../../components/operations/updates/updates";
import { underLoad } from "../support/kept";
import { printed } from "../support/lab";
import { FAILOVER } from "../support/load";
import { CONTROLLERS, site } from "./support/lab";
import { OUTSIDE } from "./runner/catalogue";

// An update of packages stops, and resumes under load.

const SNAPSHOT = "20261202T000000Z";
const HOSTS = [...CONTROLLERS, "cmp1", "cmp2"];
const SOURCES = /^(corosync|libvirt|mariadb|nova|openvswitch|rabbitmq-server) /;

/** By host: the version of each package, and the run of each unit. */
async function look() {
  const command = `dpkg-query -W -f '\${Package} \${Version}\\n'; systemctl show --state active -P Id -P InvocationID '*.service' | xargs -n 2`;
  const pairs = async (host: string) =>
    new Map(
      (await site.on(host, command)).split("\n").map((line) => line.split(" ") as [string, string]),
    );
  return new Map(await Promise.all(HOSTS.map(async (host) => [host, await pairs(host)] as const)));
}

test.serial("the report names packages, CVEs and restarts", async (t) => {
  const lists = await Promise.all(
    ["ctl1", "cmp1"].map((host) =>
      site.on(host, "dpkg-query -W -f '${source:Package} ${Package}=${Version}\\n'"),
    ),
  );
  const packages = new Set(
    lists
      .join("\n")
      .split("\n")
      .flatMap((line) => (SOURCES.test(line) ? line.replace(SOURCES, "") : [])),
  );
  const script = fs.readFileSync(path.join(__dirname, "support/archive.sh"), "utf8");
  await site.on(
    OUTSIDE.name,
    `bash -s ${OUTSIDE.address} ${SNAPSHOT} ${[...packages].join(" ")}`,
    script,
  );
  site.change({
    updates: {
      snapshot: "2026-12-01",
      sources: [`deb [trusted=yes] http://${OUTSIDE.address}:8000/{snapshot} ./`],
    },
  });
  t.regex(
    await printed("update --list --to 2026-12-02"),
    /^corosync +\S+ +closed +CVE-2099-0001$/m,
  );
  t.is(stackCloud(site.stack).updates.record, undefined);
  t.is(await site.cloud("update", "--to", "2026-12-02"), 0);
  // What PyPI has for OpenStack's environment would restart more services.
  site.change({ "updates.lock": undefined });
  const report = await printed("preview --report");
  t.regex(
    report,
    /are updated \| `ctl1`, `ctl2`, `ctl3`, one at a time \| closes CVE-2099-0001\. CVE-2099-0002 may stay open in OpenStack's environment \|/,
  );
  t.regex(report, /pacemaker, haproxy, mariadb, rabbitmq.* restart \|/);
  t.regex(report, /^\+corosync \S+ -> \S+\+lab1 CVE-2099-0001$/m);
});

test.serial(
  "up stops at a host whose package fails, resumes there, and does what was recorded",
  async (t) => {
    const before = await look();
    const holder = await site.on("ctl1", "crm_resource -r vip-internal --locate --quiet");
    const broken = CONTROLLERS.find((host) => host !== holder)!;
    await site.on(broken, "touch /run/broken");

    await underLoad(t, site, FAILOVER, async () => {
      t.is(await site.up(), 1);
      t.regex(
        site.console,
        new RegExp(
          `the update stopped at ${broken}, with 3 other hosts to go[^]*half installed: .*nova-common`,
        ),
      );
      const touched = [...(await look())].filter(([, found]) =>
        [...found.values()].some((each) => each.endsWith("+lab1")),
      );
      t.deepEqual(
        touched.map(([host]) => host),
        [broken, "cmp1"],
      );
      await site.on(broken, "rm /run/broken");
      t.is(await site.up(), 0);
    });

    const [cloud, after] = [stackCloud(site.stack), await look()];
    for (const host of cloud.hosts) {
      const { packages, restarts } = updateOf(cloud, host)!;
      const changed = [...after.get(host.name)!].filter(
        ([name, value]) => before.get(host.name)!.get(name) !== value,
      );
      t.deepEqual(
        Object.fromEntries(changed.filter(([name]) => !name.endsWith(".service"))),
        Object.fromEntries(Object.entries(packages).map(([name, { to }]) => [name, to])),
      );
      const units = changed.map(([name]) => name.replace(/@.*\./, "@*."));
      const restarted = servicesOf(cloud, host).filter((each) =>
        [...updatedUnits(each), ...Object.keys(each.watched ?? {})].some((unit) =>
          units.includes(unit),
        ),
      );
      t.deepEqual(
        restarted.map(({ name }) => name),
        [...restarts],
        host.name,
      );
      if (restarts.includes("mariadb"))
        t.is(
          await site.on(host.name, "readlink /proc/$(pidof mariadbd)/exe"),
          "/usr/sbin/mariadbd",
        );
    }
  },
);

test.serial("nothing has drifted", async (t) => {
  t.is(await site.cloud("drift"), 0);
});
