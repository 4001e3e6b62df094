// An index.ts: a team with its project, two users, quotas, a network and a credential for CI (docs/teams.md).
import { OpenStackCloud, Team, withoutTraces } from "openstack-ha";

withoutTraces();
const cloud = new OpenStackCloud("cloud");

const shop = new Team("shop", {
  cloud,
  users: [{ name: "alice" }, { name: "bob", role: "reader" }],
  groups: [{ name: "shop-developers" }],
  quotas: { instances: 50, cores: 200, ramMiB: 409_600, volumes: 100, gigabytes: 4000 },
  network: { cidr: "192.168.10.0/24" },
  priority: 10,
});

export const shopCloudsYaml = shop.cloudsYaml;
export const shopPasswords = shop.passwords;
export const authority = shop.authority;
