import test from "ava";
import { Journal } from "../../components/core/journal";
import { removedServices, stopContent } from "../../components/core/removal";
import { parseFacts } from "../../components/guards/precheck/facts";
import { judgeProcessors } from "../../components/guards/precheck/processors";
import { disksByHost } from "../../components/openstack/nova-compute/disks";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";

// What the options of compute hosts make of the plan.

test("instance HA that is switched off stops where it was deployed, and nowhere else", (t) => {
  const stops = (enabled: boolean, ...deployed: string[]): unknown[] => {
    const cloud = parsedCloud({ ...development.options, instanceHa: { enabled } }, "dev");
    const resources = deployed.map((name) => ({ urn: `urn::${name}`, type: "step" }));
    const journal = new Journal({ resources, pending: [] });
    return removedServices({ cloud, journal }).map(
      (each) => stopContent(each, cloud, cloud.hosts[0]!).params?.units,
    );
  };
  t.deepEqual(stops(false, "instance-ha-install-ctl1"), [
    ["openstack-ha-instances.service", "openstack-job-bmcs.timer"],
  ]);
  t.deepEqual(stops(true, "instance-ha-install-ctl1"), []);
  t.deepEqual(stops(false), []);
});

test("the option config decides where a host keeps disks", (t) => {
  const config = { "cmp2/nova.conf": { libvirt: { images_type: "qcow2" } } };
  const mixed = parsedCloud({ ...development.options, config }, "dev");
  t.deepEqual(disksByHost(mixed), { cmp1: "rbd:vms", cmp2: "qcow2" });
});

test("the precheck warns of processors between which servers can't migrate", (t) => {
  const host = (vendor: string, model: string, flags: string) =>
    parseFacts(
      `@@ processor\nvendor_id\t: ${vendor}\nmodel\t\t: 85\nmodel name\t: ${model}\nflags\t\t: ${flags}\n@@ end\n`,
      0,
    );
  const cmp1 = host("GenuineIntel", "Xeon E5", "sse avx2");
  const newer = host("GenuineIntel", "Xeon Gold", "sse avx2 avx512f");
  const found = (cmp2: typeof cmp1, config = {}): string => {
    const cloud = parsedCloud({ ...development.options, config, nova: { virtType: "kvm" } }, "dev");
    return judgeProcessors(cloud, { hosts: { cmp1, cmp2 }, bmcs: {} }, String)
      .map((each) => each.found)
      .join();
  };
  const custom = { "nova.conf": { libvirt: { cpu_mode: "custom", cpu_models: "Broadwell" } } };
  t.is(found(cmp1), "");
  t.is(
    found(newer),
    "servers of cmp2 (Xeon Gold) may not migrate live to cmp1 (Xeon E5), which lacks avx512f",
  );
  t.is(found(newer, custom), "");
  t.regex(found(host("AuthenticAMD", "EPYC", "sse avx2"), custom), /between cmp1 .* and cmp2/);
});
