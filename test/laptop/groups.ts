import * as fs from "node:fs";
import * as os from "node:os";
import test from "ava";
import { parse, stringify } from "yaml";
import { Guests } from "../../components/access/guests";
import { eventually, type Json, OpenStack, type Thing } from "../../components/access/openstack";
import { type Options, set } from "../fixtures/config/fixtures";
import { openLab, printed } from "../support/lab";
import { scratch, STACK } from "./support/cloud";

// Compute groups and availability zones in a lab of two hosts. The tests run in order.

const SMALL = { vcpus: 1, ramMiB: 192, diskGiB: 1 };
const NOTE = `it's "a=b" $HOME`;
const PLANNED = { any: "one,two", gpu: "", pinned: "two", "zone-east": "one", "zone-west": "two" };

let api: OpenStack;
let pinned: Json & Thing;

function up(changes: Options): Promise<number | null> {
  const file = parse(fs.readFileSync(scratch.config, "utf8")) as { config: Options };
  for (const [option, value] of Object.entries(changes))
    set(file.config, `openstack-ha:${option}`, value);
  fs.writeFileSync(scratch.config, stringify(file));
  return scratch.cloud("up", "--yes", "--skip-first-server", "--", "--skip-preview");
}

const aggregates = (): Promise<{ id: number; name: string; hosts: string[]; metadata: Json }[]> =>
  api.get("compute", "/os-aggregates", "aggregates");

const members = async (): Promise<Record<string, string>> =>
  Object.fromEntries((await aggregates()).map(({ name, hosts }) => [name, hosts.sort().join()]));

async function boot(flavor: string, zone?: string): Promise<Json & Thing> {
  const [image] = await api.get<Thing[]>("image", "/v2/images?name=test", "images");
  const flavors = await api.get<Thing[]>("compute", "/flavors", "flavors");
  const flavorRef = flavors.find(({ name }) => name === flavor)!.id;
  const server = {
    name: flavor,
    imageRef: image!.id,
    flavorRef,
    networks: "none",
    availability_zone: zone,
  };
  const { id } = await api.post<Thing>("compute", "/servers", "server", { server });
  return { ...(await new Guests(api, "groups", os.tmpdir()).isActive(id)), id };
}

async function remove({ id }: Thing): Promise<void> {
  await api.remove("compute", `/servers/${id}`);
  await eventually(
    `no server ${id}`,
    120,
    async () =>
      (await api.get<Thing[]>("compute", `/servers?uuid=${id}`, "servers")).length === 0 ||
      undefined,
  );
}

test.serial("groups: the lab gets a second host, zones and groups", async (t) => {
  const status = await up({
    computeGroups: [
      { name: "pinned", exclusive: true, cpuModel: "qemu64", dedicatedCpus: "1", sharedCpus: "0" },
      { name: "gpu" },
      // No host has these devices, but Nova reads their options.
      {
        name: "any",
        properties: { note: NOTE },
        pciDevices: [
          { alias: "a100", id: "10de:20b5" },
          { alias: "l4", id: "10de:27b8" },
        ],
      },
    ],
    "hosts[0].availabilityZone": "east",
    "hosts[0].groups": ["any"],
    "hosts[1]": {
      name: "two",
      id: 12,
      roles: ["compute"],
      availabilityZone: "west",
      groups: ["any", "pinned"],
    },
    "content.flavors": [
      { ...SMALL, name: "usual" },
      { ...SMALL, name: "pinned", group: "pinned", extraSpecs: { "hw:cpu_policy": "dedicated" } },
      { ...SMALL, name: "gpu", extraSpecs: { "pci_passthrough:alias": "a100:1" } },
    ],
  });
  t.is(status, 0);
  api = await OpenStack.admin(openLab(STACK).outputs);
});

test.serial("groups: each zone and group is an aggregate", async (t) => {
  t.deepEqual(await members(), PLANNED);
  t.is((await aggregates()).find(({ name }) => name === "any")!.metadata.note, NOTE);
});

test.serial(
  "groups: a server runs in its zone, but not in an exclusive group or without its device",
  async (t) => {
    const usual = await boot("usual", "east");
    t.is(usual["OS-EXT-SRV-ATTR:host"], "one");
    await remove(usual);
    await t.throwsAsync(boot("usual", "west"), { message: /No valid host/ });
    await t.throwsAsync(boot("gpu"), { message: /No valid host/ });
  },
);

test.serial("groups: a flavor's group gives a server its pinned CPU and its model", async (t) => {
  pinned = await boot("pinned");
  const xml = await printed(`ssh two virsh dumpxml --inactive ${pinned.id}`);
  t.regex(xml, /<vcpupin vcpu='0' cpuset='1'\/>/);
  t.regex(xml, /<model fallback='allow'>qemu64/);
});

test.serial("groups: a host with a server keeps its zone", async (t) => {
  t.not(await up({ "hosts[1].availabilityZone": "east" }), 0);
  t.regex(scratch.console, /expected no servers on two, whose availability zone changes, got 1/);
  t.deepEqual(await members(), PLANNED);
});

test.serial(
  "groups: an empty host changes its zone and leaves a group. Other aggregates stay",
  async (t) => {
    await remove(pinned);
    await api.post("compute", "/os-aggregates", "aggregate", { aggregate: { name: "manual" } });
    t.is(await up({ "hosts[1].groups": ["any"], "computeGroups[1].name": "other" }), 0);
    t.deepEqual(await members(), {
      any: "one,two",
      manual: "",
      other: "",
      pinned: "",
      "zone-east": "one,two",
    });
    await t.throwsAsync(boot("pinned"), { message: /No valid host/ });
  },
);
