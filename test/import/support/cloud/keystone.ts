import type { Json } from "../../../../components/access/openstack";
import { type Core, must, only } from "./core";

export const PASSWORD = "0123";

export function keystone(cloud: Core): void {
  cloud.add("domains", { id: "default", name: "Default" });
  cloud.add("roles", { name: "member" });
  cloud.add("users", { id: "root", name: "admin", domain_id: "default" });
  for (const name of ["admin", "service"])
    cloud.add("projects", { id: name, name, domain_id: "default", enabled: true, tags: [] });
  cloud.add("assignments", { user: "root", project: "admin" });

  cloud.on("POST /identity/v3/auth/tokens", ({ body, response }) => {
    const { identity, scope } = body.auth as {
      identity: { password: { user: Json } };
      scope: { project: Json };
    };
    const [project] = cloud.all("projects", { id: scope.project.id, name: scope.project.name });
    must(scope.project.id ?? scope.project.domain, 400, "Expecting to find domain in project");
    must(
      identity.password.user.password === PASSWORD &&
        project &&
        cloud.all("assignments", { user: "root", project: project.id })[0],
      401,
      "Unauthorized",
    );
    // As kolla-ansible's: Keystone without its version, and Cinder by its official type.
    const catalog = ["identity", "compute", "block-storage", "network", "image", "placement"].map(
      (type) => ({
        type,
        endpoints: [
          {
            interface: "public",
            region_id: "RegionOne",
            url: `${cloud.url}/${type.replace("block-storage", "volume")}`,
          },
        ],
      }),
    );
    response
      .writeHead(201, { "X-Subject-Token": `token-${project.id}` })
      .end(JSON.stringify({ token: { catalog, project, user: { id: "root" } } }));
  });
  for (const kind of ["domains", "projects", "roles", "users"])
    cloud.on(`GET /identity/v3/${kind}`, ({ query }) => ({
      [kind]: cloud.all(kind, query),
      links: { next: null },
    }));
  cloud.on("POST /identity/v3/projects", ({ body }) => {
    const fields = only(body, "project", "name! description domain_id tags");
    must(
      !cloud.all("projects", { name: fields.name })[0],
      409,
      "Conflict occurred attempting to store project",
    );
    return { project: cloud.add("projects", { enabled: true, tags: [], ...fields }) };
  });
  cloud.on("DELETE /identity/v3/projects/*/tags/*", ({ ids: [id, tag] }) => {
    const project = cloud.one("projects", id);
    project.tags = (project.tags as string[]).filter((each) => each !== tag);
  });
  cloud.on("PUT /identity/v3/projects/*/users/*/roles/*", ({ ids: [project, user, role] }) => {
    cloud.one("roles", role);
    if (!cloud.all("assignments", { project, user })[0])
      cloud.add("assignments", { project, user });
  });
  cloud.on("GET /identity/v3/role_assignments", ({ query }) => ({
    role_assignments: cloud
      .all("assignments", { project: query["scope.project.id"] })
      .map(({ user }) => ({
        user: { ...cloud.one("users", String(user)), domain: cloud.one("domains", "default") },
      })),
  }));
}
