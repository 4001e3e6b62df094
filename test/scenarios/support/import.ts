import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import { neutron } from "../../../cli/operations/import/api";
import { type Plan, readPlan, writePlan } from "../../../cli/operations/import/plan";
import { joinProject } from "../../../cli/operations/import/target/projects";
import { Guests } from "../../../components/access/guests";
import type { Json, OpenStack, Thing } from "../../../components/access/openstack";
import { cloudFolder, ROOT } from "../../../components/util/paths";
import { printed } from "../../support/lab";
import { site } from "./lab";

/** A project that a scenario imports into. */

/** With all that is in it. */
export async function removeProject(name: string): Promise<void> {
  const api = await site.admin();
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

export interface Place {
  readonly name: string;
  readonly member: OpenStack;
  readonly guests: Guests;
  /** A file of the scenario. */
  readonly at: (file: string) => string;
}

/** With a network, a router and a key. The end of the test removes it. */
export async function newProject(t: ExecutionContext, name: string): Promise<Place> {
  const [api, folder] = [
    await site.admin(),
    path.join(cloudFolder(site.stack), `scenario-${name}`),
  ];
  const clear = async (): Promise<void> => {
    await removeProject(name);
    await api.remove("compute", `/os-keypairs/${name}-key`);
    await api.removeAll(
      "compute",
      "/flavors",
      "flavors",
      (flavor) => flavor.name === name,
      "?is_public=None",
    );
    fs.rmSync(folder, { recursive: true, force: true });
  };
  await clear();
  t.teardown(clear);
  fs.mkdirSync(folder);
  const member = await joinProject(
    api,
    await api.post<Thing>("identity", "/projects", "project", { project: { name } }),
  );
  const guests = new Guests(member, name, folder);
  await guests.prepare();
  return { name, member, guests, at: (file) => path.join(folder, file) };
}

/** What `./cloud import` prints. The test's log gets it too, with its time. */
export async function imported(t: ExecutionContext, words: string): Promise<string> {
  const began = Date.now();
  const said = await printed(`import ${words}`);
  t.log(`${said}took ${Math.round((Date.now() - began) / 1000)} s`);
  return said;
}

export const ADDRESS = "192.168.99.50";

/** Plans a server with these disks, and edits the plan as a person would. */
export async function planServer(
  t: ExecutionContext,
  { at, member, name }: Place,
  disks: readonly string[],
  ramMiB: number,
  changes: Partial<Plan["projects"][number]["servers"][number]>,
): Promise<{ file: string; floating: string }> {
  const file = at("import.yaml");
  await imported(
    t,
    `plan ${disks.join(" ")} --project ${name} --network ${name}-network --output ${file}`,
  );
  const [external] = await neutron(member, "networks", { "router:external": "true" });
  const floating = String(
    (
      await member.post<Json>("network", "/v2.0/floatingips", "floatingip", {
        floatingip: { floating_network_id: external!.id },
      })
    ).floating_ip_address,
  );
  const plan = readPlan(file);
  const server = Object.assign(plan.projects[0]!.servers[0]!, {
    flavor: name,
    publicKey: fs.readFileSync(at("key.pub"), "utf8").trim(),
    ...changes,
  });
  Object.assign(server.ports[0]!, {
    mac: "52:54:00:12:34:56",
    addresses: [ADDRESS],
    floatingIps: [{ network: external!.name, address: floating }],
  });
  writePlan(file, { ...plan, flavors: [{ name, vcpus: 1, ramMiB }] });
  return { file, floating };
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
