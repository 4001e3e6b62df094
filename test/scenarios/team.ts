import * as fs from "node:fs";
import test from "ava";
import { eventually, type Json, OpenStack, type Thing } from "../../components/access/openstack";
import { quoted } from "../../components/util/text";
import { run } from "../support/lab";
import { CONTROLLERS, site } from "./support/lab";
import { replaceProgram, up } from "./support/program";

// examples/team.ts as the site's program, and the stock client's commands of docs/tenants.md.

const SSH =
  "-i team-key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=20";

const packaged = (file: string): string =>
  fs.readFileSync(`node_modules/openstack-ha/${file}`, "utf8");

interface Handed {
  readonly shopCloudsYaml: string;
  readonly shopPasswords: Record<string, string>;
  readonly authority?: string;
}

/** Runs a script with only the team's files, on a controller, which has the stock client. */
function asTeam({ authority = "", shopCloudsYaml }: Handed, script: string): Promise<string> {
  return site.on(
    CONTROLLERS[0]!,
    "bash -euo pipefail",
    `folder=$(mktemp -d); trap 'rm -r "$folder"' EXIT; cd "$folder"
printf %s ${quoted(shopCloudsYaml)} >clouds.yaml
printf %s ${quoted(authority)} >authority.pem
printf %s ${quoted(fs.readFileSync("team-key.pub", "utf8"))} >web-key.pub
export OS_CLOUD=shop
{ ${script}
} </dev/null`,
  );
}

async function named(kind: string, name: string): Promise<(Thing & Json)[]> {
  return (await site.admin()).get("identity", `/${kind}?name=${name}`, kind);
}

/** Nothing of the team may keep the next scenario from its `up`. */
async function empty(projectId: string): Promise<void> {
  const admin = await site.admin();
  const query = `?all_tenants=1&project_id=${projectId}`;
  await admin.removeAll("compute", "/servers", "servers", () => true, query);
  await admin.removeAll("volumev3", "/volumes", "volumes", () => true, query);
  const isOwn = (each: Thing): boolean => each.project_id === projectId;
  await admin.removeAll("network", "/v2.0/floatingips", "floatingips", isOwn);
}

test.serial(
  "a team boots a server with its credential, and leaves only when it is empty",
  async (t) => {
    const without = fs.readFileSync("index.ts", "utf8");
    const example = packaged("examples/team.ts");
    replaceProgram(t, example, "the team");
    if (!fs.existsSync("team-key"))
      await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", "team-key"], 60);
    t.is(await up(), 0);
    const project = (await named("projects", "shop"))[0]!;
    t.teardown(() => empty(project.id));
    t.deepEqual(project.tags, ["ha_priority=10"]);
    t.is((await site.pulumi("preview", "--expect-no-changes")).status, 0);

    const outputs = async (): Promise<Handed> =>
      JSON.parse(
        (await site.pulumi("stack", "output", "--json", "--show-secrets")).stdout,
      ) as Handed;
    const first = await outputs();
    const password = first.shopPasswords.alice!;
    const { authUrl } = site.lab.outputs;
    const alice = await OpenStack.login({ authUrl, user: "alice", password, project: "shop" });
    t.is(alice.projectId, project.id);
    const secret = /application_credential_secret: "?([\w-]+)/.exec(first.shopCloudsYaml)![1]!;
    const state = (await site.pulumi("stack", "export")).stdout;
    t.false(state.includes(secret) || state.includes(password), "a secret is in the state");

    const commands = /```sh\n([^]*?)```/.exec(packaged("docs/tenants.md"))![1]!;
    const address = await asTeam(first, `{ ${commands}} >/dev/null; echo "$address"`);
    t.regex(
      await eventually("the server", 400, () =>
        run("ssh", `${SSH} debian@${address} hostname`.split(" "), 120),
      ),
      /^web/,
    );
    await asTeam(first, "openstack volume create --size 1 data");
    for (const command of ["user list", "hypervisor list", "application credential create more"])
      await t.throwsAsync(asTeam(first, `openstack ${command}`), { message: /403/ }, command);

    fs.writeFileSync("index.ts", example.replace("priority: 10", "credential: { version: 2 }"));
    t.is(await up(), 0);
    const second = await outputs();
    await t.throwsAsync(asTeam(first, "openstack server list"), { message: /40[14]/ });

    fs.writeFileSync("index.ts", without);
    const refused = await site.pulumi("up", "--yes", "--skip-preview");
    t.not(refused.status, 0);
    t.regex(refused.stdout, /still has 1 server \(web\) and 1 volume \(data\)/);
    t.is(await asTeam(second, "openstack router list -f value -c Name"), "shop");
    t.is((await named("users", "alice")).length, 1);

    await empty(project.id);
    t.is(await up(), 0);
    t.deepEqual(await named("projects", "shop"), []);
    for (const user of ["alice", "bob", "shop-ci"]) t.deepEqual(await named("users", user), []);
    const admin = await site.admin();
    t.deepEqual(await admin.get("network", "/v2.0/networks?name=shop", "networks"), []);
  },
);
