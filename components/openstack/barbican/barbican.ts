import {
  apiService,
  authtokenSection,
  databaseSection,
  keystoneUrl,
  policyFile,
  policyPath,
  secret,
  secretsOfOtherSeed,
  type Service,
  serviceUrl,
  volumeTypes,
} from "../toolkit";
import { tempest } from "./tempest";

export const BARBICAN_PORT = 9311;
const KEK = "barbican-kek-1";

/** Keys and certificates, and with them the volume type `encrypted`. */
export const barbican: Service = apiService({
  name: "barbican",
  inRelease: true,
  why: "stateless: its keys are in the database, encrypted with a key that all controllers have",
  whenItDies: "HAProxy uses the others. systemd restarts it",
  health: "/healthcheck",
  memoryMiB: 200,
  operations: {
    backup: { tables: ["barbican.secrets"] },
    purge: [{ account: "barbican", command: "barbican-manage db clean --min-days {days}" }],
  },
  tempest,
  packages: ["barbican-api"],
  apis: [
    {
      port: BARBICAN_PORT,
      purpose: "Key Manager API",
      endpoint: { type: "key-manager", description: "OpenStack Key Manager" },
      uwsgi: {
        unit: "barbican-api",
        program: "barbican-wsgi-api",
        preload: ["barbican.api.app"],
        loadPolicy: "from barbican.common import policy; policy.init()",
      },
    },
  ],
  // Nova needs a volume's key to move its server, and an administrator asks for that. The rest is Barbican's own rule.
  files: () =>
    policyFile("barbican", {
      "secret:decrypt":
        "role:admin or rule:secret_acl_read or (rule:secret_project_member and (rule:secret_owner or rule:secret_is_not_private))",
    }),
  paths: [policyPath("barbican")],
  options: {
    namespaces: [
      "barbican.common.config",
      "barbican.plugin.crypto",
      "barbican.plugin.crypto.simple",
      "barbican.plugin.secret_store",
    ],
  },
  conf: (cloud) => ({
    // Links are relative to the address that the client used.
    DEFAULT: { host_href: "" },
    crypto: { enabled_crypto_plugins: "simple_crypto" },
    database: databaseSection(cloud, "barbican"),
    keystone_authtoken: authtokenSection(cloud, "barbican"),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    // Otherwise project members may not store secrets.
    oslo_policy: { enforce_new_defaults: true, enforce_scope: true },
    secretstore: { enabled_secretstore_plugins: "store_crypto" },
    simple_crypto_plugin: { kek: [KEK, ...secretsOfOtherSeed(cloud, KEK)].map(secret) },
  }),
  commands: ["barbican-db-manage", "barbican-manage"],
  schema: ["barbican-db-manage upgrade"],
  finish: {
    needs: ["cinder"],
    content: (cloud) => ({
      params: {
        identity: keystoneUrl(cloud, "internal"),
        volumes: serviceUrl(cloud, "cinder", "/v3"),
      },
      secrets: [KEK, "keystone-admin"],
      script: [
        ...(volumeTypes(cloud).length > 0 ? ["barbican/volume-type.sh"] : []),
        ...(cloud.security.rotation === "used" ? ["barbican/rewrap.sh"] : []),
      ],
    }),
  },
});
