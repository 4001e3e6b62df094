import test from "ava";
import { type Json, ownerOf, type Thing } from "../../components/access/openstack";
import { printed, sleep } from "../support/lab";
import { CONTROLLERS, site, sql, until } from "./support/lab";

// Usage agrees with a history of a server, a volume and an address, also after the purge.

const NAME = `=usage ${Date.now()}, "Köln"`;
/** The test notes a change when the API shows it, and the records have the service's own time. */
const SLACK_SECONDS = 6;
const KEYS = ["vcpuHours", "memoryGiBHours", "volumeGiBHours", "addressHours"] as const;

const reported = async (flags = ""): Promise<Json | undefined> =>
  (JSON.parse(await printed(`usage --json${flags}`)) as { projects: Json[] }).projects.find(
    ({ name }) => name === NAME,
  );

test.serial("usage has the hours of a scripted history, and the purge loses none", async (t) => {
  const admin = await site.admin();
  const project = await admin.post<Thing>("identity", "/projects", "project", {
    project: { name: NAME },
  });
  const [role] = await admin.get<Thing[]>("identity", "/roles?name=member", "roles");
  const grant = `/projects/${project.id}/users/${admin.userId}/roles/${role!.id}`;
  await admin.ask("PUT", "identity", grant);
  const api = await admin.inProject(project.id);
  const flavor = async (vcpus: number, ram: number): Promise<string> => {
    const body = { name: `usage-${project.id}-${vcpus}`, vcpus, ram, disk: 1 };
    const { id } = await admin.post<Thing>("compute", "/flavors", "flavor", { flavor: body });
    t.teardown(() => admin.remove("compute", `/flavors/${id}`));
    return id;
  };
  const [small, large] = [await flavor(1, 128), await flavor(2, 384)];
  const [image] = await api.get<Thing[]>("image", "/v2/images?name=test", "images");
  const [external] = await api.get<Thing[]>(
    "network",
    "/v2.0/networks?router:external=true",
    "networks",
  );

  const changes = new Map<string, [time: number, amount: number][]>(KEYS.map((key) => [key, []]));
  const holds = (amounts: Partial<Record<(typeof KEYS)[number], number>>): void => {
    for (const [key, amount] of Object.entries(amounts))
      changes.get(key)!.push([Date.now(), amount]);
  };
  /** As the timer does each minute. */
  const record = async (): Promise<void> => {
    await Promise.all(
      CONTROLLERS.map((host) => site.on(host, "systemctl start openstack-job-metering")),
    );
  };
  const lasts = async (): Promise<void> => {
    await record();
    await sleep(20_000);
  };
  const is = (type: string, path: string, key: string, status: string): Promise<boolean> =>
    until(
      `${key} ${status}`,
      async () => (await api.get<Json>(type, path, key)).status === status,
      300,
    );

  const boot = { name: "usage", flavorRef: small, imageRef: image!.id, networks: "none" };
  const server = `/servers/${(await api.post<Thing>("compute", "/servers", "server", { server: boot })).id}`;
  holds({ vcpuHours: 1, memoryGiBHours: 0.125 });
  const volume = `/volumes/${(await api.post<Thing>("volumev3", "/volumes", "volume", { volume: { size: 1 } })).id}`;
  holds({ volumeGiBHours: 1 });
  const address = await api.post<Thing>("network", "/v2.0/floatingips", "floatingip", {
    floatingip: { floating_network_id: external!.id },
  });
  holds({ addressHours: 1 });
  const act = async (action: Json, status: string): Promise<void> => {
    await api.ask("POST", "compute", `${server}/action`, action);
    await is("compute", server, "server", status);
  };
  await is("compute", server, "server", "ACTIVE");
  await is("volumev3", volume, "volume", "available");
  // Nova would wait a minute for a server that ignores its power button.
  await api.ask("POST", "compute", `${server}/action`, { "os-stop": null });
  await is("compute", server, "server", "SHUTOFF");
  await lasts();

  await act({ resize: { flavorRef: large } }, "VERIFY_RESIZE");
  holds({ vcpuHours: 2, memoryGiBHours: 0.375 });
  await record();
  await act({ confirmResize: null }, "SHUTOFF");
  await api.ask("POST", "volumev3", `${volume}/action`, { "os-extend": { new_size: 3 } });
  await is("volumev3", volume, "volume", "available");
  holds({ volumeGiBHours: 3 });
  await api.remove("network", `/v2.0/floatingips/${address.id}`);
  holds({ addressHours: 0 });
  await lasts();

  await act({ shelve: null }, "SHELVED_OFFLOADED");
  holds({ vcpuHours: 0, memoryGiBHours: 0 });
  await lasts();
  await act({ unshelve: null }, "ACTIVE");
  holds({ vcpuHours: 2, memoryGiBHours: 0.375 });
  await lasts();

  // No timer may see the deletions before the purge does.
  const timers = (verb: string): Promise<unknown> =>
    Promise.all(
      CONTROLLERS.map((host) => site.on(host, `systemctl ${verb} openstack-job-metering.timer`)),
    );
  await timers("stop");
  t.teardown(() => timers("start"));
  await api.remove("compute", server);
  await api.remove("volumev3", volume);
  const left = `SELECT uuid FROM nova.instances WHERE project_id = '${project.id}' AND deleted = 0
    UNION ALL SELECT 1 FROM cinder.volumes WHERE project_id = '${project.id}' AND NOT deleted`;
  await until("both deleted", async () => (await sql(left)) === "");
  holds({ vcpuHours: 0, memoryGiBHours: 0, volumeGiBHours: 0 });
  await admin.removeAll(
    "network",
    "/v2.0/security-groups",
    "security_groups",
    (each) => ownerOf(each) === project.id,
  );
  await admin.remove("identity", `/projects/${project.id}`);

  // A hundred days pass.
  const earlier = (table: string, columns: string[], where: string): string =>
    `UPDATE ${table} SET ${columns.map((each) => `${each} = ${each} - INTERVAL 100 DAY`).join()} WHERE ${where};`;
  await sql(
    ["nova.instances", "cinder.volumes"]
      .map((table) =>
        earlier(table, ["created_at", "updated_at", "deleted_at"], `project_id = '${project.id}'`),
      )
      .join("") +
      earlier("openstack_ha.usage_periods", ["began", "ended"], `project = '${project.id}'`) +
      earlier("openstack_ha.usage_runs", ["last"], "id = 1"),
  );
  for (const host of CONTROLLERS) await site.on(host, "systemctl start openstack-job-purge");
  t.is(await sql(left.replaceAll(/ AND (deleted = 0|NOT deleted)/g, "")), "");

  const day = (ago: number): string =>
    new Date(Date.now() - ago * 86_400_000).toISOString().slice(0, 10);
  const found = (await reported(` --from ${day(101)} --to ${day(99)}`))!;
  for (const [key, all] of changes) {
    const expected = all.reduce(
      (sum, [time, amount], i) => sum + (amount * ((all[i + 1]?.[0] ?? time) - time)) / 1000,
      0,
    );
    const moved = all.reduce(
      (sum, [, amount], i) => sum + Math.abs(amount - (all[i - 1]?.[1] ?? 0)),
      0,
    );
    const seconds = 3600 * Number(found[key]);
    t.log(`${key}: expected ${expected.toFixed(1)} s, got ${seconds.toFixed(1)} s`);
    t.true(Math.abs(seconds - expected) <= (SLACK_SECONDS * moved) / 2, key);
  }
  t.is(await reported(), undefined);
  t.true(
    (await printed(`usage --csv --from ${day(101)}`)).includes(`"'${NAME.replaceAll('"', '""')}"`),
  );
});
