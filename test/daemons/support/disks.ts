import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { RUNNER } from "../../../components/core/document";
import { DISK_PACKAGES } from "../../../components/operations/disks/disks";
import { capabilities } from "../../../components/shared/ceph-client/cluster";
import { quoted } from "../../../components/util/text";
import { type Options, parsedCloud } from "../../fixtures/config/fixtures";
import { development } from "../../unit/support/clouds";
import type { Image } from "../../unit/support/image";
import { planOf } from "../../unit/support/plan";
import { documentsOn } from "../../unit/support/rendered";
import { until } from "./member";
import { filesOnly, hostImage, secretOf, startDaemon } from "./planned";

type Things = Record<string, Record<string, unknown>>;

const own = (name: string): string => fs.readFileSync(path.join(__dirname, name), "utf8");
const CONFS = "/etc/openstack-ha/server-backup/job.json /etc/openstack-ha/undelete.json";
export const RESTIC = "/etc/openstack-ha/server-backup/restic/run";

/** A controller with the jobs on disks, a real Ceph and restic, and a stand-in for the APIs. */
export class Disks {
  readonly cloud = {
    domains: { default: { id: "default", name: "Default" } },
    projects: { p1: { id: "p1", name: "shop", domain_id: "default" } } as Things,
    secrets: {} as Record<string, string>,
    servers: {} as Things,
    volumes: {} as Things,
  };

  private constructor(readonly image: Image) {}

  static async start(more: Options = {}, osdGiB = 4): Promise<Disks> {
    const options = {
      ...development.options,
      serverBackups: { repository: "/tmp/repository" },
      ...more,
    };
    const [plan, cloud] = [await planOf(options), parsedCloud(options, "dev")];
    const image = await hostImage(plan, "ctl1", (image) => {
      image.install([...DISK_PACKAGES, "fuse3", "python3-fusepy", "restic"]);
      for (const document of documentsOn(plan, "ctl1"))
        if (
          document.files &&
          ["second-site", "server-backup", "undelete"].includes(document.step.service)
        )
          image.must(RUNNER, filesOnly(document));
      const { mgr, mon, osd } = capabilities(cloud).cinder;
      const words = [secretOf(plan, "ctl1", "ceph-cinder"), mon!, mgr!, osd!].map(quoted).join(" ");
      image.must(
        `cat >/tmp/ceph.sh; OSD_BYTES=${osdGiB * 2 ** 30} bash /tmp/ceph.sh ${words}`,
        own("ceph.sh"),
      );
      image.must(
        `ip address add ${cloud.vips.internal}/32 dev lo; ${RESTIC} init; cat >/tmp/apis.py`,
        own("disk_apis.py"),
      );
      startDaemon(image, "apis", "python3 /tmp/apis.py");
    });
    const disks = new Disks(image);
    disks.configure(
      '.login.auth_url = "http://127.0.0.1:5000/v3" | .authority = null | .time_factor = 0.1',
    );
    disks.save();
    await until("the APIs", () => image.run("curl -sf 127.0.0.1:5000/v3/projects").status === 0);
    return disks;
  }

  /** With a filter of jq. */
  configure(filter: string): void {
    this.image.must(
      `for file in ${CONFS}; do text=$(jq ${quoted(filter)} $file); echo "$text" >$file; done`,
    );
  }

  save(): void {
    this.image.must(
      "cat >/tmp/new.json; mv /tmp/new.json /tmp/cloud.json",
      JSON.stringify(this.cloud),
    );
  }

  /** Runs Python with `volumes`, `vms` and `images`, and the functions below. */
  python(code: string): string {
    return this.image
      .must(
        "python3",
        `import hashlib, os, rados, rbd
cluster = rados.Rados(conffile="/etc/ceph/ceph.conf"); cluster.connect()
volumes, vms, images = map(cluster.open_ioctx, ("volumes", "vms", "images"))
MIB, GIB = 2**20, 2**30
def write(pool, name, *extents):
    with rbd.Image(pool, name) as image:
        for offset, length in extents: image.write(os.urandom(length), offset)
def digest(pool, name):
    with rbd.Image(pool, name, read_only=True) as image:
        found, total = set(), hashlib.sha256()
        image.diff_iterate(0, image.size(), None, lambda offset, length, _: found.update(range(offset // MIB, (offset + length - 1) // MIB + 1)))
        for i in sorted(found):
            if (data := image.read(i * MIB, MIB)) != bytes(MIB): total.update(b"%d %s" % (i, data))
        return total.hexdigest()
${code}`,
      )
      .trim();
  }

