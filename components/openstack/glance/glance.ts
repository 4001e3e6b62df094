import type { Service, ServiceFiles, StagePlan } from "../../core/service";
import { peerUrl, vipUrl } from "../../core/url";
import { listenAddress } from "../../core/ports";
import { keyringFile } from "../../shared/ceph-client/ceph-client";
import { apiService } from "../api";
import {
  authtokenSection,
  cacheSection,
  databaseSection,
  keyManagerSections,
  policyFile,
  policyPath,
} from "../oslo";
import { IMPORT_PATHS, importFiles, STAGING } from "./import";
import { tempest } from "./tempest";
import { clusterOf } from "../../shared/ceph-client/cluster";
import { type IniSections, lines } from "../../util/render";
import type { Cloud } from "../../config";
import { hostsWith, presentHosts } from "../../config";
import { TURN_SECONDS } from "../../core/document";

const PORT = 9292;

/** Glance's own list, and the header that the dashboard adds to all requests. Without it, the browser refuses to upload an image. */
const BROWSER_HEADERS =
  `Accept-Encoding Content-MD5 X-Auth-Token X-Identity-Status X-Image-Meta-Checksum X-OpenStack-Request-ID X-Roles X-Service-Catalog
  X-Storage-Token X-Tenant-Id X-User-Id X-CSRFToken`.split(/\s+/);

const MOUNTED = "/etc/systemd/system/glance-api.service.d/folder.conf";

const api = apiService({
  name: "glance",
  why: "stateless: images are in Ceph, their metadata in the database",
  whenItDies: "HAProxy uses the others. An upload through it fails",
  health: "/healthcheck",
  memoryMiB: 130,
  operations: {
    backup: { tables: ["glance.images"] },
    // The table images stays: a user could take the id of a deleted public image.
    purge: [
      {
        account: "glance",
        command: "glance-manage db purge --age_in_days {days} --max_rows 10000",
      },
    ],
  },
  tempest,
  packages: ["glance-api", "python3-rbd"],
  needs: ["ceph-client"],
  apis: [
    {
      port: PORT,
      purpose: "Image API",
      unit: "glance-api",
      // Glance passes an import to another controller without a certificate.
      protection: { by: "proxy", login: "a token" },
      patient: true,
      slots: ({ workers }) => workers.apiProcesses * workers.apiThreads,
      transfers: "^/v2/images/[^/]+/(file|stage)$",
      endpoint: { type: "image", description: "OpenStack Image" },
    },
  ],
  writes: ({ glance: { folder } }) => (folder ? [folder] : []),
  daemons: ["glance-api"],
  restarts: {
    what: "Glance's API",
    notice:
      "uploads and downloads through it fail. HAProxy sends the next requests to the other controllers",
    apiCallsMayFail: true,
  },
  file: "/etc/glance/glance-api.conf",
  files: (cloud) => ({
    ...keyringFile(cloud, "glance", "glance"),
    ...folderFiles(cloud),
    ...importFiles(cloud, PORT),
    // A user could name the data of another project's image. Nova sends its token with the user's.
    ...policyFile("glance", { add_image_location: "role:service or service_roles:service" }),
  }),
  // Its user can have any name. No other key there can be rotated.
  paths: ["/etc/ceph/ceph.client.*", ...IMPORT_PATHS, policyPath("glance")],
  // Metadata definitions that are there stay as they are.
  schema: ["glance-manage db_sync", "glance-manage db_load_metadefs"],
  options: {
    namespaces: ["glance.api"],
    unlisted: [
      "glance_store",
      "image_import_opts",
      "os_glance_staging_store",
      "os_glance_tasks_store",
      "rbd",
    ],
    named: ({ ceph }) => (ceph.enabled ? [] : ["file"]),
  },
  conf: (cloud, host) => ({
    DEFAULT: {
      bind_host: listenAddress(cloud, host),
      bind_port: PORT,
      // Glance would read a whole snapshot for its hash, and meanwhile refuse to delete it.
      do_secure_hash: false,
      enabled_backends: `${store(cloud)}:${store(cloud)}`,
      enabled_import_methods: `[glance-direct${cloud.glance.webDownload ? ",web-download" : ""}]`,
      // So that Cinder and Nova make copies of an image in Ceph instead of fetching it.
      show_image_direct_url: cloud.ceph.enabled,
      // Of each project, as many as Cinder gives it for volumes. They share the disks.
      user_storage_quota: "1000GB",
      // The others pass an import to the controller that has its data.
      worker_self_reference_url: peerUrl(cloud, host.addresses.management, PORT),
      workers: cloud.workers.apiProcesses,
    },
    // For signed images, and those of encrypted volumes.
    ...keyManagerSections(cloud),
    cache: cacheSection(cloud, host),
    cors: { allow_headers: BROWSER_HEADERS.join(), allowed_origin: vipUrl(cloud, "public") },
    database: databaseSection(cloud, "glance"),
    glance_store: { default_backend: store(cloud) },
    // Ceph clones only raw images.
    ...(cloud.ceph.enabled && {
      image_import_opts: { image_import_plugins: "[image_conversion]" },
    }),
    keystone_authtoken: authtokenSection(cloud, "glance"),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    os_glance_staging_store: { filesystem_store_datadir: STAGING },
    os_glance_tasks_store: { filesystem_store_datadir: "/var/lib/glance/tasks" },
    paste_deploy: { flavor: "keystone" },
    [store(cloud)]: storeSection(cloud),
  }),
});

const store = ({ ceph }: Cloud): string => (ceph.enabled ? "rbd" : "file");

function storeSection(cloud: Cloud): IniSections[string] {
  if (!cloud.ceph.enabled)
    return { filesystem_store_datadir: cloud.glance.folder ?? "/var/lib/glance/images" };
  const { conf, pools, users } = clusterOf(cloud);
  return {
    rbd_store_ceph_conf: conf,
    rbd_store_pool: pools.images,
    rbd_store_user: users.glance,
    // Zeros take no space.
    rbd_thin_provisioning: true,
  };
}

/** Without its mount, Glance would write images to the folder below. */
function folderFiles({ glance: { folder } }: Cloud): ServiceFiles {
  if (!folder) return {};
  return {
    [MOUNTED]: {
      content: lines(
        "[Unit]",
        `RequiresMountsFor=${folder}`,
        "",
        "[Service]",
        `ExecStartPre=/usr/bin/test -d ${folder}/.openstack-ha`,
      ),
    },
  };
}

const configure: StagePlan = {
  content: (target) => {
    const { folder } = target.cloud.glance;
    const controllers = presentHosts(hostsWith(target.cloud, "controller")).map(({ name }) => name);
    return {
      ...api.stages.configure!.content(target),
      ...(folder && {
        params: { controllers, folder },
        script: "glance/folder.sh",
        timeout: TURN_SECONDS,
      }),
    };
  },
};

export const glance: Service = {
  ...api,
  // For imports. A lab's image has them through Cinder and Ceph.
  extraPackages: ({ cloud }) => (cloud ? ["e2fsprogs", "qemu-utils"] : []),
  stages: { ...api.stages, configure },
};
