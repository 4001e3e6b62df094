import test from "ava";
import { CLOSED, CLOSED_PATH } from "../../components/config/restore";
import { scriptFile } from "../../components/core/document";
import { set } from "../fixtures/config/fixtures";
import { development } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { plannedImage } from "./support/planned";

// The real HAProxy with the file of a restored cloud. No API runs behind it.

test("after a restore, users and nova-compute wait until the cloud is opened", async (t) => {
  const options = structuredClone(development.options);
  set(options, "backup", {
    repository: "/mnt/backup",
    restore: { id: "a".repeat(64), rebuild: 2 },
  });
  for (const i of [0, 1, 2]) set(options, `hosts[${i}].rebuild`, 2);
  const image = await plannedImage(await planOf(options), "ctl1");
  t.teardown(() => {
    image.close();
  });
  const [users, inside] = ["10.77.3.10", "10.77.0.10"];
  for (const address of [users, inside, "10.77.0.11"])
    image.must(`ip address replace ${address}/32 dev lo`);
  image.must("update-ca-certificates");
  const start = "haproxy -D -p /run/haproxy.pid -f /etc/haproxy/haproxy.cfg >/dev/null 2>&1";
  const isRefused = (address: string, port: number): boolean =>
    image
      .run(`curl -sm 5 ${address === inside ? "https" : "http"}://${address}:${port}/`)
      .output.includes("restored from a backup");
  const awaits = (seconds = 4): number | null =>
    image.run(
      `timeout ${seconds} sh -s https://${inside}:5000${CLOSED_PATH}`,
      scriptFile("restore/await-repair.sh"),
    ).status;
  t.is(awaits(), 124, "silence doesn't open it");

  image.must(`mkdir -p /run/haproxy /var/lib/openstack-ha; echo closed >${CLOSED}; ${start}`);
  for (const port of [80, 5000, 6080, 8774, 8776, 9292])
    t.true(isRefused(users, port), String(port));
  t.false(isRefused(inside, 8774));
  t.is(awaits(), 124);

  for (const open of [`: >${CLOSED}`, `rm ${CLOSED}`]) {
    image.must(`${open}; ${start} -st $(cat /run/haproxy.pid)`);
    t.is(awaits(100), 0);
    t.false(isRefused(users, 8774));
  }
});
