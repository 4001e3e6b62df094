import { PYTHON_PATH, scriptFile } from "../../core/document";
import { lines, uuidFor, type IniSections } from "../../util/render";
import type { Service } from "../../core/service";
import { hasEnvironment, packagedFile } from "../../release/environment";
import { boundedFolder, boundedPaths } from "../../security/sandbox";
import { keyringFile, listPool, startWithCeph } from "../../shared/ceph-client/ceph-client";
import { apiService } from "../api";
import { sharedLocks } from "../cinder-backends/attaching";
import {
  accountSection,
  authtokenSection,
  callTimeout,
  coordinationSection,
  databaseSection,
  keyManagerSections,
  rabbitSection,
  serviceUserSection,
  transportUrl,
} from "../oslo";

import { tempest } from "./tempest";
import { clusterOf } from "../../shared/ceph-client/cluster";
import { BACKEND, cephBackends, volumeTypes } from "../../config/backends";
import type { Cloud, HostConfig } from "../../config";
import { unfinished } from "./unfinished";
import { usage } from "./usage";

export const CINDER_PORT = 8776;

const HOST_MANAGER = `${PYTHON_PATH}/cinder_hosts.py`;
export const CONVERSION = "/var/lib/cinder/conversion";
const WITH_CEPH = "/etc/systemd/system/cinder-volume.service.d/ceph.conf";

/**
 * Properties of a volume's image that an upload leaves out: Cinder's own list, and those that Glance reserves. Cinder 2025.1 drops the
 * latter too late, and Glance's client refuses the upload if no other is left (Cinder's bug 2144550).
 */
const NOT_UPLOADED =
  `checksum container_format disk_format image_id image_name min_disk min_ram name size
  img_signature img_signature_certificate_uuid img_signature_hash_method img_signature_key_type signature_verified
  os_glance_failed_import os_glance_import_task os_glance_importing_to_stores os_glance_stage_host`.split(
    /\s+/,
  );

/** Debian's packages of Cinder bring them. Only `volumeBackends` needs any. */
export const ISCSI_UNITS = ["iscsid.socket", "open-iscsi.service", "tgt.service"];

export const LOCK_FOLDER = {
  "/var/lib/cinder/tmp": { owner: "cinder", group: "cinder", mode: "0750" },
};

export const CINDER_OPTIONS = {
  namespaces: ["cinder"],
  unlisted: ["nova", "service_user"],
  named: cephBackends,
};

const api = apiService({
  name: "cinder",
  why: "volumes are in Ceph, so each controller can work on all of them. Locks in the database prevent conflicts",
  whenItDies: "the other controllers take over",
  health: "/healthcheck, and scheduler and volume service have reported lately",
  memoryMiB: 280,
  operations: {
    backup: { tables: ["cinder.snapshots", "cinder.volumes"] },
    purge: [{ account: "cinder", command: "cinder-manage db purge {days}" }],
    usage,
  },
  tempest,
  packages: ["cinder-api", "cinder-scheduler", "cinder-volume", "python3-rbd"],
  disabled: ISCSI_UNITS,
  needs: ["ceph-client", "rabbitmq"],
  startsAfter: ["restore.start"],
  apis: [
    {
      port: CINDER_PORT,
      purpose: "Block Storage API",
      // The type that both older and newer clients find.
      endpoint: { type: "volumev3", description: "OpenStack Block Storage", path: "/v3" },
      uwsgi: {
        unit: "cinder-api",
        program: "cinder-wsgi",
        preload: ["cinder.wsgi.wsgi"],
        loadPolicy: "import cinder.policy; cinder.policy.init()",
      },
    },
  ],
  privileged: ["cinder-volume"],
  needsAdmin: "nova-manage repairs the attachments of all projects with it",
  daemons: ["cinder-scheduler", "cinder-volume"],
  restarts: {
    what: "Cinder's scheduler and volume service",
    notice: "a volume that is created or moved at that moment may end in an error",
    apiCallsMayFail: true,
  },
  files: (cloud) => ({
    [HOST_MANAGER]: { content: scriptFile("cinder/cinder_hosts.py") },
    ...(cloud.ceph.enabled && {
      ...keyringFile(cloud, "cinder", "cinder"),
      ...boundedFolder(cloud, "cinder-volume", CONVERSION, "cinder"),
      [WITH_CEPH]: { content: lines("[Service]", startWithCeph(cloud, "volumes")) },
    }),
  }),
  paths: [
    HOST_MANAGER,
    "/etc/ceph/ceph.client.cinder.keyring",
    WITH_CEPH,
    ...boundedPaths("cinder-volume"),
  ],
  idle: ({ ceph }) => (ceph.enabled ? [] : ["cinder-volume"]),
  directories: LOCK_FOLDER,
  check: (cloud) => ({ backends: cephBackends(cloud) }),
  upgrade: {
    migrate: ["cinder-manage db online_data_migrations"],
    // It looks for data from before 2018, and fails for any volume whose creation has failed or is under way.
    obsoleteChecks: ["Service UUIDs"],
  },
  schema: ["cinder-manage db sync"],
  options: CINDER_OPTIONS,
  conf: cinderConf,
});

