import test from "ava";
import { hostsWith } from "../../components/config";
import { uuidFor } from "../../components/util/render";
import { alone, clouds, development, five } from "./support/clouds";
import {
  cloudOf,
  option,
  planExamples,
  plans,
  sectionsOf,
  type Text,
  texts,
} from "./support/examples";
import { stepsOf } from "./support/plan";

// Ceph's ids, monitors and permissions, in every example cloud.

test.before(planExamples);

test("Ceph's identifier, and libvirt's of its key, are one everywhere", (t) => {
  for (const each of clouds.filter(({ name }) => name !== alone.name)) {
    const cloud = cloudOf(each);
    const own = (path: RegExp): Text[] =>
      texts(path).filter((file) => file.cloud.stack === cloud.stack);
    const params = (service: string, stage: string): Record<string, unknown>[] =>
      stepsOf(plans.get(each.name)!)
        .filter(({ document: { step } }) => step.service === service && step.stage === stage)
        .map(({ document }) => document.params ?? {});
    const fsids = [
      ...own(/^\/etc\/ceph\/ceph\.conf$/).map((file) => option(file, "global", "fsid")),
      ...params("ceph", "bootstrap").map(({ fsid }) => fsid),
    ];
    t.deepEqual([...new Set(fsids)], [uuidFor(cloud, "ceph")]);
    const secrets = [
      ...own(/cinder\.conf$/).map((file) => option(file, "ceph", "rbd_secret_uuid")),
      ...own(/nova\.conf$/)
        .filter(({ step }) => step === "nova-compute-configure")
        .map((file) => option(file, "libvirt", "rbd_secret_uuid")),
      ...params("nova-compute", "start").flatMap(({ keys }) =>
        (keys as string[]).map((key) => key.replace("ceph-cinder ", "")),
      ),
    ];
    t.deepEqual([...new Set(secrets)], [uuidFor(cloud, "ceph-cinder")]);
  }
});

test("Ceph has an odd number of monitors, on the first of its hosts", (t) => {
  for (const [name, members] of [
    [development.name, ["ctl1", "ctl2", "ctl3"]],
    // Four disks: a fourth monitor would outlive no more losses.
    [five.name, ["charlie", "delta", "echo"]],
  ] as const) {
    const cloud = cloudOf(clouds.find((each) => each.name === name)!);
    const [conf] = texts(/^\/etc\/ceph\/ceph\.conf$/).filter(
      (file) => file.cloud.stack === cloud.stack,
    );
    const address = (host: string): string =>
      cloud.hosts.find((each) => each.name === host)!.addresses.storage;
    t.is(option(conf!, "global", "mon_initial_members"), members.join(","));
    t.is(
      option(conf!, "global", "mon_host"),
      members.map((host) => `[v2:${address(host)}:3300,v1:${address(host)}:6789]`).join(","),
    );
    const starts = stepsOf(plans.get(name)!).filter(
      ({ document: { step } }) => step.service === "ceph" && step.stage === "start",
    );
    t.deepEqual(
      starts
        .filter(({ document }) => document.params?.monitor === true)
        .map(({ document }) => document.step.host),
      members,
    );
    t.is(starts.length, hostsWith(cloud, "storage").length);
  }
});

test("Ceph's users may do what they are for, in their pools", (t) => {
  for (const { content } of texts(/ceph\.mon\.keyring$/)) {
    const users = sectionsOf(content);
    t.deepEqual([...users.keys()].slice(0, 4), [
      "mon.",
      "client.admin",
      "client.cinder",
      "client.glance",
    ]);
    for (const user of ["client.cinder", "client.glance"]) {
      for (const [, [caps]] of [...users.get(user)!].filter(([key]) => key.startsWith("caps"))) {
        t.notRegex(caps!, /allow|\*/, user);
      }
    }
    t.deepEqual(users.get("client.glance")!.get("caps osd"), ['"profile rbd pool=images"']);
    t.deepEqual(users.get("client.cinder")!.get("caps osd"), [
      '"profile rbd pool=volumes, profile rbd pool=vms, profile rbd pool=images"',
    ]);
    for (const [name, caps] of [...users].slice(4))
      for (const cap of caps.get("caps osd")?.[0]!.split(",") ?? [])
        t.regex(cap, / pool=(?:backups|\S*rgw)/, name);
  }
});
