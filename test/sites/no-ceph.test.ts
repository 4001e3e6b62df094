import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import type { Page } from "puppeteer-core";
import { ignoring, type Thing } from "../../components/access/openstack";
import { cloudFolder } from "../../components/util/paths";
import { launchBrowser } from "../cloud/dashboard";
import { power, untilHealthy } from "../support/lab";
import {
  makeCertificate,
  PASSWORD,
  SECRET,
  startDirectory,
  startProvider,
  SUFFIX,
} from "./support/company";
import {
  bootIn,
  hostOf,
  liveMigrate,
  readNote,
  Site,
  smallSite,
  tenant,
  writeNote,
} from "./support/site";

// A cloud with local disks, and without Ceph and Cinder. Then it gets a company's logins. The tests run in order.

const site = new Site("localtest", {
  ...smallSite("10.94"),
  ceph: { enabled: false },
  glance: { folder: "/var/lib/glance/shared" },
});
const FOLDER = cloudFolder(site.stack);
const MACHINE = "10.94.0.1";
const DIRECTORY = `ldap://${MACHINE}:3890`;
const AUTHORITY = `.cloud/${site.stack}/company.pem`;
const LDAP = {
  urls: [DIRECTORY],
  authority: AUTHORITY,
  bindDn: `cn=keystone,${SUFFIX}`,
  users: SUFFIX,
};
const ISSUER = `https://${MACHINE}:8443`;
const KEYSTONE = "http://10.94.0.10:5000/v3";
const CLI = `openstack --os-auth-url ${KEYSTONE} --os-project-name demo --os-project-domain-name Default network list -f value -c Name`;

let provider: Awaited<ReturnType<typeof startProvider>> | undefined;
let stopDirectory: (() => Promise<unknown>) | undefined;

test.after.always(async () => {
  provider?.stop();
  await stopDirectory?.();
  await site.dispose();
});

test.serial("a cloud without Ceph is healthy", async (t) => {
  t.is(await site.up(), 0);
  t.false((await site.admin()).offers("volumev3"));
});

test.serial("a local disk migrates with its server, which waits for its dead host", async (t) => {
  const { api, guests } = await tenant(t, site);
  const server = await bootIn(api, guests, "office", "cmp1");
  await guests.ssh(server.floating, writeNote("/dev/vda"));
  await liveMigrate(api, guests, server, "cmp2");
  await power(site.lab, "off", "cmp2");
  await guests.reached(server);
  t.regex(
    await site.on("ctl", "journalctl --unit openstack-ha-instances"),
    new RegExp(`${server.id} stays: no other host has its disks`),
  );
  t.is(await hostOf(api, server), "cmp2");
  t.is(await guests.ssh(server.floating, readNote("/dev/vda")), "kept");
  await untilHealthy(site.lab, 300);
});

test.serial("a provider port can be a Linux bridge with an address of the host", async (t) => {
  await site.on(
    "cmp1",
    `set -e; ovs-vsctl del-port prv1; ip link set prv1 down; ip link set prv1 name cable0
    ip link add prv1 up type bridge; ip link set cable0 master prv1 up; ip address add 10.94.1.254/24 dev prv1`,
  );
  t.is(await site.cloud("drift", "--repair", "--yes"), 0);
  const { api, guests } = await tenant(t, site);
  const server = await bootIn(api, guests, "office", "cmp1");
  t.regex(await guests.ssh(server.floating, "ping -c 2 10.94.1.254"), /bytes from/);
  await t.throwsAsync(
    guests.ssh(server.floating, "timeout 5 bash -c 'exec 3<>/dev/tcp/10.94.1.254/22'"),
  );
  await site.on("cmp1", "ip link set cable0 down");
  await t.throwsAsync(untilHealthy(site.lab, 0), { message: /got prv1 without one/ });
  await site.on("cmp1", "ip link set cable0 up");
});

const id = async (kind: string, name: string): Promise<string> =>
  (await (await site.admin()).get<Thing[]>("identity", `/${kind}?name=${name}`, kind))[0]!.id;

async function addToDemo(kind: "groups" | "users", name: string, domain: string): Promise<void> {
  const who = await id(kind, `${name}&domain_id=${await id("domains", domain)}`);
  const role = `/projects/${await id("projects", "demo")}/${kind}/${who}/roles/${await id("roles", "member")}`;
  await (await site.admin()).ask("PUT", "identity", role);
}

test.serial("login: the running cloud gets LDAP and OpenID", async (t) => {
  makeCertificate(FOLDER, MACHINE);
  stopDirectory = startDirectory(FOLDER, DIRECTORY);
  provider = await startProvider(FOLDER, ISSUER, `${KEYSTONE}/redirect_uri`);
  for (const name of ["ldap-bind", "openid-client"]) await site.setSecret(name, SECRET);
  t.is(
    await site.up({
      ldap: LDAP,
      openid: { issuer: ISSUER, authority: AUTHORITY, clientId: "openstack", cliClientId: "cli" },
    }),
    0,
  );
  const api = await site.admin();
  const group = { name: "research", domain_id: await id("domains", "sso") };
  await ignoring(409, () => api.post("identity", "/groups", "group", { group }));
  for (const domain of ["company", "sso"]) await addToDemo("groups", "research", domain);
});

async function browse(t: ExecutionContext, url: string): Promise<Page> {
  const certificate = fs.readFileSync(path.join(FOLDER, "company.pem"), "utf8");
  // The provider's pages name fonts on the Internet.
  const browser = await launchBrowser(
    { certificate },
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 10.94.0.*",
  );
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(url, { waitUntil: "networkidle0" });
  return page;
}

