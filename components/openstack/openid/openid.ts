import type { Cloud, HostConfig } from "../../config";
import { type Check, withParams } from "../../core/document";
import { programUnit, unitPath } from "../../util/render";
import { PROXIED, type Service, type ServiceFiles, tcp } from "../../core/service";
import { localUrl } from "../../core/url";
import { sandbox } from "../../security/sandbox";
import { KEYSTONE_PORT } from "../oslo";
import { apacheConf, AUTHORITY, DISCOVERED, discoveryUrl, loginPaths, PORT, UNIT } from "./apache";
import { patchLines } from "../../release/patches";

const CONF = "/etc/keystone/openid-apache.conf";
const FILES = [AUTHORITY, CONF, "/etc/keystone/keystone.conf", unitPath(UNIT)];

const check: Check = (cloud, host) => ({
  params: {
    units: [`${UNIT}.service`],
    urls: [localUrl(cloud, host, PORT, "/healthcheck")],
  },
  verify: "lib/verify-api.sh",
});

/** Login by OpenID Connect, for the dashboard and the command line. */
export const openid: Service = {
  name: "openid",
  layer: "openstack",
  roles: ["controller"],
  rare: true,
  when: (cloud) => cloud.openid !== undefined,
  mode: "active/active",
  manager: "systemd",
  why: "stateless: a login under way is in the browser's cookie",
  whenItDies: "HAProxy uses the others. Users stay logged in",
  health: "/healthcheck",
  memoryMiB: 150,
  upgrade: {},
  packages: ["apache2-bin", "libapache2-mod-auth-openidc", "libapache2-mod-wsgi-py3"],
  ownUnits: [`${UNIT}.service`],
  ports: [tcp(PORT, "login by OpenID, for HAProxy", PROXIED)],
  frontends: [
    {
      name: "openid",
      unit: UNIT,
      port: PORT,
      vips: [],
      mode: "http",
      check: "/healthcheck",
      behind: { frontend: "keystone", paths: (cloud) => Object.values(loginPaths(cloud)) },
    },
  ],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the login by OpenID",
      turns: true,
      notice: "a login at that moment may fail once",
      apiCallsMayFail: true,
    },
  ],
  check,
  needs: ["keystone"],
  stages: {
    configure: {
      after: ["keystone.configure"],
      content: ({ cloud, host }) => ({ files: files(cloud, host) }),
    },
    start: {
      reads: ["keystone.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          authority: cloud.openid!.authority ? AUTHORITY : "",
          discovered: DISCOVERED,
          discovery: discoveryUrl(cloud),
          domain: cloud.openid!.name,
          files: [...FILES, DISCOVERED],
          identity: localUrl(cloud, host, KEYSTONE_PORT, "/v3"),
          minutes: 60 * cloud.openid!.membershipHours,
          rules: JSON.stringify(rules(cloud)),
        }),
        secrets: ["keystone-admin"],
        script: ["keystone/domain.sh", "openid/provider.sh", "lib/start-units.sh"],
      }),
    },
  },
};

function files(cloud: Cloud, host: HostConfig): ServiceFiles {
  const { authority } = cloud.openid!;
  return {
    [CONF]: { content: apacheConf(cloud, host), mode: "0600" },
    [unitPath(UNIT)]: {
      content: programUnit(
        "Keystone's login by OpenID Connect",
        `/usr/sbin/apache2 -f ${CONF} -D FOREGROUND`,
        `RuntimeDirectory=${UNIT}`,
        // For QUOTED.apache.
        "Environment=NOTHING= LANG=C.UTF-8",
        ...patchLines(cloud, "keystone", "apis"),
        ...sandbox(cloud, "keystone"),
      ),
    },
    ...(authority && { [AUTHORITY]: { content: authority } }),
  };
}

/** Keystone's mapping. A user can change their name at some providers, so the id comes from `sub`. */
function rules(cloud: Cloud): object[] {
  const { groupsClaim, name, nameClaim } = cloud.openid!;
  return [
    {
      remote: [{ type: "OIDC-sub" }, { type: `OIDC-${nameClaim}` }],
      local: [{ user: { id: "{0}", name: "{1}" } }],
    },
    // Keystone would read such a name as other groups, even of other domains.
    {
      remote: [{ type: `OIDC-${groupsClaim}`, blacklist: ["JSON:", "['\"]"], regex: true }],
      local: [{ groups: "{0}", domain: { name } }],
    },
  ];
}
