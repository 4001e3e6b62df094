import test from "ava";
import { wrongClocks } from "../../components/guards/clocks";
import { readStackFile } from "../fixtures/config/fixtures";
import { planOf, stepsOf } from "./support/plan";
import { filesOn } from "./support/rendered";
import { room, step } from "./support/runner";

test("timeFactor stretches every step, and not the time until a host counts as dead", async (t) => {
  const options = readStackFile("Pulumi.controllers.yaml");
  const plain = await planOf(options);
  const slow = await planOf({ ...options, timeFactor: 7 });
  const timeouts = (plan: typeof plain, factor: number) =>
    new Map(
      stepsOf(plan).map(({ document, resource }) => [
        resource.name,
        factor * document.step.timeout,
      ]),
    );
  t.deepEqual(timeouts(slow, 1), timeouts(plain, 7));
  const corosync = (plan: typeof plain) =>
    filesOn(plan, "ctl1").get("/etc/corosync/corosync.conf")!.content;
  t.is(corosync(slow), corosync(plain));
});

test("timeFactor stretches the limits in a step's script", async (t) => {
  const host = room(t);
  for (const name of ["curl", "timeout"]) host.program(name, 'echo "$*"');
  const script = `${host.usePrograms}output "$(timeout --signal=KILL 3 ceph 5)"; output "$(curl --retry 2 --max-time 10 url)"`;
  const run = async (timeFactor: number) =>
    (await host.apply(step({ step: { timeFactor }, script }))).stdout;
  t.is(await run(7), "unchanged\n--signal=KILL 21 ceph 5\n--retry 2 --max-time 70 url\n");
  t.is(await run(1), "unchanged\n--signal=KILL 3 ceph 5\n--retry 2 --max-time 10 url\n");
});

test.serial("an API is drained for longer than HAProxy needs to check it", async (t) => {
  for (const timeFactor of [1, 7]) {
    const plan = await planOf({ ...readStackFile("Pulumi.controllers.yaml"), timeFactor });
    const { content } = filesOn(plan, "ctl1").get("/etc/haproxy/haproxy.cfg")!;
    const checkMs = Number(/^listen keystone$.*?default-server inter (\d+)ms/ms.exec(content)![1]);
    const drain = await room(t).apply(
      step({ step: { timeFactor }, script: "output $DRAIN_SECONDS" }),
    );
    t.is(checkMs, 2000 * timeFactor);
    t.true(1000 * Number(drain.stdout.split("\n")[1]) > checkMs);
  }
});

test.serial("timeFactor stretches the time that an API has for a request", async (t) => {
  const plan = await planOf({ ...readStackFile("Pulumi.controllers.yaml"), timeFactor: 7 });
  const files = filesOn(plan, "ctl1");
  t.regex(files.get("/etc/haproxy/haproxy.cfg")!.content, /^ +timeout server 35m$/m);
  t.regex(files.get("/etc/keystone/keystone-uwsgi.ini")!.content, /^harakiri = 4200$/m);
});

test.serial("timeFactor stretches the waits for an image and for a server's port", async (t) => {
  const plan = await planOf({ ...readStackFile("Pulumi.five.yaml"), timeFactor: 20 });
  const { content } = filesOn(plan, "ctl1").get("/etc/haproxy/haproxy.cfg")!;
  t.is(/^listen glance$.*?timeout server (\S+)/ms.exec(content)![1], "20h");
  t.regex(
    filesOn(plan, "cmp1").get("/etc/nova/nova.conf")!.content,
    /^vif_plugging_timeout = 6000$/m,
  );
});

const clocks = (...ranges: [number, number][]) =>
  [
    ...wrongClocks(new Map(ranges.map(([least, most], i) => [`ctl${i + 1}`, { least, most }]))),
  ].join("\n");

test("a clock that differs from the other hosts' is named", (t) => {
  t.regex(clocks([0, 1], [3600, 3601], [0, 1]), /^ctl2,its clock is 3600 s ahead.*$/);
  t.regex(clocks([-90, -89], [0, 1], [0, 1]), /^ctl1,its clock is 90 s behind.*$/);
});

test("a slow answer, or a wrong clock on this machine, is no fault of a host", (t) => {
  t.is(clocks([0, 1], [-100, 50], [0, 1]), "");
  t.is(clocks([500, 501], [500, 501], [500, 502]), "");
});