/**
 * All volume services take their work from one queue. One that doesn't reach Ceph would keep its share, so the watchdog ends it, and it
 * starts when Ceph answers.
 */
export const cinder: Service = {
  ...api,
  unfinished,
  departure: { forget: "cinder/forget.sh" },
  when: (cloud) => volumeTypes(cloud).length > 0,
  watched: {
    "cinder-volume.service": { seconds: 60, needs: (cloud) => listPool(cloud, "volumes") },
  },
};

export function cinderConf(
  cloud: Cloud,
  host: Pick<HostConfig, "addresses" | "name">,
): IniSections {
  return {
    ...keyManagerSections(cloud),
    DEFAULT: {
      // Clients name a server's zone for its volume. All volumes are in the zone nova, and attach in any.
      allow_availability_zone_fallback: true,
      // All volume services under one name: each may work on every volume.
      cluster: BACKEND,
      // Without a type, a volume would go to any backend.
      ...(cloud.content.enabled &&
        volumeTypes(cloud).length > 1 && { default_volume_type: volumeTypes(cloud)[0]! }),
      enabled_backends: cephBackends(cloud).join(),
      glance_catalog_info: "image:glance:internalURL",
      ...(!hasEnvironment(cloud) && { glance_core_properties: NOT_UPLOADED.join() }),
      host: host.name,
      my_ip: host.addresses.management,
      scheduler_host_manager: "cinder_hosts.HostManager",
      ...(hasEnvironment(cloud) && {
        rootwrap_config: packagedFile(cloud, "cinder/rootwrap.conf"),
      }),
      transport_url: transportUrl(cloud, "cinder"),
      ...callTimeout(cloud),
    },
    ...cephSections(cloud),
    coordination: coordinationSection(cloud, "cinder"),
    database: databaseSection(cloud, "cinder"),
    keystone_authtoken: authtokenSection(cloud, "cinder"),
    nova: { ...accountSection(cloud, "nova"), interface: "internal" },
    ...sharedLocks(cloud, host),
    oslo_concurrency: { lock_path: "/var/lib/cinder/tmp" },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    // Otherwise any role in a project, also reader, may change its volumes.
    oslo_policy: { enforce_new_defaults: true },
    service_user: serviceUserSection(cloud, "cinder"),
  };
}

function cephSections(cloud: Cloud): IniSections {
  const { conf, pools, tiers, users } = clusterOf(cloud);
  return Object.fromEntries(
    cephBackends(cloud).map((name) => [
      name,
      {
        rbd_ceph_conf: conf,
        rbd_pool: tiers.find((tier) => tier.name === name)?.pool ?? pools.volumes,
        rbd_secret_uuid: uuidFor(cloud, "ceph-cinder"),
        rbd_user: users.cinder,
        report_discard_supported: true,
        volume_backend_name: name,
        volume_driver: "cinder.volume.drivers.rbd.RBDDriver",
      },
    ]),
  );
}
