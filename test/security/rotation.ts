import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import test from "ava";
import { stackSecrets } from "../../cli/project/state";
import { eventually, type Json, OpenStack, type Thing } from "../../components/access/openstack";
import { plainSecrets } from "../../components/secrets";
import { underLoad } from "../support/kept";
import { sleep } from "../support/lab";
import { FAILOVER } from "../support/load";
import { site } from "../upgrade/takeover";

/** Stores a text under each key that encrypts data, and returns what reads them all. */
async function encryptedData(admin: OpenStack) {
  const [user] = await admin.get<Thing[]>("identity", "/users?name=admin", "users");
  const credential = await admin.post<Thing>("identity", "/credentials", "credential", {
    credential: { blob: "kept", type: "note", user_id: user!.id },
  });
  const key = await admin.post<string>("key-manager", "/v1/secrets", "secret_ref", {
    payload: "kept",
    payload_content_type: "text/plain",
  });
  const name = `kept-${credential.id}`;
  const template = {
    heat_template_version: "2021-04-16",
    resources: { text: { type: "OS::Heat::RandomString" } },
  };
  const { id } = await admin.post<Thing>("orchestration", "/stacks", "stack", {
    stack_name: name,
    template,
  });
  const stack = `/stacks/${name}/${id}`;
  await eventually(
    "the stack",
    120,
    async () =>
      (await admin.get<Json>("orchestration", stack, "stack")).stack_status === "CREATE_COMPLETE" ||
      undefined,
  );
  return async (api: OpenStack) => [
    (await api.get<Json>("identity", `/credentials/${credential.id}`, "credential")).blob,
    await (
      await fetch(`${key}/payload`, {
        headers: { accept: "text/plain", "x-auth-token": api.header },
      })
    ).text(),
    (await api.get<Json>("orchestration", `${stack}/resources/text`, "resource")).attributes,
  ];
}

test.serial(
  "rotation: it goes on after a kill, loses nothing, and leaves nothing of the old seed",
  async (t) => {
    const { cloud, outputs, stack } = site.lab;
    const old = plainSecrets(cloud, stackSecrets(stack).seed!);
    const admin = await site.admin();
    const read = await encryptedData(admin);
    const data = await read(admin);

    await underLoad(t, site, FAILOVER, async () => {
      const child = spawn("./cloud", ["secret", "rotate", "--all", "--yes"], {
        detached: true,
        stdio: ["ignore", 2, 2],
      });
      while (
        child.exitCode === null &&
        !fs.readFileSync(site.config, "utf8").includes("rotation: used")
      )
        await sleep(1000);
      await sleep(60_000);
      t.is(child.exitCode, null);
      process.kill(-child.pid!, "SIGKILL");
      await once(child, "exit");
      t.is(await site.cloud("secret", "rotate", "--all", "--yes"), 0);
      site.change({});
    });

    t.deepEqual(await read(await site.admin()), data);
    await t.throwsAsync(admin.ask("GET", "identity", "/users"), { message: /HTTP 401/ });
    await t.throwsAsync(
      OpenStack.login({
        authUrl: outputs.authUrl,
        password: old.get("nova")!,
        project: "service",
        user: "nova",
      }),
      { message: /HTTP 401/ },
    );
    await t.throwsAsync(
      site.on("ctl1", "MYSQL_PWD=$(cat) mariadb -unova -e 'SELECT 1'", old.get("nova-db")),
      { message: /Access denied/ },
    );
    for (const user of ["admin", "cinder", "glance"])
      await t.throwsAsync(
        site.on(
          "ctl1",
          `umask 077; cat >/run/key; ceph --id ${user} --keyfile /run/key fsid`,
          old.get(`ceph-${user}`),
        ),
        { message: /permission denied/i },
      );
    t.notRegex(await site.on("ctl1", "rabbitmqctl -q list_users"), /^nova\s/m);
    const texts = [...old.values()].filter((value) => !value.includes("\n")).join("\n");
    for (const { name } of cloud.hosts)
      t.is(await site.on(name, "grep -rlFf - /etc; true", texts), "", name);
  },
);

test.serial("rotation: new servers work, and nothing has drifted", async (t) => {
  t.is(await site.cloud("first-server"), 0);
  t.is(await site.cloud("drift"), 0);
});
