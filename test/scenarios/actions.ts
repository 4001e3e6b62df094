import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { named, readNote, writeNote } from "../sites/support/site";
import { until } from "./support/lab";
import {
  guests,
  inServer,
  member,
  moves,
  newImage,
  shared,
  testImageLocation,
} from "./support/tenant";

// A member resizes, shelves and rebuilds a server.

// In each of these, a compute host calls other services, where its account is no administrator.

const server = shared(async () => {
  const all = await guests();
  const guest = await all.boot("acted-on");
  await all.reached(guest);
  const volume = await all.volume("acted-on");
  await inServer(guest, writeNote(await all.attach(guest, volume)));
  await inServer(guest, writeNote("/dev/vda"));
  return { ...guest, path: `/servers/${guest.id}`, volume };
});

async function act(action: Json, status = "ACTIVE"): Promise<void> {
  const [{ path }, { api }] = [await server(), await member()];
  await api.ask("POST", "compute", `${path}/action`, action);
  await until(`a server that is ${status}`, async () => {
    const now = await api.get<Json>("compute", path, "server");
    return now.status === status && now["OS-EXT-STS:task_state"] === null;
  });
}

/** Of its disk and its volume. */
async function notes(): Promise<string[]> {
  const guest = await server();
  await (await guests()).reached(guest);
  return [await inServer(guest, readNote("/dev/vda")), await inServer(guest, readNote("/dev/vdb"))];
}

test.serial("Nova passes no location from a user to Glance", async (t) => {
  const { api } = await member();
  const metadata = { location: await testImageLocation() };
  const refused = { message: /HTTP 403.*location is reserved/ };
  const name = "pointer";
  await t.throwsAsync(act({ createImage: { name, metadata } }), refused);
  await t.throwsAsync(
    act({ createBackup: { name, metadata, backup_type: "daily", rotation: 1 } }),
    refused,
  );
  t.deepEqual(await api.get("image", `/v2/images?name=${name}`, "images"), []);

  // Without a microversion, Nova also changes the metadata of images.
  const id = await newImage("relocated");
  const answer = await fetch(`${api.endpoint("compute")}/images/${id}/metadata`, {
    method: "POST",
    headers: { "Content-Type": "application/json", "X-Auth-Token": api.header },
    body: JSON.stringify({ metadata }),
  });
  t.regex(`HTTP ${answer.status} ${await answer.text()}`, refused.message);
});

test.serial("a running server gets a larger volume and another port, and moves", async (t) => {
  const [guest, me] = [await server(), await member()];
  await me.shell(`openstack --os-volume-api-version 3.42 volume set --size 2 ${guest.volume}`);
  await until(
    "a larger disk",
    async () => Number(await inServer(guest, "cat /sys/block/vdb/size")) === 2 ** 22,
  );
  const ports = `${guest.path}/os-interface`;
  // With a port on another network, Nova forgets the first one's MTU.
  await me.shell(`openstack network create second
openstack subnet create --network second --subnet-range 192.168.98.0/24 --gateway none second`);
  const { port_id: port } = await me.api.post<Json>("compute", ports, "interfaceAttachment", {
    interfaceAttachment: { net_id: await named(me.api, "networks", "second") },
  });
  t.like(await me.when("network", `/v2.0/ports/${String(port)}`, "ACTIVE"), {
    device_id: guest.id,
  });
  t.true(await moves(guest));
  await me.api.remove("compute", `${ports}/${String(port)}`);
  await until(
    "one port",
    async () => (await me.api.get<Thing[]>("compute", ports, "interfaceAttachments")).length === 1,
  );
});

test.serial("a shelved server comes back with its disk and its volume", async (t) => {
  await act({ shelve: null }, "SHELVED_OFFLOADED");
  await act({ unshelve: null });
  t.deepEqual(await notes(), ["kept", "kept"]);
});

test.serial("a resize keeps both", async (t) => {
  const flavor = await (await member()).api.offered("compute", "/flavors", "flavors", "m1.micro");
  await act({ resize: { flavorRef: flavor!.id } }, "VERIFY_RESIZE");
  await act({ confirmResize: null });
  t.deepEqual(await notes(), ["kept", "kept"]);
});

test.serial("a rebuild replaces the disk, and keeps the volume", async (t) => {
  t.teardown(async () => (await guests()).remove((await server()).name));
  const image = await (await member()).api.offered("image", "/v2/images", "images", "test");
  await act({ rebuild: { imageRef: image!.id } });
  t.deepEqual(await notes(), ["\0\0\0\0", "kept"]);
});
