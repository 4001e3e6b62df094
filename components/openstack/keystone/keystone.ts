import { type Cloud, otherControllers } from "../../config";
import { type Check, withParams } from "../../core/document";
import type { Host } from "../../core/host";
import { dropInPath, type IniSections } from "../../util/render";
import { noticed } from "../../core/operations";
import { PROXIED, type Service, type ServiceFiles, tcp } from "../../core/service";
import { commandFiles } from "../../release/environment";
import { patchLines } from "../../release/patches";
import { versionOf } from "../../secrets/versions";
import { listenAddress } from "../../core/ports";
import { sandbox } from "../../security/sandbox";
import { offersTls, usesTls } from "../../core/tls-stages";
import { configFolder, databaseStage } from "../api";
import {
  cacheSection,
  databaseSection,
  environmentLine,
  KEYSTONE_PORT as PORT,
  keystoneUrl,
  uwsgiDropIn,
  uwsgiIni,
} from "../oslo";
import { dashboardUrl, localUrl, peerUrl, vipUrl } from "../../core/url";
import { CREDENTIAL_KEYS, KEY_FOLDERS, keyFiles, keyParams, TOKEN_KEYS } from "./keys";

const CONF = "/etc/keystone";

/** This host's Keystone issues a token and accepts it. */
const check: Check = (cloud, host) => ({
  params: { url: localUrl(cloud, host, PORT) },
  secrets: ["keystone-admin"],
  verify: "keystone/verify.sh",
});

/** Stateless, with the same Fernet keys on every controller. */
export const keystone: Service = {
  name: "keystone",
  layer: "openstack",
  roles: ["controller"],
  mode: "active/active",
  manager: "systemd",
  why: "stateless: its data is in the database, and all controllers have the same Fernet keys",
  whenItDies: "HAProxy uses the others. systemd restarts it",
  health: "/healthcheck for HAProxy. `status` also gets and validates a token",
  memoryMiB: 250,
  operations: {
    notices: { script: "keystone/notices.sh" },
    alerts: [
      {
        name: "SecretsExposed",
        ...noticed("exposed"),
        minutes: 60,
        severity: "warning",
        cause:
          "A disk that has left the cloud, or a compute host, has had passwords that still work.",
        remedy: "Rotate them, as `./cloud status` says.",
      },
    ],
    backup: { tables: ["keystone.project", "keystone.user"] },
    purge: [{ account: "keystone", command: "keystone-manage trust_flush" }],
  },
  upgrade: {
    check: "keystone-status upgrade check",
    expand: ["keystone-manage db_sync --expand"],
    contract: ["keystone-manage db_sync --contract"],
  },
  reserve: ({ keystone }) => ({ memoryMiB: 125 * keystone.processes, cpus: 0.25 }),
  packages: [
    ...["keystone", "python3-memcache", "python3-openstackclient", "python3-pymysql"],
    // For all services with a database: the compiled half of SQLAlchemy, which Debian only recommends.
    "python3-sqlalchemy-ext",
  ],
  units: ["keystone.service"],
  ports: [tcp(PORT, "Identity API", PROXIED)],
  frontends: [
    {
      name: "keystone",
      unit: "keystone",
      port: PORT,
      vips: ["internal", "public"],
      mode: "http",
      check: "/healthcheck",
      login: {
        path: "/(auth/+tokens|password)/*$",
        refused: 401,
        user: ["password.user.name", "password.user.id", "application_credential.id"].map(
          (field) => `req.body,json_query($.auth.identity.${field})`,
        ),
      },
      slots: ({ keystone }) => keystone.processes * keystone.threads,
      anonymous: true,
      endpoint: { type: "identity", description: "OpenStack Identity", path: "/v3" },
    },
  ],
  impacts: [
    {
      files: [`${CONF}/keystone.conf`, `${CONF}/keystone-uwsgi.ini`],
      how: "reloads",
      what: "Keystone",
      turns: true,
      notice: "nobody: new workers take over",
      apiCallsMayFail: false,
    },
    {
      files: ["/etc/systemd/system/keystone.service.d/*"],
      how: "restarts",
      what: "Keystone",
      turns: true,
      notice: "its current requests fail. HAProxy sends the next ones to the other controllers",
      apiCallsMayFail: true,
    },
  ],
  check,
  departure: { there: "keystone/depart.sh" },
  needs: ["memcached"],
  stages: {
    configure: {
      content: (target) => ({
        files: {
          ...keystoneFiles(target.cloud, target.host),
          ...keyFiles(target),
          ...commandFiles(target.cloud, ["keystone-manage", "keystone-status"]),
        },
        directories: { ...configFolder("keystone"), ...KEY_FOLDERS },
        params: keyParams("stage"),
        script: "keystone/token-keys.sh",
      }),
    },
    bootstrap: {
      ...databaseStage(
        "keystone",
        "keystone/bootstrap.sh",
        (cloud) => ({
          credentials: versionOf(cloud, "keystone-credential"),
          internal: keystoneUrl(cloud, "internal"),
          public: keystoneUrl(cloud, "public"),
          region: cloud.region,
        }),
        ["keystone-admin"],
      ),
      // New credential keys have to be on every host before anything is encrypted with them.
      afterAll: ["keystone.configure", "mariadb.start"],
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          files: Object.keys(keystoneFiles(cloud, host)),
          others: otherControllers(cloud, host).map((address) =>
            peerUrl(cloud, address, PORT, "/healthcheck"),
          ),
          proxied: vipUrl(cloud, "internal", PORT, "/healthcheck"),
          units: ["keystone.service"],
          ...keyParams("use"),
        }),
        script: [
          "keystone/token-keys.sh",
          "lib/start-timers.sh",
          "lib/start-units.sh",
          ...(offersTls(cloud) ? ["keystone/lockout.sh"] : []),
          "lib/await-proxy.sh",
        ],
      }),
    },
    // The ids of Keystone's own roles, for the registration of the other services. A step of its own, so that no other change makes
    // them unknown in a preview.
    verify: {
      content: ({ cloud, host }) => ({
        ...check(cloud, host),
        verify: undefined,
        script: "keystone/roles.sh",
      }),
    },
  },
};

