import { type Cloud, otherControllers } from "../../config";
import { type Check, withParams } from "../../core/document";
import { type IniSections, programUnit, secret, unitPath } from "../../util/render";
import { PROXIED, type Service, tcp } from "../../core/service";
import { localUrl, peerUrl, vipUrl } from "../../core/url";
import { listenAddress } from "../../core/ports";
import { cephConf } from "../../shared/ceph-client/ceph-client";
import { KEYSTONE_PORT, keystoneUrl, loginOf } from "../oslo";
import { tempest } from "./tempest";

const NAME = "object-storage";
const UNIT = "openstack-ha-radosgw";
/** The standard SCS wants S3 at the port of Swift. */
const PORT = 8080;
const HEALTH = "/swift/healthcheck";
/** A change of ceph.conf would restart Ceph. */
const CONF = "/etc/ceph/radosgw.conf";
const FILES = [CONF, unitPath(UNIT)];
/** It may work on the buckets of all projects. */
const ADMIN_ROLE = "ResellerAdmin";
const POOLS = [
  ".rgw.root",
  ...["buckets.data", "buckets.index", "buckets.non-ec", "control", "log", "meta"].map(
    (name) => `default.rgw.${name}`,
  ),
];

const check: Check = (cloud, host) => ({
  params: {
    units: [`${UNIT}.service`],
    urls: [localUrl(cloud, host, PORT, HEALTH)],
  },
  verify: "lib/verify-api.sh",
});

/** Ceph's RADOS gateway. */
export const objectStorage: Service = {
  name: NAME,
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  rare: true,
  mode: "active/active",
  manager: "systemd",
  why: "stateless: buckets are in Ceph",
  whenItDies: "HAProxy uses the others. An upload through it fails",
  health: HEALTH,
  memoryMiB: 150,
  tempest,
  packages: ["radosgw"],
  ownUnits: [`${UNIT}.service`],
  masked: ["radosgw.service"],
  ports: [tcp(PORT, "S3 and Swift APIs", PROXIED)],
  needsAdmin: "it reads users' keys for S3 from Keystone",
  frontends: [
    {
      name: NAME,
      port: PORT,
      vips: ["internal", "public"],
      mode: "http",
      patient: true,
      signedUrls: true,
      unit: UNIT,
      check: HEALTH,
      endpoint: {
        type: "object-store",
        description: "Object Storage",
        path: "/swift/v1/AUTH_$(project_id)s",
      },
      secondEndpoint: { type: "s3", description: "S3" },
    },
  ],
  inCeph: {
    application: "rgw",
    pools: POOLS,
    capabilities: {
      mon: "allow r",
      mgr: "allow r",
      osd: POOLS.map((pool) => `allow rwx pool=${pool}`).join(", "),
    },
  },
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "Ceph's gateway",
      turns: true,
      notice:
        "uploads and downloads through it fail. HAProxy sends the next requests to the other controllers",
      apiCallsMayFail: true,
    },
  ],
  check,
  needs: ["ceph", "ceph-client"],
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: {
          [CONF]: { content: conf(cloud, listenAddress(cloud, host)), mode: "0600" },
          [unitPath(UNIT)]: {
            content: programUnit(
              "Ceph's gateway for S3 and Swift",
              `/usr/bin/radosgw -f --conf %d/ceph.conf --name client.${NAME}`,
              // The account ceph could read the disks of a storage host.
              "DynamicUser=yes",
              `LoadCredential=ceph.conf:${CONF}`,
              `RuntimeDirectory=${UNIT}`,
              "LimitNOFILE=65535",
            ),
          },
        },
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          files: FILES,
          others: otherControllers(cloud, host).map((address) =>
            peerUrl(cloud, address, PORT, HEALTH),
          ),
        }),
        script: "lib/start-units.sh",
      }),
    },
    verify: {
      content: ({ cloud }) => ({
        params: { identity: keystoneUrl(cloud, "internal"), role: ADMIN_ROLE },
        secrets: [NAME],
        script: `${NAME}/role.sh`,
      }),
    },
  },
};

function conf(cloud: Cloud, address: string): IniSections {
  return {
    global: cephConf(cloud).global!,
    client: {
      // HAProxy logs the requests.
      debug_rgw: 0,
      debug_rgw_access: 0,
      key: secret(`ceph-${NAME}`),
      log_to_file: false,
      log_to_stderr: true,
      // Else it takes a host name in a request for that of a bucket.
      ...(cloud.tls && { rgw_dns_name: cloud.tls.name, rgw_trust_forwarded_https: true }),
      rgw_enable_apis: "s3, swift",
      rgw_frontends: `beast endpoint=${address}:${PORT}`,
      rgw_keystone_accepted_admin_roles: ADMIN_ROLE,
      rgw_keystone_accepted_roles: "admin, member",
      rgw_keystone_admin_domain: "Default",
      rgw_keystone_admin_password: loginOf(cloud, NAME).password,
      rgw_keystone_admin_project: "service",
      rgw_keystone_admin_user: loginOf(cloud, NAME).username,
      rgw_keystone_api_version: 3,
      // Each project has its own names for buckets.
      rgw_keystone_implicit_tenants: true,
      rgw_keystone_url: vipUrl(cloud, "internal", KEYSTONE_PORT),
      // Swift's limits for metadata.
      rgw_max_attr_name_len: 64,
      rgw_max_attr_size: 1024,
      rgw_max_attrs_num_in_req: 32,
      rgw_s3_auth_use_keystone: true,
      rgw_swift_account_in_url: true,
      rgw_swift_enforce_content_length: true,
      rgw_swift_versioning_enabled: true,
      // Of each project, as for images and volumes.
      rgw_user_default_quota_max_size: 1000 * 1024 ** 3,
      run_dir: `/run/${UNIT}`,
    },
  };
}
