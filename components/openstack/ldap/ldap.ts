import type { Cloud, HostConfig } from "../../config";
import { type Check, withParams } from "../../core/document";
import { type IniSections, osloValues, secret } from "../../util/render";
import type { Service, ServiceFiles } from "../../core/service";
import { localUrl } from "../../core/url";
import { memcachedServers } from "../../shared/memcached/memcached";
import { KEYSTONE_PORT } from "../oslo";

const FOLDER = "/etc/keystone/domains";
const AUTHORITY = "/etc/keystone/ldap-authority.pem";
const directories = { [FOLDER]: { group: "keystone", mode: "0750", purge: true } };

const check: Check = (cloud, host) => ({
  params: { domain: cloud.ldap!.domain, identity: localUrl(cloud, host, KEYSTONE_PORT, "/v3") },
  secrets: ["keystone-admin"],
  verify: ["keystone/domain.sh", "ldap/verify.sh"],
});

const caches = (cloud: Cloud, host: Pick<HostConfig, "name">): { memcached: string[] } => ({
  memcached: memcachedServers(cloud, host).split(","),
});

/** A domain of Keystone whose users and groups are in a directory. */
export const ldap: Service = {
  name: "ldap",
  layer: "openstack",
  roles: ["controller"],
  rare: true,
  when: (cloud) => cloud.ldap !== undefined,
  mode: "active/active",
  why: "each Keystone queries the directory itself",
  whenItDies:
    "without the directory, its users can't log in. The cloud's own accounts keep working",
  health: "Keystone can search the directory",
  memoryMiB: 0,
  packages: ["python3-ldap", "python3-ldappool"],
  ports: [],
  impacts: [
    {
      files: [`${FOLDER}/*`, AUTHORITY],
      how: "reloads",
      what: "Keystone",
      turns: true,
      notice: "nobody: new workers take over",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["keystone"],
  stages: {
    configure: {
      after: ["keystone.configure"],
      content: ({ cloud }) => ({
        files: files(cloud),
        directories,
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          ...caches(cloud, host),
          files: Object.keys(files(cloud)),
        }),
        script: ["ldap/cache.sh", "ldap/start.sh"],
      }),
    },
  },
  removal: {
    // A Keystone that still has the directory would put its users into the cache again.
    afterAll: ["keystone.start"],
    content: (cloud, host) => ({
      // The domain's file has the directory's password.
      directories,
      params: caches(cloud, host),
      script: ["ldap/cache.sh", "ldap/stop.sh"],
    }),
    notice:
      "the directory's users: their logins and application credentials stop working. Their roles stay, for the day `ldap` is set again",
  },
};

const UID = { user_id_attribute: "uid", user_name_attribute: "uid" };

const SCHEMAS: Record<NonNullable<Cloud["ldap"]>["schema"], IniSections[string]> = {
  openldap: UID,
  posix: {
    ...UID,
    group_member_attribute: "memberUid",
    group_members_are_ids: true,
    group_objectclass: "posixGroup",
    user_objectclass: "posixAccount",
  },
  "active-directory": {
    group_ad_nesting: true,
    group_objectclass: "group",
    // Its second bit disables an account.
    user_enabled_attribute: "userAccountControl",
    user_enabled_default: 512,
    user_enabled_mask: 2,
    user_id_attribute: "sAMAccountName",
    user_name_attribute: "sAMAccountName",
    user_objectclass: "person",
  },
};

function files(cloud: Cloud): ServiceFiles {
  const {
    authority,
    bindDn,
    domain,
    options,
    schema,
    startTls,
    urls,
    users,
    groups = users,
  } = cloud.ldap!;
  // A directory that doesn't answer must not occupy all of Keystone's threads.
  const seconds = 5 * cloud.timeFactor;
  const section = {
    ...SCHEMAS[schema],
    chase_referrals: false,
    connection_timeout: seconds,
    group_name_attribute: "cn",
    page_size: 500,

    query_scope: "sub",
    tls_cacertfile: authority ? AUTHORITY : "/etc/ssl/certs/ca-certificates.crt",
    url: urls.join(),
    // A pooled connection would accept an old password, and stay broken for ten minutes after the directory restarts.
    use_auth_pool: false,
    use_pool: false,
    use_tls: startTls && urls[0]!.startsWith("ldap:"),
    ...(bindDn && { ...osloValues({ user: bindDn }), password: secret("ldap-bind") }),
    ...osloValues({ group_tree_dn: groups, user_tree_dn: users, ...options }),
  };
  return {
    [`${FOLDER}/keystone.${domain}.conf`]: {
      content: { identity: { driver: "ldap" }, ldap: section },
      mode: "0640",
      group: "keystone",
    },
    ...(authority && { [AUTHORITY]: { content: authority } }),
  };
}
