import type { Cloud } from "../../config";
import { type Check, withParams } from "../../core/document";
import { localUrl } from "../../core/url";
import type { Host } from "../../core/host";
import { dropInPath, lines, secret } from "../../util/render";
import { PROXIED, type Service, type ServiceFiles, tcp } from "../../core/service";
import { hasEnvironment, prefix } from "../../release/environment";
import { patchLines } from "../../release/patches";
import { others } from "../../secrets/versions";
import { PYTHON_TRUST, TRUST_CONTROLLERS } from "../../security/identities";
import { listenAddress } from "../../core/ports";
import { sandbox } from "../../security/sandbox";
import { offersTls, usesTls } from "../../core/tls-stages";
import { schemaStage } from "../api";
import { apiHosts, apisOnly, databaseTimeout, keystoneUrl } from "../oslo";
import { codeFolder, codeSettings, manageFile, staticFiles, staticFolder } from "./code";
import { tempest } from "./tempest";

const PORT = 80;
/** Debian's MySQLdb has no argument that makes it verify the server. */
const DATABASE_TLS = "/etc/openstack-dashboard/local_settings.d/database.cnf";
const PANELS = "/usr/lib/python3/dist-packages/openstack_dashboard/local/enabled";

/** The login page is shown on this host, to those who ask for the public address. */
const check: Check = (cloud, host) => ({
  params: {
    host: cloud.vips.public,
    units: ["apache2.service"],
    url: localUrl(cloud, host, PORT, "/horizon/auth/login/"),
  },
  verify: "horizon/verify.sh",
});

