import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { stringify } from "yaml";
import { runExport } from "../../cli/import/export";
import { readPlan } from "../../cli/import/plan";
import { eventually } from "../../components/access/openstack";
import { PASSWORD } from "./support/cloud/keystone";
import { rootFile } from "./support/cloud/nova";
import { addImage, addVolume, volumeFile } from "./support/cloud/storage";
import { Cloud, computeHost, MIB, rawDisk, World } from "./support/world";

// A server of another cloud is copied from Ceph's snapshots while it runs.

function write(file: string, offset: number, data: Buffer): void {
  const handle = fs.openSync(file, "r+");
  fs.writeSync(handle, data, 0, data.length, offset);
  fs.closeSync(handle);
}

/** The server web has a disk of Nova and a volume. As it shuts down, it writes to both. */
async function start(t: ExecutionContext) {
  const world = await World.start(t);
  const old = await Cloud.start(t, world.at("old"));
  const image = addImage(old, {
    name: "base",
    owner: "other",
    status: "active",
    visibility: "public",
  });
  const volume = addVolume(old, { name: "data", project_id: "admin", size: 1 });
  const flavor = {
    name: "tiny",
    vcpus: 1,
    ram: 256,
    disk: 1,
    swap: 0,
    extra_specs: {},
    "os-flavor-access:is_public": true,
  };
  await old.admin.post("compute", "/servers", "server", {
    server: {
      name: "web",
      flavorRef: old.add("flavors", flavor).id,
      imageRef: image.id,
      networks: "none",
      block_device_mapping_v2: [{ uuid: volume.id, boot_index: -1 }],
    },
  });
  old.settle();
  const web = old.one("servers", { name: "web" });
  const files = [rootFile(old, web), volumeFile(old, volume)];
  for (const file of files)
    fs.writeFileSync(`${rawDisk(file, 1024, [0, 100, 500, 1023])}.watched`, "");
  old.losesAnswer = (request) => {
    for (const file of request.includes("os-stop") ? files : []) {
      write(file, 700 * MIB + 4096, randomBytes(MIB / 2));
      write(file, 100 * MIB, Buffer.alloc(MIB / 2));
    }
    return false;
  };

  process.env.OS_CLIENT_CONFIG_FILE = world.at("clouds.yaml");
  const auth = {
    auth_url: `${old.url}/identity`,
    username: "admin",
    password: PASSWORD,
    project_name: "admin",
    user_domain_name: "Default",
    project_domain_id: "default",
  };
  fs.writeFileSync(world.at("clouds.yaml"), stringify({ clouds: { old: { auth } } }));
  const options = {
    project: ["admin"],
    stopByNova: true,
    cephHost: `${os.userInfo().username}@cmp1`,
    sshConfig: computeHost(old.folder).sshConfig,
  };
  const snapshots = (): string[] =>
    files.flatMap((file) =>
      fs.readdirSync(path.dirname(file)).filter((name) => name.includes("@")),
    );
  const hasMoved = (): boolean =>
    world.cloud.holds("web-root", files[0]!) && world.cloud.holds("data", files[1]!);
  const plan = () => world.plan(["openstack:old"], options);
  return { files, hasMoved, old, options, plan, snapshots, web, world };
}

test.serial(
  "only the changes are copied after the shutdown, and only our snapshots are removed",
  async (t) => {
    const { files, hasMoved, old, plan, snapshots, world } = await start(t);
    for (const name of ["backup", "openstack-ha-import-crashed"])
      fs.writeFileSync(`${files[1]!}@${name}`, "");
    const planned = await plan();
    const outage = "about 2 minutes, for the last changes to copy and a restart";
    t.is(planned.projects[0]!.servers[0]!.outage, outage);
    old.changes.length = 0;
    await world.run(planned);
    t.true(hasMoved());
    t.true(world.said.includes(`web: outage: ${outage}`));
    const afterwards = world.said.slice(
      world.said.findIndex((line) => line.includes("shutting down")),
    );
    t.deepEqual(
      afterwards.filter((line) => /: cop|download/.test(line)),
      ["web-root: copied 1.0 MiB of changes", "data: copied 1.0 MiB of changes"],
    );
    t.regex(
      afterwards.join("\n"),
      /^data: checked: .* 4\.0 MiB of data, then 1\.0 MiB of changes/m,
    );
    t.deepEqual(snapshots(), [`${path.basename(files[1]!)}@backup`]);
    t.is(old.changes.length, 1, "the old cloud only stops the server");
  },
);

test.serial("without a host of Ceph, the plan says that one would help", async (t) => {
  const { world } = await start(t);
  const { notes, projects } = await world.plan(["openstack:old"], { project: ["admin"] });
  t.regex(
    notes.join("\n"),
    /^old has volumes in Ceph\. For a short outage, .* --ceph-host USER@HOST/m,
  );
  t.is(
    projects[0]!.servers[0]!.outage,
    "about 3 minutes, for up to 6 GiB to copy at 100 MB/s and a restart",
  );
});

