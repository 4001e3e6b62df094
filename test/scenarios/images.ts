import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { cloudFolder } from "../../components/util/paths";
import { named } from "../sites/support/site";
import { printed, run } from "../support/lab";
import { address, site, until } from "./support/lab";
import { beside, launch, member, moves, onHost, shared } from "./support/tenant";
import { emptyShare } from "./support/services";

// Images, and Debian's server with a share, a trunk and a migration.

test.serial("up adds a given image and the flavors of SCS", async (t) => {
  const source = path.join(cloudFolder(site.stack), "my disk.qcow2");
  if (!fs.existsSync(source)) await run("qemu-img", ["create", "-f", "qcow2", source, "8M"], 20);
  const properties = {
    image_build_date: "2026-01-01",
    image_original_user: "me",
    os_distro: "mine",
    os_version: "1",
  };
  const image = {
    name: "My OS 1",
    source,
    checksum: await run("sha256sum", [source], 20),
    minDiskGiB: 1,
    minRamMiB: 64,
    properties,
  };
  t.is(await site.up({ "content.images": [image], "content.presets": ["scs"] }), 0);
  const { api } = await member();
  t.like(await api.offered("image", "/v2/images", "images", image.name), {
    ...properties,
    disk_format: "raw",
    size: 8 * 2 ** 20,
  });
  const flavors = await api.get<Json[]>("compute", "/flavors/detail", "flavors");
  t.like(
    flavors.find(({ name }) => name === "SCS-2V-4-20s"),
    { vcpus: 2, ram: 4096, disk: 20 },
  );
  t.regex(await printed("preview"), /^0 changes$/m);
});

const web = shared(launch);

test.serial(
  "the server of launch has the flavor's disk, and fstrim frees it in Ceph",
  async (t) => {
    const { id, ssh } = await web();
    t.regex(await ssh("df -h --output=size /"), /20G/);
    await ssh("dd if=/dev/urandom of=large bs=1M count=64 conv=fsync");
    const used = async (): Promise<number> =>
      Number(
        await onHost(`rbd du --exact vms/${id}_disk --format json | jq .images[0].used_size`),
      ) /
      2 ** 20;
    const before = await used();
    await ssh("rm large && sync && sudo fstrim /");
    const freed = before - (await used());
    t.true(freed > 32, `${freed} MiB`);
  },
);

test.serial("that server mounts a share, and doesn't reach the database", async (t) => {
  const [{ ssh }, api, { client, key, location }] = [
    await web(),
    await site.admin(),
    await emptyShare("mounted"),
  ];
  // The lab's switch becomes the site's router.
  const router = address("external", 2);
  await run(
    "ip",
    [
      "netns",
      "exec",
      `osha-${site.stack}`,
      "sh",
      "-ec",
      `ip address replace ${router}/32 dev br-ext
      ip address replace ${address("storage", 2)}/24 dev br-sto
      echo 1 >/proc/sys/net/ipv4/ip_forward`,
    ],
    10,
  );
  const { management, storage } = site.lab.cloud.networks;
  const routes = [management, storage].map(({ cidr }) => ({ destination: cidr, nexthop: router }));
  const path = `/v2.0/routers/${await named(api, "routers", "launched-router")}`;
  await api.ask("PUT", "network", path, { router: { routes } });
  t.teardown(() => api.ask("PUT", "network", path, { router: { routes: [] } }));
  const mounted = (work: string): Promise<string> =>
    ssh(
      `sudo sh -ec 'mount -t ceph ${location.replaceAll(":6789", ":3300")} /mnt -o name=${client},secret=${key},ms_mode=secure; ${work}; umount /mnt'`,
    );
  await mounted("echo kept >/mnt/note");
  t.is(await mounted("cat /mnt/note"), "kept\n");
  await t.throwsAsync(ssh(`timeout 5 bash -c ': </dev/tcp/${address("management", 11)}/3306'`), {
    message: /124/,
  });
});

test.serial("tagged packets pass a trunk", async (t) => {
  const [{ id, ssh }, api] = [await web(), await site.admin()];
  const create = (kind: string, body: Json): Promise<Json & Thing> =>
    api.post("network", `/v2.0/${kind}s`, kind, { [kind]: body });
  const network = await create("network", {});
  const subnet = await create("subnet", {
    network_id: network.id,
    ip_version: 4,
    cidr: "192.168.7.0/24",
  });
  await api.ask(
    "PUT",
    "network",
    `/v2.0/routers/${(await create("router", {})).id}/add_router_interface`,
    { subnet_id: subnet.id },
  );
  const port = await create("port", {
    network_id: network.id,
    fixed_ips: [{ ip_address: "192.168.7.7" }],
  });
  const [parent] = await api.get<Thing[]>("network", `/v2.0/ports?device_id=${id}`, "ports");
  const trunk = await create("trunk", {
    port_id: parent!.id,
    sub_ports: [{ port_id: port.id, segmentation_type: "vlan", segmentation_id: 7 }],
  });
  // Nova can't delete a server's port while it has one.
  t.teardown(() => api.remove("network", `/v2.0/trunks/${trunk.id}`));
  await ssh(`sudo ip link add tagged link $(ls /sys/class/net | grep ^e) address ${String(port.mac_address)} up type vlan id 7 &&
    sudo ip address add 192.168.7.7/24 dev tagged`);
  t.true(
    await until("the router's answer", async () =>
      (await ssh("sudo ping -c 1 -I tagged 192.168.7.1")).includes("1 received"),
    ),
  );
});

test.serial(
  "a server that writes its memory faster than the network copies it migrates",
  async (t) => {
    const server = await web();
    await server.ssh("echo kept >file && sync");
    await server.ssh(
      `sudo systemd-run --unit busy python3 -c 'a = bytearray(64 << 20); b = b"x" * len(a)\nwhile True: a[:] = b'`,
    );
    t.teardown(() => server.ssh("sudo systemctl stop busy"));
    await beside(server, `virsh migrate-setspeed ${server.id} 40`);
    const jobs = beside(
      server,
      `while virsh domjobinfo ${server.id} || virsh domid ${server.id}; do sleep 2; done`,
    );
    t.true(await moves(server));
    t.regex(await jobs, /Auto converge throttle/);
  },
);

test.serial("its file is there after that migration and a hard reboot", async (t) => {
  const server = await web();
  t.teardown(() => printed("launch web --delete"));
  await (
    await site.admin()
  ).ask("POST", "compute", `/servers/${server.id}/action`, { reboot: { type: "HARD" } });
  await server.back();
  t.is(await server.ssh("cat file"), "kept\n");
});
