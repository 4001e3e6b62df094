import * as pulumi from "@pulumi/pulumi";
import test from "ava";
import { parse } from "yaml";
import { OpenStackCloud, Team, type TeamArgs } from "../../components";
import { Roster } from "../../components/engine/roster";
import { checked } from "../../components/team/check";
import { cloudsYaml } from "../../components/team/credential";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { alone } from "./support/clouds";
import { inspect, planOf, type Planned, plainTexts, type Registered } from "./support/plan";

// What a Team declares, and which arguments it refuses. Its guard is in team-guard.test.ts.

const OPTIONS: Options = {
  ...readStackFile("Pulumi.laptop.yaml"),
  serverBackups: { repository: "/mnt/servers", policies: { often: {} } },
  openid: { issuer: "https://login.example.org", clientId: "openstack" },
  secrets: { "openid-client": "a-secret-of-the-client" },
  ldap: {
    urls: ["ldaps://ldap.example.org"],
    users: "ou=people,dc=example,dc=org",
    groups: "ou=groups,dc=example,dc=org",
  },
};

let plan: Planned;
let roster: Roster;
let cloud: OpenStackCloud;
let shop: Team;

test.before(async () => {
  const program = (): void => {
    cloud = new OpenStackCloud("cloud");
    roster = Roster.current()!;
    new Team("audit", {
      cloud,
      users: [{ name: "alice", role: "reader", existing: true }],
      network: false,
      credential: false,
    });
    shop = new Team("shop", {
      cloud,
      project: "webshop",
      users: [{ name: "alice" }, { name: "carol", domain: "company" }],
      groups: [{ name: "buyers", domain: "sso", role: "reader" }],
      quotas: { cores: 8, gigabytes: -1, securityGroups: 3 },
      backupPolicy: "often",
      priority: -5,
    });
  };
  plan = await planOf(OPTIONS, { program });
});

const partsOf = (team: string): Registered[] =>
  plan.registered.filter(({ parent }) => parent === team);
const kindOf = ({ type }: Registered): string => type.split(":").at(-1)!;
const part = (kind: string, name = "shop"): Registered =>
  plan.registered.find((each) => kindOf(each) === kind && each.name === name)!;
const inputs = (kind: string, name?: string): Options =>
  inspect(part(kind, name).inputs).value as Options;

test("a team has a project with its tags, three quotas, and a network with a router", (t) => {
  t.like(inputs("Project"), { name: "webshop", tags: ["backup_policy=often", "ha_priority=-5"] });
  t.like(inputs("QuotaSetV2"), { projectId: "shop-id", cores: 8, instances: 20 });
  t.like(inputs("QuotaV2"), { floatingip: 20, securityGroup: 3, securityGroupRule: 30 });
  t.like(inputs("QuoteSetV3"), {
    gigabytes: -1,
    backups: -1,
    perVolumeGigabytes: -1,
    snapshots: 20,
  });
  for (const kind of ["Network", "Subnet", "Router"])
    t.like(inputs(kind), { name: "webshop", tenantId: "shop-id" });
  t.is(inputs("Subnet").cidr, "192.168.100.0/24");
  t.truthy(inputs("Router").externalNetworkId);
  t.deepEqual(inputs("Project", "audit").tags, []);
  t.deepEqual(partsOf("audit").map(kindOf).sort(), [
    "Project",
    "QuotaSetV2",
    "QuotaV2",
    "QuoteSetV3",
    "RoleAssignment",
  ]);
});

test("it creates its own users and groups, and gives the others only a role", (t) => {
  const names = (kind: string): string[] =>
    partsOf("shop")
      .flatMap((each) => (kindOf(each) === kind ? each.name : []))
      .sort();
  t.deepEqual(names("User"), ["alice", "shop-ci"]);
  t.deepEqual(names("GroupV3"), ["buyers@sso"]);
  t.truthy(inputs("GroupV3", "buyers@sso").domainId);
  t.like(inputs("RoleAssignment", "shop/groups/buyers@sso/reader"), {
    groupId: "buyers@sso-id",
    roleId: "4e",
  });
  t.like(inputs("RoleAssignment", "shop/users/carol@company/member"), { roleId: "3b" });
  t.deepEqual(part("User", "alice").ignoreChanges, ["password"]);
  const guest = "audit/users/alice/reader";
  t.like(inputs("RoleAssignment", guest), { projectId: "audit-id", userId: "alice-id" });
  t.true(part("RoleAssignment", guest).dependsOn.includes("alice"));
});

test("the credential is that of a user who is only a member of the project", (t) => {
  const assigned = plan.registered.filter(({ inputs: given }) => given.userId === "shop-ci-id");
  t.deepEqual(
    assigned.map((each) => each.inputs),
    [{ projectId: "shop-id", roleId: "3b", userId: "shop-ci-id" }],
  );
  t.is(part("ApplicationCredential", "shop-ci").provider, "shop-ci");
  t.like(inputs("ApplicationCredential", "shop-ci"), {
    roles: ["member", "reader"],
    unrestricted: false,
  });
  const { password } = inputs("User", "shop-ci");
  t.like(inputs("openstack", "shop-ci"), { userName: "shop-ci", tenantName: "webshop", password });
  t.not(password, inputs("openstack", "teams").password);
});