  digest(pool: string, name: string): string {
    return this.python(`print(digest(${pool}, "${name}"))`);
  }

  /** Only its record. */
  record(name: string, more: object = {}): string {
    const id = randomUUID();
    this.cloud.volumes[id] = {
      ...{
        id,
        name,
        size: 1,
        status: "available",
        encrypted: false,
        multiattach: false,
        attachments: [],
        metadata: {},
      },
      ...{ created_at: "2026-01-01T00:00:00.000000", volume_type: "ceph", migration_status: null },
      "os-vol-host-attr:host": "ctl1@ceph#ceph",
      "os-vol-mig-status-attr:name_id": null,
      "os-vol-tenant-attr:tenant_id": "p1",
      ...more,
    };
    return id;
  }

  volume(name: string, size = 1, more: object = {}): string {
    const id = this.record(name, { size, ...more });
    this.python(`rbd.RBD().create(volumes, "volume-${id}", ${size} * GIB)`);
    this.save();
    return id;
  }

  /** One that is off, with a clone of an image as its disk. */
  server(name: string, volumes: readonly string[] = []): string {
    const id = randomUUID();
    this.cloud.servers[id] = {
      ...{
        id,
        name,
        tenant_id: "p1",
        user_id: "u1",
        status: "SHUTOFF",
        created: "2026-01-01T00:00:00Z",
        metadata: {},
      },
      ...{ image: { id: "debian" }, flavor: { disk: 1, ephemeral: 0 }, key_name: null },
      "OS-EXT-SRV-ATTR:host": "cmp1",
      "OS-EXT-SRV-ATTR:root_device_name": "/dev/vda",
      locked: false,
      "OS-EXT-STS:power_state": 4,
      "OS-EXT-STS:task_state": null,
      "OS-EXT-STS:vm_state": "stopped",
      "OS-SRV-USG:launched_at": "2026-01-01T00:00:00.000000",
      "os-extended-volumes:volumes_attached": volumes.map((each) => ({ id: each })),
    };
    for (const each of volumes)
      Object.assign(this.cloud.volumes[each]!, {
        status: "in-use",
        attachments: [{ server_id: id, device: "/dev/vdb" }],
      });
    this.python(`rbd.RBD().create(images, "${id}", GIB); write(images, "${id}", (0, 9 * MIB))
with rbd.Image(images, "${id}") as image: image.create_snap("snap")
rbd.RBD().clone(images, "${id}", "snap", vms, "${id}_disk")`);
    this.save();
    return id;
  }

  /** Gives it a key, and a header for that. */
  encrypt(id: string): string {
    const [secret, key] = [randomUUID(), randomUUID().replaceAll("-", "")];
    this.cloud.secrets[secret] = key;
    Object.assign(this.cloud.volumes[id]!, { encrypted: true, encryption_key_id: secret });
    this.save();
    this.image.must(`set -e; rbd rm --no-progress volumes/volume-${id}
qemu-img create -q -f luks --object secret,id=key,data=${key} -o key-secret=key,iter-time=100 /tmp/luks 1G
rbd import --no-progress /tmp/luks volumes/volume-${id}`);
    return key;
  }

  /** A command of qemu-io, on what a guest would see. */
  inside(id: string, key: string, command: string, pool = "volumes"): string {
    const disk = `driver=luks,key-secret=key,file.driver=rbd,file.pool=${pool},file.image=volume-${id}`;
    return this.image.must(
      `qemu-io --object secret,id=key,data=${key} --image-opts ${disk} -c '${command}'`,
    );
  }
}
