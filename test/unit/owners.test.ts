import test from "ava";
import { cleanUp } from "../../cli/operations/tempest-cleanup";
import { removeLeftovers } from "../../components/procedures/leftovers";
import { apiWith } from "./support/api";

// The admin sees what all projects own, page by page, and names are not unique.

const GENERATED = "tempest-ServersTest-1234567890";
const OWNER_KEYS = {
  servers: "tenant_id",
  volumes: "os-vol-tenant-attr:tenant_id",
  snapshots: "os-extended-snapshot-attributes:project_id",
  images: "owner",
  networks: "project_id",
  routers: "project_id",
  floatingips: "project_id",
  security_groups: "project_id",
};

test("cleanup removes what Tempest's projects own, and nothing of a user", async (t) => {
  const lists = {
    projects: [
      { id: "keep-1", name: "research" },
      { id: "keep-2", name: "tempest-20260101", description: "Storm models" },
      { id: "tests", name: GENERATED, description: `${GENERATED}-desc` },
    ],
    users: [
      { id: "keep-1", name: "tempest-team" },
      { id: "keep-2", name: "tempest-2026" },
      { id: "tester", name: `${GENERATED}-project-member` },
    ],
    ...Object.fromEntries(
      Object.entries(OWNER_KEYS).map(([kind, owner]) => [
        kind,
        [
          { id: "keep-1", name: GENERATED, [owner]: "keep-1" },
          { id: "keep-2", name: "tempest-results", [owner]: "keep-2" },
          { id: "unnamed", name: "", [owner]: "tests" },
          { id: "orphan", name: GENERATED, [owner]: "deleted" },
        ],
      ]),
    ),
  };
  const { api, changes } = await apiWith(t, lists);
  await cleanUp(api, true);
  t.deepEqual(
    changes.filter((each) => each.includes("keep")),
    [],
  );
  for (const [kind, left] of Object.entries(lists))
    t.deepEqual(
      left.map(({ id }) => id),
      ["keep-1", "keep-2"],
      kind,
    );
});

test("a list has all its pages", async (t) => {
  const list = ["a", "b", "c", "d", "e"].map((id) => ({ id }));
  const lists = { images: list, projects: list, networks: list };
  const { api } = await apiWith(t, lists);
  for (const kind of Object.keys(lists))
    t.deepEqual(await api.get("image", `/${kind}`, kind), list);
});

test("a user's image or network is not taken for the cloud's", async (t) => {
  const { api } = await apiWith(t, {
    images: [{ id: "user", name: "test", owner: "user", visibility: "shared" }],
    networks: ["user", "admin"].map((id) => ({
      id,
      name: "external",
      project_id: id,
      "router:external": true,
    })),
  });
  t.is(await api.offered("image", "/v2/images", "images", "test"), undefined);
  t.is((await api.offered("network", "/v2.0/networks", "networks", "external"))?.id, "admin");
});

test("a leftover is found on a later page, and never in another project or domain", async (t) => {
  const { api, changes } = await apiWith(t, {
    networks: ["a", "b", "admin"].map((id) => ({
      id,
      name: "x",
      project_id: id,
      "router:external": true,
    })),
    users: ["ldap", "default"].map((id) => ({ id, name: "x", domain_id: id })),
  });
  const pending = ["networking/network:Network", "identity/user:User"].map((kind) => ({
    type: "creating",
    resource: {
      type: `openstack:${kind}`,
      urn: `urn:pulumi:owners::site::openstack-ha:index:OpenStackCloud$openstack-ha:index:Content$openstack:${kind}::x`,
      inputs: { name: "x", external: true },
    },
  }));
  await removeLeftovers({ pending, resources: [] }, () => Promise.resolve(api));
  t.deepEqual(changes, ["DELETE /v2.0/networks/admin", "DELETE /v3/users/default"]);
});
