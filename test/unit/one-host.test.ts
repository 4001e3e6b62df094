import test from "ava";
import { projectFiles } from "../../cli/operations/site";
import { growthRefusals } from "../../components/guards/one-controller";
import { optionsOf, parsedCloud, readStackFile, validOptions } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";
import { documentsOn, filesOf, filesOn } from "./support/rendered";
import type { Cloud } from "../../components/config";
import { CLOUD, type State } from "../../components/core/state";
import { MEMBER } from "../../components/hosts/members";

const laptop = readStackFile("Pulumi.laptop.yaml");
const plan = planOf({ ...laptop, config: { "nova.conf": { DEFAULT: { debug: true } } } });

test("one host needs highAvailability: false, and the error says so", (t) => {
  t.throws(() => parsedCloud({ ...laptop, highAvailability: true }, "dev"), {
    message: /got 1\. Fix: .*set highAvailability to false/,
  });
  t.throws(() => parsedCloud({ ...validOptions(), ceph: { replicas: 1 } }, "dev"), {
    message: /a single copy is lost with its disk/,
  });
});

test("Ceph keeps as many copies as there are storage hosts", (t) => {
  t.like(parsedCloud(laptop, "dev").ceph, { replicas: 1, minReplicas: 1 });
  const five = { ...validOptions(), highAvailability: false };
  t.like(parsedCloud(five, "dev").ceph, { replicas: 3, minReplicas: 2 });
  t.throws(() => parsedCloud({ ...laptop, ceph: { replicas: 2 } }, "dev"), {
    message: /2 copies need 2 storage hosts/,
  });
});

test("init writes a valid cloud of one host for each backend", (t) => {
  for (const backend of ["lab", "libvirt", "inventory"] as const) {
    const files = projectFiles({
      backend,
      name: "site",
      stack: "dev",
      keystoneOnly: false,
      oneHost: true,
    });
    const { hosts, release } = parsedCloud(optionsOf(files["Pulumi.dev.yaml"]!), "dev");
    t.is(release, "2026.1");
    t.deepEqual(
      hosts.map(({ roles }) => roles),
      [["controller", "compute", "network", "storage"]],
    );
  }
});

test("no two services of the host write the same file", async (t) => {
  const paths = filesOf(await plan).map(({ path }) => path);
  t.deepEqual(
    paths.filter((path, i) => paths.indexOf(path) !== i),
    [],
  );
});

test("nova-compute gets the operator's options, and leaves memory to the control plane", async (t) => {
  const { content } = filesOn(await plan, "one").get("/etc/nova/compute/nova.conf")!;
  t.regex(content, /^debug = true$/m);
  t.notRegex(content, /nova-db/);
  t.true(Number(/^reserved_host_memory_mb = (\d+)/m.exec(content)![1]) > 3000);
});

test("nothing fences the only controller", async (t) => {
  const params = JSON.stringify(documentsOn(await plan, "one").map((each) => each.params));
  t.regex(params, /stonith-enabled=false/);
  t.notRegex(params, /fence-one|fence-silent/);
  t.false(filesOf(await plan).some(({ path }) => path.includes("bmc-password")));
});

/** The state of an update that has reached the cloud's first host. */
const withFirstHost = (configuration: Cloud): State => ({
  pending: [],
  resources: [
    { urn: "cloud", type: CLOUD, outputs: { configuration } },
    { urn: "host-first", type: MEMBER, outputs: { ...configuration.hosts[0] } },
  ],
});

test("a first up that reached only one of three controllers can go on", (t) => {
  const three = parsedCloud(validOptions(), "dev");
  t.true(three.hosts[0]!.roles.includes("controller"));
  t.deepEqual(growthRefusals(three, withFirstHost(three)), []);
});

test("new controllers can't outvote the only one", (t) => {
  const one = parsedCloud(laptop, "dev");
  t.regex(
    growthRefusals(parsedCloud(validOptions(), "dev"), withFirstHost(one)).join(),
    /can't get 3/,
  );
  t.deepEqual(growthRefusals(one, withFirstHost(one)), []);
});

test("the APIs that use eventlet have one thread: more can hang, and no other host would answer", async (t) => {
  const files = filesOn(await plan, "one");
  for (const api of ["nova/nova-api", "nova/nova-api-metadata", "neutron/neutron-api"])
    t.regex(files.get(`/etc/${api}-uwsgi.ini`)!.content, /^threads = 1$/m);
});