function keystoneFiles(cloud: Cloud, host: Pick<Host, "addresses" | "name">): ServiceFiles {
  return {
    [`${CONF}/keystone.conf`]: {
      content: keystoneConf(cloud, host),
      mode: "0640",
      group: "keystone",
    },
    [`${CONF}/keystone-uwsgi.ini`]: {
      content: uwsgiIni(cloud, {
        unit: "keystone",
        account: "keystone",
        program: "keystone-wsgi-public",
        preload: ["keystone.server.wsgi"],
        loadPolicy:
          "from keystone.common.rbac_enforcer import RBACEnforcer; RBACEnforcer()._enforcer.load_rules()",
        processes: cloud.keystone.processes,
        threads: cloud.keystone.threads,
      }),
    },
    [dropInPath("keystone")]: {
      content: uwsgiDropIn(
        "keystone",
        listenAddress(cloud, host),
        PORT,
        `${CONF}/keystone-uwsgi.ini`,
        ...sandbox(cloud, "keystone"),
        ...patchLines(cloud, "keystone", "apis"),
        ...environmentLine(cloud),
      ),
    },
  };
}

function keystoneConf(cloud: Cloud, host: Pick<Host, "name">): IniSections {
  const { keystone } = cloud;
  return {
    cache: cacheSection(cloud, host),
    credential: { key_repository: CREDENTIAL_KEYS },
    database: databaseSection(cloud, "keystone"),
    fernet_tokens: {
      key_repository: TOKEN_KEYS,
      max_active_keys: keystone.fernet.maxActiveKeys,
    },
    // bcrypt reads no more of a password; saying so keeps Keystone from warning of it at each login.
    identity: {
      ...(cloud.ldap && { domain_specific_drivers_enabled: true }),
      max_password_length: 72,
      password_hash_rounds: keystone.passwordHashRounds,
    },
    oslo_middleware: { enable_proxy_headers_parsing: true },
    token: {
      // A login to the dashboard ends with its token, which lasts an hour by default.
      ...(cloud.horizon.sessionMinutes > 60 && { expiration: 60 * cloud.horizon.sessionMinutes }),
      provider: "fernet",
    },
    ...(usesTls(cloud) && {
      // Audit events (CADF) of logins, and of changes to users, projects and roles, go to the log.
      DEFAULT: { notification_opt_out: "identity.authenticate.pending" },
      oslo_messaging_notifications: { driver: "log" },
      security_compliance: {
        lockout_duration: 60 * cloud.security.lockoutMinutes,
        lockout_failure_attempts: cloud.security.lockoutFailures,
      },
    }),
    ...(cloud.openid && {
      auth: { methods: "password,token,oauth1,application_credential,openid" },
      federation: {
        remote_id_attribute: "OIDC-iss",
        trusted_dashboard: `${dashboardUrl(cloud)}auth/websso/`,
      },
    }),
  };
}
