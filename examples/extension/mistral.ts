import {
  apiService,
  authtokenSection,
  databaseSection,
  defineExtension,
  defineOptions,
  policyFile,
  policyPath,
  rabbitSection,
  text,
  transportUrl,
} from "openstack-ha/extend";

/** A service: Mistral, OpenStack's workflows, from Debian's packages. */

const options = defineOptions("mistral", {
  role: text(/^[\w-]+$/, "is not the name of a role", "use letters, digits and hyphens")
    .describe(
      "Who may use it. A workflow runs on a controller, and reaches the management network.",
    )
    .default("admin"),
});

export const mistral = apiService({
  name: "mistral",
  why: "stateless: workflows are in the database, and the engines share their queue",
  whenItDies: "the other controllers take over. A task that it was running fails",
  health: "the API answers",
  memoryMiB: 350,
  packages: ["mistral-api", "mistral-engine"],
  needs: ["rabbitmq"],
  apis: [
    {
      port: 8989,
      purpose: "Workflow API",
      check: "/",
      endpoint: { type: "workflowv2", description: "OpenStack Workflows", path: "/v2" },
      uwsgi: {
        unit: "mistral-api",
        program: "mistral-wsgi-api",
        // Mistral has no policy for this path, so any user could pause all workflows.
        options: ["route = ^[/.]*maintenance break:403 Forbidden"],
      },
    },
  ],
  daemons: ["mistral-engine"],
  programs: { "mistral-engine": "mistral-server --server engine" },
  restarts: {
    what: "Mistral's engine",
    notice: "a task that it is running fails",
    apiCallsMayFail: true,
  },
  options: { namespaces: ["mistral.config"] },
  conf: (cloud) => ({
    DEFAULT: { transport_url: transportUrl(cloud, "mistral") },
    // The API would run them in green threads, which uWSGI doesn't have.
    cron_trigger: { enabled: false },
    database: databaseSection(cloud, "mistral"),
    executor: { type: "local" },
    keystone_authtoken: authtokenSection(cloud, "mistral"),
    oslo_concurrency: { lock_path: "/var/lib/mistral" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
  }),
  files: (cloud) =>
    policyFile("mistral", {
      admin_or_owner: `is_admin:True or (role:${options(cloud).role} and project_id:%(project_id)s)`,
    }),
  paths: [policyPath("mistral")],
  commands: ["mistral-db-manage"],
  schema: ["mistral-db-manage upgrade head"],
  operations: { backup: { tables: ["mistral.workflow_definitions_v2"] } },
});

export default defineExtension({ interfaceVersion: 1, options, services: [mistral] });