export const horizon: Service = {
  name: "horizon",
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  mode: "active/active",
  manager: "systemd",
  why: "stateless: sessions are in the database, so users stay logged in when a controller dies",
  whenItDies: "HAProxy uses the others",
  health: "its login page",
  memoryMiB: 120,
  operations: {
    purge: [
      {
        account: "www-data",
        command: "horizon-manage clearsessions",
      },
    ],
  },
  tempest,
  upgrade: {},
  packages: [
    "libapache2-mod-wsgi-py3",
    "openstack-dashboard",
    "openstack-dashboard-apache",
    "python3-mysqldb",
  ],
  extraPackages: ({ services }) => services.flatMap(({ panels }) => panels?.package ?? []),
  units: ["apache2.service"],
  disabled: ["apache-htcacheclean.service"],
  ports: [tcp(PORT, "dashboard", PROXIED)],
  frontends: [
    {
      name: "horizon",
      unit: "apache2",
      port: PORT,
      vips: ["public"],
      mode: "http",
      check: "/horizon/auth/login/",
      checkHost: "vip",
      tlsPort: 443,
      login: {
        path: "/auth/+(login|password)",
        // It shows the form again.
        refused: 200,
        user: ["req.body_param(username)"],
        password: "req.body_param(password)",
      },
      costlyCheck: true,
      slots: ({ horizon }) => horizon.processes * horizon.threads,
    },
  ],
  impacts: [
    {
      files: [
        "/etc/apache2/ports.conf",
        dropInPath("apache2"),
        "/etc/apache2/sites-enabled/openstack-ha.conf",
        "/etc/openstack-dashboard/local_settings.d/*",
      ],
      how: "restarts",
      what: "Apache",
      turns: true,
      notice: "a click in the dashboard may fail once. Users stay logged in",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    configure: {
      content: (target) => ({
        ...staticFiles(target),
        files: {
          ...horizonFiles(target.cloud, target.host, target.services),
          ...manageFile(target.cloud),
        },
        // Debian's own sites listen everywhere, or on another path.
        directories: { "/etc/apache2/sites-enabled": { purge: true } },
      }),
    },
    bootstrap: schemaStage("horizon", "www-data", ["horizon-manage migrate --noinput"]),
    start: {
      content: ({ cloud, host, services }) => ({
        ...withParams(check(cloud, host), {
          files: [
            ...Object.keys(horizonFiles(cloud, host, services)),
            ...services.flatMap(({ panels }) => (panels ? `${PANELS}/${panels.file}` : [])),
          ],
        }),
        script: "lib/start-units.sh",
      }),
    },
  },
};

function horizonFiles(
  cloud: Cloud,
  host: Pick<Host, "addresses">,
  services: readonly Service[],
): ServiceFiles {
  return {
    "/etc/openstack-dashboard/local_settings.d/_9000_openstack_ha.py": {
      content: settings(cloud, services),
      mode: "0640",
      group: "www-data",
    },
    ...(usesTls(cloud) && {
      [DATABASE_TLS]: {
        content: lines("[client]", `ssl-ca=${TRUST_CONTROLLERS}`, "ssl-verify-server-cert=1"),
      },
    }),
    "/etc/apache2/ports.conf": { content: lines(`Listen ${listenAddress(cloud, host)}:${PORT}`) },
    [dropInPath("apache2")]: {
      content: lines(
        "[Service]",
        ...(offersTls(cloud) ? ["RuntimeDirectory=apache2 lock/apache2"] : []),
        ...patchLines(cloud, "apache2"),
        ...sandbox(cloud, "apache2", "/var/lib/openstack-dashboard", "/run/lock"),
      ),
    },
    "/etc/apache2/sites-enabled/openstack-ha.conf": { content: site(cloud, services) },
  };
}

/** Django's settings: only what differs from Debian's. */
function settings(cloud: Cloud, services: readonly Service[]): string {
  const timeout = databaseTimeout(cloud);
  const { tls } = cloud;
  return lines(
    "import os",
    // Heat's panel.
    `os.environ.update(${JSON.stringify({ ...apisOnly(cloud), ...(offersTls(cloud) && PYTHON_TRUST) })})`,
    `ALLOWED_HOSTS = [${apiHosts(cloud)
      .map((host) => `"${host}"`)
      .join(", ")}]`,
    `OPENSTACK_KEYSTONE_URL = "${keystoneUrl(cloud, "internal")}"`,
    'OPENSTACK_ENDPOINT_TYPE = "internalURL"',
    ...codeSettings(cloud),
    "OPENSTACK_KEYSTONE_MULTIDOMAIN_SUPPORT = True",
    ...companyLogin(cloud),
    ...services.flatMap(({ dashboard = [] }) => dashboard),
    // Sessions outlive the controller that began them.
    'SESSION_ENGINE = "django.contrib.sessions.backends.db"',
    "DATABASES = {",
    '    "default": {',
    '        "ENGINE": "django.db.backends.mysql",',
    `        "HOST": "${cloud.vips.internal}",`,
    '        "NAME": "horizon",',
    `        "OPTIONS": {"connect_timeout": ${timeout}, "read_timeout": ${timeout}, "write_timeout": ${timeout}},`,
    `        "PASSWORD": "${secret("horizon-db")}",`,
    '        "USER": "horizon",',
    "    }",
    "}",
    `SECRET_KEY = "${secret("horizon")}"`,
    ...others(cloud, "horizon").map((name) => `SECRET_KEY_FALLBACKS = ["${secret(name)}"]`),
    ...(usesTls(cloud) ? HARDENED : []),
    // On the disk: /tmp is memory, and Django stores an upload before it looks who sends it.
    'FILE_UPLOAD_TEMP_DIR = "/var/tmp"',
    // The browser sends an image to Glance itself.
    'HORIZON_IMAGES_UPLOAD_MODE = "direct"',
    // Windows servers post their encrypted password to the metadata service.
    "OPENSTACK_ENABLE_PASSWORD_RETRIEVE = True",
    `SESSION_TIMEOUT = ${cloud.horizon.sessionMinutes * 60}`,
    'WEBROOT = "/horizon/"',
    'LOGIN_URL = "/horizon/auth/login/"',
    'LOGOUT_URL = "/horizon/auth/logout/"',
    'LOGIN_REDIRECT_URL = "/horizon/"',
    'STATIC_URL = "/horizon/static/"',
    ...(tls
      ? [
          "CSRF_COOKIE_SECURE = True",
          "SESSION_COOKIE_SECURE = True",
          // HAProxy says how it was asked, and lets nobody else say it.
          'SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")',
        ]
      : // A browser would not send them back in clear.
        ["CSRF_COOKIE_SECURE = False", "SESSION_COOKIE_SECURE = False"]),
  );
}

const HARDENED = [
  `DATABASES["default"]["OPTIONS"].update(read_default_file="${DATABASE_TLS}")`,
  "ENFORCE_PASSWORD_CHECK = True",
  'HORIZON_CONFIG["disable_password_reveal"] = True',
  'HORIZON_CONFIG["password_validator"] = {"regex": ".{8,}", "help_text": "Use 8 or more characters."}',
];

function companyLogin(cloud: Cloud): string[] {
  const { openid } = cloud;
  return openid
    ? [
        "WEBSSO_ENABLED = True",
        `WEBSSO_CHOICES = [("openid", ${JSON.stringify(openid.title)}), ("credentials", "User name and password")]`,
        'WEBSSO_INITIAL_CHOICE = "openid"',
        `WEBSSO_IDP_MAPPING = {"openid": ("${openid.name}", "openid")}`,
        `WEBSSO_KEYSTONE_URL = "${keystoneUrl(cloud, "public")}"`,
        // Or it would send the token to any server that the browser names.
        "WEBSSO_USE_HTTP_REFERER = False",
      ]
    : [];
}

function site(cloud: Cloud, services: readonly Service[]): string {
  const { processes, threads } = cloud.horizon;
  return lines(
    "<IfModule !headers_module>",
    "    LoadModule headers_module /usr/lib/apache2/modules/mod_headers.so",
    "</IfModule>",
    `<VirtualHost *:${PORT}>`,
    "    ServerName horizon",
    "    DocumentRoot /var/www/html",
    `    WSGIDaemonProcess horizon user=www-data group=www-data processes=${processes} threads=${threads} display-name=%{GROUP}${hasEnvironment(cloud) ? ` python-home=${prefix(cloud)}` : ""}`,
    "    WSGIProcessGroup horizon",
    // Modules in C that are not made for sub-interpreters.
    "    WSGIApplicationGroup %{GLOBAL}",
    `    WSGIScriptAlias /horizon ${codeFolder(cloud)}/wsgi.py`,
    `    Alias /horizon/static ${staticFolder(cloud)}`,
    // Debian's stylesheets name their fonts by this path.
    `    Alias /static ${staticFolder(cloud)}`,
    "    RedirectMatch ^/$ /horizon/",
    `    <Directory ${codeFolder(cloud)}>`,
    "        Require all granted",
    "    </Directory>",
    `    <Directory ${staticFolder(cloud)}>`,
    "        Require all granted",
    "    </Directory>",
    // It stores what strangers send in the database.
    "    <Location /horizon/auth/login>",
    "        LimitRequestBody 4096",
    // The form offers the domain of this cookie, and has no other default. The browser's own, of the last login, comes later and wins.
    `        RequestHeader set Cookie "expr=login_domain=${cloud.ldap?.domain ?? "Default"}; %{req_novary:Cookie}"`,
    "    </Location>",
    // Debian shows it to this host, and HAProxy asks from there for everybody.
    "    <Location /server-status>",
    "        Require all denied",
    "    </Location>",
    "    ErrorLog /var/log/apache2/error.log",
    "    CustomLog /var/log/apache2/access.log combined",
    "</VirtualHost>",
    ...services.flatMap(
      ({ dashboardApache }) => dashboardApache?.(staticFolder(cloud), cloud) ?? [],
    ),
  );
}
