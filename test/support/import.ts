import { spawn } from "node:child_process";
import { once } from "node:events";
import * as path from "node:path";
import { neutron } from "../../cli/import/api";
import type { Json, OpenStack, Thing } from "../../components/access/openstack";
import { ROOT } from "../../components/util/paths";

/** For imports into a lab. */

/** With all that is in it. */
export async function removeProject(api: OpenStack, name: string): Promise<void> {
  const [project] = await api.get<Thing[]>("identity", `/projects?name=${name}`, "projects");
  if (!project) return;
  const project_id = project.id;
  const clear = (type: string, list: string, query = `?project_id=${project_id}`): Promise<void> =>
    api.removeAll(type, list, path.basename(list).replace("-", "_"), () => true, query);
  await clear("network", "/v2.0/floatingips");
  await clear("compute", "/servers", `?all_tenants=1&project_id=${project_id}`);
  await clear("volumev3", "/volumes", `?all_tenants=1&project_id=${project_id}`);
  await clear("image", "/v2/images", `?owner=${project_id}`);
  for (const { device_id, id } of await neutron(api, "ports", {
    project_id,
    device_owner: "network:router_interface",
  }))
    await api.ask("PUT", "network", `/v2.0/routers/${device_id}/remove_router_interface`, {
      port_id: id,
    });
  await api.removeAll(
    "network",
    "/v2.0/ports",
    "ports",
    (port) => !(port as Thing & Json).device_owner,
    `?project_id=${project_id}`,
  );
  for (const list of ["routers", "networks"]) await clear("network", `/v2.0/${list}`);
  // Each list of them creates the group default again.
  for (const { id } of await neutron(api, "security-groups", { project_id }))
    await api.remove("network", `/v2.0/security-groups/${id}`);
  await api.remove("identity", `/projects/${project_id}`);
}

/** Runs a plan, and kills all its processes when it prints this. @throws Error if it ends before. */
export async function killImport(file: string, when: RegExp): Promise<void> {
  const child = spawn("./cloud", ["import", "run", file, "--yes"], {
    cwd: ROOT,
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
  });
  let said = "";
  child.stdout.on("data", (data: Buffer) => {
    if (!when.test(said) && when.test((said += data.toString())))
      process.kill(-child.pid!, "SIGKILL");
  });
  await once(child, "close");
  if (!when.test(said)) throw new Error(`expected ${String(when)} from the import, got: ${said}`);
}
