import { scriptFile } from "../../core/document";
import { secret } from "../../util/render";
import type { Service, ServiceFiles } from "../../core/service";
import { hasEnvironment, packagedFile } from "../../release/environment";
import { others } from "../../secrets/versions";
import { trustText } from "../../security/identities";
import { offersTls } from "../../core/tls-stages";
import { apiService } from "../api";
import {
  accountSection,
  apisOnly,
  authtokenSection,
  databaseSection,
  keystoneUrl,
  PROJECT_MEMBER,
  policyFile,
  policyPath,
  rabbitSection,
  transportUrl,
} from "../oslo";
import { tempest } from "./tempest";
import { unfinished } from "./unfinished";

const PORT = 8004;
const AUTHORITY = "/etc/heat/authority.pem";

const service = apiService({
  name: "heat",
  why: "stateless: stacks are in the database, and the engines share their queues",
  whenItDies: "the other controllers take over. A stack that it was working on fails",
  health: "/healthcheck",
  // Not heat-api-cfn: Debian's Keystone refuses the signatures of its URLs since OSSA-2025-002.
  memoryMiB: 400,
  operations: {
    backup: { tables: ["heat.stack"] },
    purge: [{ account: "heat", command: "heat-manage purge_deleted -g days {days}" }],
  },
  tempest,
  packages: ["heat-api", "heat-engine"],
  panels: {
    package: "python3-heat-dashboard",
    file: "_1610_project_orchestration_panel.py",
  },
  needs: ["rabbitmq"],
  apis: [
    {
      port: PORT,
      purpose: "Orchestration API",
      endpoint: {
        type: "orchestration",
        description: "OpenStack Orchestration",
        // Keystone takes $ for %, which the provider refuses in a URL.
        path: "/v1/$(project_id)s",
      },
      uwsgi: { unit: "heat-api", program: "heat-wsgi-api", preload: ["heat.api.openstack.wsgi"] },
    },
  ],
  daemons: ["heat-engine"],
  environment: apisOnly,
  restarts: {
    what: "Heat's engine",
    notice: "a stack that it is working on fails. `openstack stack update --existing` completes it",
    apiCallsMayFail: true,
  },
  options: { namespaces: ["heat.common.config", "heat.common.crypt"], unlisted: ["trustee"] },
  conf: (cloud) => ({
    DEFAULT: {
      auth_encryption_key: secret("heat-encryption"),
      default_deployment_signal_transport: "HEAT_SIGNAL",
      default_software_config_transport: "POLL_SERVER_HEAT",
      // Its own default needs heat-api-cfn.
      default_user_data_format: "RAW",
      // The API waits while the engine validates a large template.
      rpc_response_timeout: 600,
      num_engine_workers: cloud.workers.rpc,
      region_name_for_services: cloud.region,
      // Servers reach only the public address.
      server_keystone_endpoint_type: "public",
      stack_domain_admin: "heat_domain_admin",
      stack_domain_admin_password: secret("heat-domain-admin"),
      stack_user_domain_name: "heat",
      transport_url: transportUrl(cloud, "heat"),
    },
    clients: { ...(cloud.tls?.authority && { ca_file: AUTHORITY }), endpoint_type: "internalURL" },
    // Where servers send their signals. Heat itself connects to it for an OS::Heat::Stack.
    clients_heat: { endpoint_type: "publicURL" },

    clients_keystone: { auth_uri: keystoneUrl(cloud, "internal") },
    database: databaseSection(cloud, "heat"),
    keystone_authtoken: authtokenSection(cloud, "heat"),
    oslo_concurrency: { lock_path: "/var/lib/heat/tmp" },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    ...(hasEnvironment(cloud) && {
      paste_deploy: { api_paste_config: packagedFile(cloud, "heat/api-paste.ini") },
    }),
    // A trust is its scope. With a project too, each update of a stack fails.
    trustee: Object.fromEntries(
      // Never the stand-in: a trust names its user.
      Object.entries({
        ...accountSection(cloud, "heat"),
        password: secret("heat"),
        username: "heat",
      }).filter(([key]) => !key.startsWith("project_")),
    ),
  }),
  files: (cloud): ServiceFiles => ({
    // Heat opens both to readers. A check changes a stack's state, and a signal can add or delete servers.
    ...policyFile("heat", {
      "actions:check": PROJECT_MEMBER,
      "resource:signal": `(${PROJECT_MEMBER}) or (role:heat_stack_user and project_id:%(project_id)s)`,
    }),
    ...(cloud.tls?.authority && {
      [AUTHORITY]: {
        content: (offersTls(cloud) ? trustText(cloud, "controllers") : "") + cloud.tls.authority,
      },
    }),
  }),
  paths: [AUTHORITY, policyPath("heat")],
  directories: { "/var/lib/heat/tmp": { owner: "heat", group: "heat", mode: "0750" } },
  schema: ["heat-manage db_sync"],
});

export const heat: Service = {
  ...service,
  unfinished,
  stages: {
    ...service.stages,
    verify: {
      afterAll: ["heat.start"],
      content: ({ cloud }) => ({
        params: { identity: keystoneUrl(cloud, "internal") },
        secrets: [
          "heat-domain-admin",
          "heat-encryption",
          ...others(cloud, "heat-encryption"),
          "keystone-admin",
        ],
        files: {
          "/usr/local/lib/openstack-ha/heat_recrypt.py": {
            content: scriptFile("heat/heat_recrypt.py"),
          },
        },
        script: [
          ...(cloud.security.rotation === "used" ? ["heat/recrypt.sh"] : []),
          "heat/domain.sh",
        ],
      }),
    },
  },
};