test("passwords and the credential are secrets", async (t) => {
  const passwords = ["alice", "shop-ci"].map((name) => inputs("User", name).password as string);
  t.is(new Set(passwords).size, 2);
  const plain = plainTexts(plan.registered.map((each) => each.inputs)).join();
  for (const password of passwords) t.false(plain.includes(password));
  t.deepEqual(part("ApplicationCredential", "shop-ci").secretOutputs, ["secret"]);
  const secrets: pulumi.Output<unknown>[] = [shop.passwords, shop.credential, shop.cloudsYaml];
  for (const output of secrets) t.true(await pulumi.isSecret(output));
  t.false(await pulumi.isSecret(shop.network));
});

test("a team waits for the cloud, and goes with it instead of through its APIs", (t) => {
  t.true(part("openstack", "teams").dependsOn.includes("content-subnet-external"));
  const { deletedWith, replacementTrigger } = plan.named("registration-project-service");
  t.truthy(deletedWith);
  for (const each of partsOf("shop").filter(({ type }) => type.startsWith("openstack:")))
    t.like(each, { deletedWith, replacementTrigger }, each.name);
});

test("the guards get all teams", async (t) => {
  t.like(await roster.complete, [
    { name: "audit", project: "audit", cidr: undefined, hasCredential: false },
    { name: "shop", project: "webshop", cidr: "192.168.100.0/24", hasCredential: true },
  ]);
});

test("clouds.yaml has the credential, and names a private CA", (t) => {
  const outputs = { authUrl: "https://cloud:5000/v3", region: "One" };
  const made = { id: "i", secret: "-1" };
  const entry = (text: string): Options => (parse(text) as { clouds: { a: Options } }).clouds.a;
  t.like(entry(cloudsYaml("a", outputs, made)), {
    auth: {
      application_credential_id: "i",
      application_credential_secret: "-1",
      auth_url: outputs.authUrl,
    },
    auth_type: "v3applicationcredential",
    cacert: undefined,
  });
  t.is(entry(cloudsYaml("a", { ...outputs, authority: "PEM" }, made)).cacert, "authority.pem");
});

/** The plan's roster as it was while the program ran. */
const rosterWith = (changes: object = {}): Roster =>
  Object.create(roster, Object.getOwnPropertyDescriptors({ isOpen: true, ...changes })) as Roster;

test("a mistake in the arguments gets one line with its place and its fix", (t) => {
  const cloudWith = (other: object): Roster => rosterWith({ context: { cloud: other } });
  const mistakes: [object, RegExp, Roster?, string?][] = [
    [{ quota: {} }, /quota: there is no such option. Fix: did you mean quotas\?/],
    [{ priority: 101 }, /priority: 101 is too large. Fix: use -100 to 100/],
    [{ priority: 1.5 }, /priority: 1.5 is not a whole number/],
    [{ quotas: { cores: -2 } }, /quotas.cores: -2 is too small/],
    [{ quotas: { floatingips: 0 } }, /quotas.floatingips: the provider takes 0/],
    [{ users: [{ name: "a", role: "admin" }] }, /users\[0\].role: .* choose from member, reader/],
    [
      { users: [{ name: "a", password: "hidden" }] },
      /users\[0\].password: there is no such option(?!.*hidden)/,
    ],
    [{ users: ["a"] }, /users\[0\]: "a" is not a map of options/],
    [{ users: [{ name: "a" }, { name: "A" }] }, /users\[1\]: A is listed twice/],
    [{ users: [{ name: "alice" }] }, /team shop already creates alice. Fix: add `existing: true`/],
    [{ users: [{ name: "nova" }] }, /nova is reserved/],
    [{ users: [{ name: "new-ci" }] }, /credential: it needs the user new-ci/],
    [{ groups: [{ name: "a", domain: "compny" }] }, /groups\[0\].domain: .* did you mean company/],
    [{ groups: [{ name: pulumi.secret("a") }] }, /groups\[0\].name: expected a plain value/],
    [{ project: "Admin" }, /the cloud already has the project Admin/],
    [{ project: "webshop" }, /team shop already has the project/],
    [{ network: { cidr: "10.1.0.0" } }, /network.cidr: expected an IPv4 network/],
    [{ network: { cidr: "10.1.0.1/24" } }, /Fix: write 10.1.0.0\/24/],
    [{ network: { cidr: "10.78.0.0/16" } }, /overlaps the external network 10.78.3.0\/24/],
    [{ network: { cidr: "169.254.1.0/24" } }, /is in the link-local range/],
    [{}, /network: the cloud has no external/, rosterWith({ deployed: { networkIds: {} } })],
    [{ backupPolicy: "oftn" }, /did you mean often/],
    [
      { backupPolicy: "often" },
      /doesn't back up servers/,
      cloudWith({ ...roster.context.cloud, serverBackups: undefined }),
    ],
    [{}, /no compute hosts/, cloudWith(parsedCloud(alone.options, "dev"))],
    [{}, /too late/, roster],
    [{}, /another team has this name/, rosterWith(), "shop"],
    [{}, /not a valid name/, rosterWith(), "a b"],
  ];
  for (const [args, expected, where = rosterWith(), name = "new"] of mistakes) {
    const { message } = t.throws(
      () => checked(name, { cloud, ...args }, where),
      undefined,
      String(expected),
    );
    t.regex(message, new RegExp(`^[^\n]* has an error:\nTeam "${name}": .*\\. Fix: .+$`));
    t.regex(message, expected);
  }
  t.throws(() => new Team("new", {} as TeamArgs), {
    message: /expected the stack's OpenStackCloud/,
  });
});
