import test from "ava";
import type { Json } from "../../components/access/openstack";
import { isOfCloud, isOfTeam, type ResourceState, TEAM } from "../../components/core/state";
import type { PlannedTeam } from "../../components/core/teams";
import {
  inUseRefusals,
  lossWarnings,
  teamRefusals,
  variableRefusals,
} from "../../components/guards/teams";
import { accountId } from "../../components/team/look-up";
import { apiWith } from "./support/api";

// What keeps `up` from deleting a team that is in use.

const CIDR = "192.168.10.0/24";
const STACK = "urn:pulumi:dev::site::";
const team = { urn: `${STACK}${TEAM}::shop`, type: TEAM };
const part = (type: string, name: string, more: Partial<ResourceState>): ResourceState => ({
  ...{ urn: `${STACK}${TEAM}$${type}::${name}`, type, parent: team.urn },
  ...more,
});
const STATE = {
  resources: [
    team,
    part("openstack:identity/project:Project", "shop", { id: "p1", inputs: { name: "shop" } }),
    part("openstack:networking/subnet:Subnet", "shop", { inputs: { cidr: CIDR, networkId: "n1" } }),
    part("openstack:networking/router:Router", "shop", { id: "r1" }),
    part("openstack:identity/user:User", "alice", {}),
  ],
};
const SHOP: PlannedTeam = {
  name: "shop",
  project: "shop",
  cidr: CIDR,
  hasCredential: true,
  accounts: [],
};

const ROUTER = {
  id: "r",
  device_owner: "network:router_interface",
  device_id: "r1",
  network_id: "n1",
};
const OTHERS = { id: "s0", name: "other", tenant_id: "p2" };
const WEB = { id: "s1", name: "web", tenant_id: "p1" };
const unreachable = (): Promise<never> => Promise.reject(new Error("no answer. Fix: see"));

const refusals = test.macro(
  async (t, planned: PlannedTeam[], lists: Record<string, Json[]>, expected?: RegExp) => {
    const { api, changes } = await apiWith(t, lists);
    const found = await inUseRefusals(STATE, planned, () => Promise.resolve(api));
    t.is(found.length, expected ? 1 : 0);
    if (expected) t.regex(found[0]!, expected);
    t.deepEqual(changes, []);
  },
);

test("an empty team may leave", refusals, [], { servers: [OTHERS], ports: [ROUTER] });
test(
  "a team with a server or a volume may not",
  refusals,
  [],
  { servers: [WEB], volumes: [{ id: "v1", name: null, "os-vol-tenant-attr:tenant_id": "p1" }] },
  /^team shop: up would delete its project, which still has 1 server \(web\) and 1 volume \(v1\)\. Fix: delete these first, or put new Team\("shop", …\) back/,
);
test(
  "nor one whose network has a port",
  refusals,
  [],
  { ports: [ROUTER, { id: "x", name: "vip", device_owner: "" }] },
  /1 port \(vip\)/,
);
for (const link of [{ device_id: "r2" }, { network_id: "n2" }])
  test(
    `nor one with a link that a member has made: ${Object.keys(link).join()}`,
    refusals,
    [],
    { ports: [ROUTER, { ...ROUTER, id: "x", ...link }] },
    /1 port \(x\)/,
  );
test(
  "a network's addresses can change while its router has others",
  refusals,
  [{ ...SHOP, cidr: "10.0.0.0/24" }],
  {
    ports: [ROUTER, { ...ROUTER, id: "x", network_id: "n2" }],
  },
);
test(
  "another first argument is a removal",
  refusals,
  [{ ...SHOP, name: "store", project: "store" }],
  { servers: [WEB] },
  /To rename a team's project, set `project`/,
);
for (const cidr of [undefined, "10.0.0.0/24"])
  test(
    `a network with a server can't become ${cidr ?? "none"}`,
    refusals,
    [{ ...SHOP, cidr }],
    { ports: [{ id: "x", name: "", device_owner: "compute:nova" }] },
    /delete its network, which still has 1 port \(x\).* keep network.cidr at 192.168.10.0\/24$/,
  );
test("a network without servers can change", refusals, [{ ...SHOP, cidr: undefined }], {
  servers: [WEB],
  ports: [ROUTER],
});

test("without the APIs, a team can stay or be renamed, but not leave", async (t) => {
  t.deepEqual(await inUseRefusals(STATE, [{ ...SHOP, project: "store" }], unreachable), []);
  t.regex(
    (await inUseRefusals(STATE, [], unreachable)).join(),
    /can't check that it is empty: no answer\. Fix: put/,
  );
});

test("a preview warns of a deletion", (t) => {
  t.deepEqual(lossWarnings(STATE, [SHOP]), []);
  t.regex(lossWarnings(STATE, []).join(), /^team shop: up deletes its project/);
});

test("a new team can't take the name of a project that still exists", (t) => {
  t.deepEqual(teamRefusals(STATE, [SHOP]), []);
  t.regex(teamRefusals(STATE, [{ ...SHOP, name: "store" }]).join(), /belongs to team shop/);
});

test("a user stays while another team lists it", (t) => {
  const other = (existing: boolean): PlannedTeam => ({
    ...{ ...SHOP, name: "audit", project: "audit" },
    accounts: [{ key: "users/alice", name: "alice", existing }],
  });
  t.regex(teamRefusals(STATE, [other(true)]).join(), /^team audit: up would delete alice/);
  t.deepEqual(teamRefusals(STATE, [other(false)]), []);
  t.deepEqual(teamRefusals({ resources: [] }, [other(true)]), []);
});

test("another login in the environment is refused by its name", (t) => {
  const env = { OS_CLOUD: "dev", OS_TOKEN: "hidden", OS_USER_ID: "", OS_USERNAME: "admin" };
  t.regex(variableRefusals([SHOP], env).join(), /^(?!.*hidden).*Fix: unset OS_CLOUD OS_TOKEN$/);
  t.deepEqual(variableRefusals([{ ...SHOP, hasCredential: false }], env), []);
  t.deepEqual(variableRefusals([SHOP], { OS_USERNAME: "admin" }), []);
});

test("a team's resources are the site's, also inside of its own component", (t) => {
  for (const each of [...STATE.resources, { urn: `${STACK}site:a:B$${TEAM}$a:b:C::shop` }])
    t.deepEqual([isOfTeam(each), isOfCloud(each)], [true, false]);
});

test("an existing account is found by its name, or named in the error", async (t) => {
  const { api } = await apiWith(t, { domains: [{ id: "d" }], users: [{ id: "u1" }] });
  const member = { name: "a b", domain: "company", role: "member", existing: true } as const;
  t.is(await accountId(api, "users", member), "u1");
  await t.throwsAsync(accountId(api, "groups", member), {
    message: /^expected a b among the groups of the domain company, got none\. Fix/,
  });
});
