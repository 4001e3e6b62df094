import type { Service } from "../../core/service";
import { keyringFile } from "../../shared/ceph-client/ceph-client";
import { apiService } from "../api";
import { authtokenSection, cacheSection, databaseSection } from "../oslo";
import { tempest } from "./tempest";

const PORT = 9292;

export const glance: Service = apiService({
  name: "glance",
  why: "stateless: images are in Ceph, their metadata in the database",
  whenItDies: "HAProxy uses the others. An upload through it fails",
  health: "/healthcheck",
  memoryMiB: 130,
  tempest,
  packages: ["glance-api", "python3-rbd"],
  needs: ["ceph-client"],
  apis: [
    {
      port: PORT,
      purpose: "Image API",
      unit: "glance-api",
      patient: true,
      endpoint: { type: "image", description: "OpenStack Image" },
    },
  ],
  daemons: ["glance-api"],
  restarts: {
    what: "Glance's API",
    notice:
      "uploads and downloads through it fail. HAProxy sends the next requests to the other controllers",
    apiCallsMayFail: true,
  },
  file: "/etc/glance/glance-api.conf",
  files: keyringFile("glance", "glance"),
  // Metadata definitions that are there stay as they are.
  schema: ["glance-manage db_sync", "glance-manage db_load_metadefs"],
  options: {
    namespaces: ["glance.api"],
    unlisted: ["glance_store", "os_glance_staging_store", "os_glance_tasks_store", "rbd"],
  },
  conf: (cloud, { addresses: { management } }) => ({
    DEFAULT: {
      bind_host: management,
      bind_port: PORT,
      enabled_backends: "rbd:rbd",
      // By web-download, users could have Glance fetch pages of the management network, and by glance-direct fill the controllers' disks.
      enabled_import_methods: "[]",
      // So that Cinder and Nova make copies of an image in Ceph instead of fetching it.
      show_image_direct_url: true,
      // Of each project, as many as Cinder gives it for volumes. They share the disks.
      user_storage_quota: "1000GB",
      workers: cloud.workers.apiProcesses,
    },
    cache: cacheSection(cloud),
    database: databaseSection(cloud, "glance"),
    glance_store: { default_backend: "rbd" },
    keystone_authtoken: authtokenSection(cloud, "glance"),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    os_glance_staging_store: { filesystem_store_datadir: "/var/lib/glance/staging" },
    os_glance_tasks_store: { filesystem_store_datadir: "/var/lib/glance/tasks" },
    paste_deploy: { flavor: "keystone" },
    rbd: {
      rbd_store_ceph_conf: "/etc/ceph/ceph.conf",
      rbd_store_pool: "images",
      rbd_store_user: "glance",
      // Zeros take no space.
      rbd_thin_provisioning: true,
    },
  }),
});
