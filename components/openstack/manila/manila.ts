import type { Service } from "../../core/service";
import { localUrl } from "../../core/url";
import { hasEnvironment, packagedFile } from "../../release/environment";
import { FILE_POOLS } from "../../shared/ceph-mds/ceph-mds";
import { apiService } from "../api";
import {
  authtokenSection,
  callTimeout,
  databaseSection,
  keystoneUrl,
  policyFile,
  policyPath,
  rabbitSection,
  transportUrl,
} from "../oslo";
import { tempest } from "./tempest";
import { unfinished } from "./unfinished";

const PORT = 8786;
/** Of the backend and of its share type. */
export const BACKEND = "cephfs";

/** The calls that create or show a share's key. Any key of Ceph 18 can be forged into an administrator's (CVE-2025-30156). */
const WITH_KEYS = [
  "share:access_get_all",
  "share:allow_access",
  "share_access_rule:get",
  "share_access_rule:index",
  "share_access_rule:update",
];

const api = apiService({
  name: "manila",
  why: "API and scheduler are stateless",
  whenItDies: "the other controllers take over. Mounted shares keep working",
  health: "/healthcheck",
  memoryMiB: 350,
  operations: {
    backup: { tables: ["manila.shares"] },
    purge: [{ account: "manila", command: "manila-manage db purge {days}" }],
    notices: { script: "manila/notices.sh" },
  },
  tempest,
  packages: ["manila-api", "manila-scheduler"],
  panels: { package: "python3-manila-ui", file: "_80_manila_project_add_share_panel_group.py" },
  needs: ["rabbitmq"],
  apis: [
    {
      port: PORT,
      purpose: "Shared File Systems API",
      endpoint: { type: "sharev2", description: "OpenStack Shared File Systems", path: "/v2" },
      // The dashboard shows its pages only with this one.
      secondEndpoint: {
        type: "share",
        description: "OpenStack Shared File Systems, version 1",
        path: "/v1/$(project_id)s",
        until: "2025.1",
      },
      uwsgi: {
        unit: "manila-api",
        program: "manila-wsgi",
        preload: ["manila.wsgi.wsgi"],
        loadPolicy: "import manila.policy; manila.policy.init()",
      },
    },
  ],
  daemons: ["manila-scheduler"],
  restarts: {
    what: "Manila's scheduler",
    notice: "a share that is created at that moment may end in an error",
    apiCallsMayFail: true,
  },
  files: () =>
    policyFile("manila", Object.fromEntries(WITH_KEYS.map((rule) => [rule, "role:admin"]))),
  schema: ["manila-manage db sync"],
  options: { namespaces: ["manila", "oslo.service.wsgi"] },
  conf: (cloud, host) => ({
    DEFAULT: {
      ...(hasEnvironment(cloud) && {
        api_paste_config: packagedFile(cloud, "manila/api-paste.ini"),
      }),
      default_share_type: BACKEND,
      enabled_share_protocols: "CEPHFS",
      host: host.name,
      state_path: "/var/lib/manila",
      transport_url: transportUrl(cloud, "manila"),
      ...callTimeout(cloud),
    },
    database: databaseSection(cloud, "manila"),
    keystone_authtoken: authtokenSection(cloud, "manila"),
    oslo_concurrency: { lock_path: "/var/lib/manila" },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
  }),
});

export const manila: Service = {
  ...api,
  rare: true,
  unfinished,
  impacts: [
    ...api.impacts,
    {
      files: [policyPath("manila")],
      how: "restarts",
      what: "Manila's scheduler, with new rules for access",
      turns: true,
      notice:
        "only administrators can create and read the keys of shares. Existing keys and mounted shares keep working",
      apiCallsMayFail: true,
    },
  ],
  dashboard: ['OPENSTACK_MANILA_FEATURES = {"enabled_share_protocols": ["CephFS"]}'],
  inCeph: {
    application: "cephfs",
    pools: FILE_POOLS,
    capabilities: { mon: "allow r", mgr: "allow rw" },
  },
  stages: {
    ...api.stages,
    verify: {
      content: ({ cloud, host }) => ({
        params: {
          identity: keystoneUrl(cloud, "internal"),
          name: BACKEND,
          types: localUrl(cloud, host, PORT, "/v2/types"),
        },
        secrets: ["keystone-admin"],
        script: "manila/share-type.sh",
      }),
    },
  },
};
