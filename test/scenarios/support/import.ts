import * as fs from "node:fs";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import { neutron } from "../../../cli/import/api";
import { type Plan, readPlan, writePlan } from "../../../cli/import/plan";
import { joinProject } from "../../../cli/import/target/projects";
import { Guests } from "../../../components/access/guests";
import type { Json, OpenStack, Thing } from "../../../components/access/openstack";
import { cloudFolder } from "../../../components/util/paths";
import { removeProject } from "../../support/import";
import { printed } from "../../support/lab";
import { site } from "./lab";

/** A project that a scenario imports into. */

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
    await removeProject(api, name);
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