test.serial(
  "an image that the running server doesn't have open is not taken for its disk",
  async (t) => {
    const { files, hasMoved, plan, world } = await start(t);
    fs.rmSync(`${files[0]!}.watched`);
    const planned = await plan();
    t.regex(planned.notes.join("\n"), /^web-root: cmp1 doesn't find it in Ceph/m);
    await world.run(planned);
    t.true(world.said.includes("web-root: downloading") && hasMoved());
  },
);

test.serial("a killed import leaves no snapshot and a running server, and goes on", async (t) => {
  const { hasMoved, plan, snapshots, web, world } = await start(t);
  const planned = await plan();
  await world.killedAt(1000 * MIB, () => {
    t.is(snapshots().length, 1);
  });
  await eventually(
    "no snapshot",
    60,
    () => Promise.resolve(snapshots().length === 0 || undefined),
    50,
  );
  t.is(web.status, "ACTIVE");
  await world.run(planned);
  t.true(hasMoved());
  t.regex(world.said.join("\n"), /^web-root: kept .* of an earlier copy$/m);
});

test.serial(
  "a volume that differs from its source stops the import before the shutdown",
  async (t) => {
    const { plan, snapshots, web, world } = await start(t);
    world.fault("corrupt", 0);
    await t.throwsAsync(world.run(await plan()), {
      message:
        /^the copy of web-root failed: the copy differs from its source after byte 0.* Fix: run/,
    });
    t.deepEqual([web.status, snapshots()], ["ACTIVE", []]);
  },
);

test.serial(
  "a server that is in use again isn't shut down for volumes that are out of date",
  async (t) => {
    const { old, plan, web, world } = await start(t);
    const planned = await plan();
    await world.run(planned);
    await world.cloud.admin.remove(
      "compute",
      `/servers/${world.cloud.one("servers", { name: "web" }).id}`,
    );
    await old.admin.ask("POST", "compute", `/servers/${web.id}/action`, { "os-start": null });
    old.settle();
    await t.throwsAsync(world.run(planned), {
      message: /its source has changed since the volume was copied/,
    });
    t.is(web.status, "ACTIVE");
  },
);

test.serial("a server that is adjusted gets only its changes after the shutdown too", async (t) => {
  const { files, plan, world } = await start(t);
  const bin = fs.mkdtempSync("/var/tmp/import-test-");
  const { PATH } = process.env;
  t.teardown(() => {
    process.env.PATH = PATH;
    fs.rmSync(bin, { recursive: true });
  });
  fs.chmodSync(bin, 0o755);
  const programs = {
    "virt-customize": 'exec qemu-io -f qcow2 -c "write -P 7 200M 64k" 0.qcow2',
    "virt-inspector":
      "echo '<operatingsystems><operatingsystem><name>linux</name></operatingsystem></operatingsystems>'",
  };
  for (const [name, line] of Object.entries(programs))
    fs.writeFileSync(path.join(bin, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  process.env.PATH = `${bin}:${PATH!}`;
  const planned = await plan();
  planned.projects[0]!.servers[0]!.adjust = true;
  await world.run(planned);
  write(files[0]!, 200 * MIB, Buffer.alloc(2 ** 16, 7));
  t.true(world.cloud.holds("web-root", files[0]!) && world.cloud.holds("data", files[1]!));
  t.true(
    world.said.includes(
      "web-root: checked: its volume has the checksums of what the conversion has changed (0.1 MiB)",
    ),
  );
  t.deepEqual(fs.readdirSync(world.at("work")), []);
});

test.serial("the way through Glance takes the last snapshot's data", async (t) => {
  const { hasMoved, plan, world } = await start(t);
  await world.run(await plan(), { throughGlance: true });
  t.true(hasMoved());
});

test.serial(
  "an export has the last snapshot's data, and a file that is damaged later is refused",
  async (t) => {
    const { hasMoved, plan, snapshots, world } = await start(t);
    const request = {
      plan: await plan(),
      servers: [],
      folder: world.at("saved"),
      approve: () => Promise.resolve(true),
    };
    await runExport(request, world.say);
    t.deepEqual(snapshots(), []);
    const saved = readPlan(world.at("saved/plan.yaml"));
    const { file } = saved.projects[0]!.servers[0]!.disks[0]!.from as { file: string };
    write(file, 2 * MIB, Buffer.from([1]));
    await t.throwsAsync(world.run(saved), { message: /web-root differs from its checksum/ });
    write(file, 2 * MIB, Buffer.from([0]));
    await world.run(saved);
    t.true(hasMoved());
  },
);

test.serial("a wrong --ceph-host is refused with what to do", async (t) => {
  const { options, world } = await start(t);
  for (const cephHost of ["cmp1", "root@-oProxyCommand=x", "root@cmp1:99999"])
    await t.throwsAsync(world.plan(["openstack:old"], { ...options, cephHost }), {
      message: /^--ceph-host: expected USER@HOST/,
    });
  fs.rmSync(world.at("old/host/ceph.client.cinder.keyring"));
  await t.throwsAsync(world.plan(["openstack:old"], options), {
    message:
      /^cmp1: found no RBD image: client\.bad: .*permission denied.* Fix: name a host of the old cloud/,
  });
});

test.serial("on a host of kolla-ansible, Ceph is read inside a container that runs", async (t) => {
  const { plan, world } = await start(t);
  const script = `#!/bin/sh
case "$1 $4" in "inspect nova_compute") echo true ;; inspect*) echo false ;; esac
[ "$1 $2 $3" = "exec -i nova_compute" ] || exit 0
shift 3
PATH=/usr/bin exec "$@"
`;
  fs.writeFileSync(world.at("old/host/bin/docker"), script, { mode: 0o755 });
  fs.writeFileSync(world.at("old/host/bin/python3"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
  t.regex((await plan()).projects[0]!.servers[0]!.outage!, /the last changes/);
});

test.serial("a volume that gets attached during its copy is refused", async (t) => {
  const { old, plan, web, world } = await start(t);
  const spare = addVolume(old, { name: "spare", project_id: "admin", size: 1 });
  const planned = await plan();
  world.cloud.losesAnswer = (request) => {
    if (request.includes('"spare"')) spare.attachments = [{ server_id: web.id }];
    return false;
  };
  await t.throwsAsync(world.run(planned), { message: /^spare is attached to a server in old now/ });
});