const submit = (page: Page): Promise<unknown> =>
  Promise.all([
    page.waitForNavigation({ waitUntil: "networkidle0" }),
    page.click('button[type="submit"]'),
  ]);
const textOf = async (page: Page): Promise<string> =>
  String(await page.evaluate("document.body.innerText"));

async function atProvider(page: Page): Promise<void> {
  await page.type("[name=login]", "member");
  await page.type("[name=password]", PASSWORD);
  await submit(page);
  // Its page for consent.
  await submit(page);
}

const withPassword = (password: string, command = CLI): Promise<string> =>
  site.on(
    "ctl",
    `OS_PASSWORD=$(cat) ${command} --os-username member --os-user-domain-name company`,
    password,
  );

/** A user creates one. @returns What lists the networks with it. */
async function applicationCredential(asUser: (command: string) => Promise<string>) {
  const made = await asUser(
    CLI.replace(/network list.*/, `application credential create c${Date.now()} -f json`),
  );
  const { id, secret } = JSON.parse(
    made.replace(/"(?:ID|Secret)"/g, (key) => key.toLowerCase()),
  ) as { id: string; secret: string };
  const command = `${CLI.replace(/--os-project\S+ \S+/g, "")} --os-auth-type v3applicationcredential --os-application-credential-id ${id}`;
  return () => site.on("ctl", `OS_APPLICATION_CREDENTIAL_SECRET=$(cat) ${command}`, secret);
}

test.serial("login: LDAP in a browser and on the command line", async (t) => {
  const page = await browse(t, "http://10.94.0.10/horizon/");
  await page.select("#id_auth_type", "credentials");
  await page.type("#id_username", "member");
  await page.type("#id_password", PASSWORD);
  await page.screenshot({ path: path.join(FOLDER, "login.png") });
  await submit(page);
  t.regex(await textOf(page), /demo.*member.*Limit Summary/s);
  t.is(await withPassword(PASSWORD), "office");
  await stopDirectory!();
  stopDirectory = startDirectory(FOLDER, DIRECTORY);
  await untilHealthy(site.lab, 20);
  await t.throwsAsync(withPassword("wrong"), { message: /401/ });
});

test.serial("login: OpenID in a browser", async (t) => {
  const page = await browse(t, "http://10.94.0.10/horizon/");
  await submit(page);
  await atProvider(page);
  await page.screenshot({ path: path.join(FOLDER, "openid.png") });
  t.regex(await textOf(page), /demo.*member.*Limit Summary/s);
});

test.serial("login: OpenID on the command line", async (t) => {
  const token = await provider!.idToken("member", "cli");
  const withToken = (command: string): Promise<string> =>
    site.on(
      "ctl",
      `OS_ACCESS_TOKEN=$(cat) ${command} --os-auth-type v3oidcaccesstoken --os-identity-provider sso --os-protocol openid`,
      token,
    );
  t.is(await withToken(CLI), "office");
  t.is(await (await applicationCredential(withToken))(), "office");
});

test.serial("login: only the provider's tokens for this cloud count", async (t) => {
  const login = (token: string, end = "", headers = {}): Promise<Response> =>
    fetch(`${KEYSTONE}/OS-FEDERATION/identity_providers/sso/protocols/openid/auth${end}`, {
      method: "POST",
      headers: { Authorization: `Bearer ${token}`, ...headers },
    });
  const groups = async (user: string): Promise<unknown[]> => {
    const { token } = (await (await login(await provider!.idToken(user, "cli"))).json()) as {
      token: { user: Record<string, { groups: unknown[] }> };
    };
    return token.user["OS-FEDERATION"]!.groups;
  };
  t.deepEqual(
    [(await groups("member")).length, await groups("stranger"), await groups("crafty")],
    [1, [], []],
  );
  t.false((await login(await provider!.idToken("member", "wiki"))).ok);
  const [, claims] = (await provider!.idToken("member", "cli")).split(".");
  t.false((await login(`${Buffer.from('{"alg":"none"}').toString("base64url")}.${claims!}.`)).ok);
  const headers = { "OIDC-iss": ISSUER, "OIDC-sub": "member", "OIDC-preferred_username": "member" };
  for (const end of ["", "/"]) t.false((await login("none", end, headers)).ok);
});

let withCredential: () => Promise<string>;

test.serial("login: nothing has drifted, and both can be removed", async (t) => {
  t.is(await site.cloud("drift"), 0);
  // A group's roles would end with the directory anyway.
  await addToDemo("users", "member", "company");
  withCredential = await applicationCredential((command) => withPassword(PASSWORD, command));
  t.is(await withCredential(), "office");
  t.is(await site.upWithConsent({ ldap: undefined, openid: undefined }), 0);
  t.is(await site.on("ctl", "systemctl show -P ActiveState keystone-openid"), "inactive");
  t.is(await site.on("ctl", "ls /etc/keystone/domains"), "");
  await t.throwsAsync(withPassword(PASSWORD), { message: /401/ });
  await t.throwsAsync(withCredential(), { message: /401/ });
});

test.serial("login: LDAP comes back, with its roles", async (t) => {
  t.is(await site.up({ ldap: LDAP }), 0);
  t.is(await withPassword(PASSWORD), "office");
  t.is(await withCredential(), "office");
});
