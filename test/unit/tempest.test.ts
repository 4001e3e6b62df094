import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import type { Cloud } from "../../components/config";
import { extensionsOf } from "../../components/openstack/neutron/extensions";

import { tempestConf } from "../../cli/operations/tempest-conf";
import { exclusions, listTests, selection, summary } from "../../cli/commands/verify";
import { parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { temporaryFolder } from "./support/runner";

// What `./cloud verify` is made of, without a cloud.

const FILES = path.join(__dirname, "../../scripts/tempest");
const EXCLUDE = fs.readFileSync(path.join(FILES, "exclude.txt"), "utf8");

const addressOf = (server: http.Server): string =>
  `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

// ---- tempest.conf -----------------------------------------------------------------------------------------------

const cloudOf = (file: string): Cloud => parsedCloud(readStackFile(file), "dev");

const answers: Record<string, unknown> = {
  "/image/v2/images?name=test&status=active": {
    images: [{ id: "image", name: "test" }],
  },
  "/compute/flavors": {
    flavors: [
      { id: "nano", name: "m1.nano" },
      { id: "micro", name: "m1.micro" },
    ],
  },
  "/network/v2.0/networks?router:external=true": { networks: [{ id: "net", name: "external" }] },
};

/** tempest.conf of a cloud whose APIs answer so. */
async function confOf(
  t: ExecutionContext,
  cloud: Cloud,
  given: Record<string, unknown>,
): Promise<string> {
  const server = http.createServer((request, response) => {
    const url = `http://${request.headers.host ?? ""}`;
    const catalog = ["image", "compute", "network"].map((type) => ({
      type,
      endpoints: [{ interface: "public", url: `${url}/${type}` }],
    }));
    const body = request.method === "POST" ? { token: { catalog } } : given[request.url ?? ""];
    response.writeHead(request.method === "POST" ? 201 : 200, { "x-subject-token": "token" });
    response.end(JSON.stringify(body));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.teardown(() => server.close());
  const authUrl = addressOf(server);
  return tempestConf(cloud, { adminPassword: "pass$word", authUrl, region: "RegionOne" });
}

test("tempest.conf ends with what the cloud has of its own", async (t) => {
  const text = await confOf(t, cloudOf("Pulumi.five.yaml"), answers);
  t.is(
    text.slice(text.indexOf("\n[auth]\nadmin_password")).replace(/127\.0\.0\.1:\d+/, "cloud"),
    `
[auth]
admin_password = "pass$$word"

[identity]
uri_v3 = http://cloud
region = RegionOne

[service_available]
keystone = true
glance = true
placement = true
nova = true
neutron = true
cinder = true
barbican = false
heat = false
swift = false
load_balancer = false
designate = false
manila = false
horizon = true

[compute]
image_ref = image
flavor_ref = nano
flavor_ref_alt = micro
min_compute_nodes = 2

[compute-feature-enabled]
attach_encrypted_volume = false

[network]
floating_network_name = external
public_network_id = net

[network-feature-enabled]
api_extensions = ${extensionsOf(cloudOf("Pulumi.five.yaml")).join()}
floating_ips = true

[volume-feature-enabled]
backup = false

[dashboard]
dashboard_url = http://10.77.3.10/horizon/
`,
  );
});

test("what is missing in the cloud is named", async (t) => {
  const given = { ...answers, "/compute/flavors": { flavors: [] } };
  await t.throwsAsync(confOf(t, cloudOf("Pulumi.five.yaml"), given), {
    message:
      "expected m1.nano among the cloud's flavors, got none. Fix: add it to openstack-ha:content, then run ./cloud up",
  });
});

test("a cloud of controllers alone is an identity service", async (t) => {
  const text = await confOf(t, cloudOf("test/fixtures/config/valid-smallest.yaml"), {});
  t.regex(text, /^keystone = true\nglance = false$/m);
  t.notRegex(text, /^image_ref =/m);
});

// ---- Which tests, and what became of them -----------------------------------------------------------------------

test("the command line selects tests", (t) => {
  t.deepEqual(selection(), ["--smoke"]);
  t.deepEqual(selection("a.*b"), ["--regex", "a.*b"]);
  t.throws(() => selection("a", true), { message: /expected a regex or --full, got both/ });
  const full = new RegExp(selection(undefined, true)[1]!);
  t.regex("tempest.scenario.test_a.A.test_b[compute,id-1,network]", full);
  t.notRegex("tempest.scenario.test_a.A.test_b[compute,id-1,slow]", full);
  t.regex("tempest.api.object_storage.test_a.A.test_b[id-1]", full);
});

test("each excluded test has a reason", (t) => {
  const lines = EXCLUDE.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  t.is(exclusions(EXCLUDE).length, lines.length);
});

test("every selected test is accounted for", (t) => {
  const tests = ["A.ok", "A.bad", "B.one", "B.two", "C.lost", "C.not"].map(
    (name, i) => `tempest.api.test_x.${name}[id-${i},smoke]`,
  );
  const output = `
{0} tempest.api.test_x.A.ok [1.075739s] ... ok
{1} tempest.api.test_x.A.bad [112.055263s] ... FAILED

Captured pythonlogging:
~~~~~~~~~~~~~~~~~~~~~~~
    2026-12-17 13:05:42,609 15562 INFO     [tempest.lib.common.rest_client] Request (A:bad): 404

Captured traceback:
~~~~~~~~~~~~~~~~~~~
    Traceback (most recent call last):
  File "tempest/api/test_x.py", line 315, in bad
    raise exceptions.NotFound(details)
tempest.lib.exceptions.NotFound: not there
Details: none

{1} setUpClass (tempest.api.test_x.B) ... SKIPPED: B skipped as it is far
{1} tearDownClass (tempest.api.test_x.A) [0.000000s] ... FAILED
`;
  t.deepEqual(summary(tests, output, "# Why\n^tempest\\.api\\.test_x\\.C\\.not\\[ # It can't\n"), {
    failed: 3,
    text: `SKIPPED tempest.api.test_x.B.one: B skipped as it is far
SKIPPED tempest.api.test_x.B.two: B skipped as it is far
SKIPPED tempest.api.test_x.C.not: It can't
FAILED tempest.api.test_x.A.bad: tempest.lib.exceptions.NotFound: not there
FAILED tempest.api.test_x.C.lost: the run ended before it
FAILED tearDownClass (tempest.api.test_x.A): see run.log

1 passed, 3 failed, 3 skipped`,
  });
});

// ---- With tempest itself, where it is installed -----------------------------------------------------------------

const installed = spawnSync(path.join(FILES, "install"), ["--installed"], { encoding: "utf8" });
const programs = installed.stdout.trim();
const withTempest = installed.status === 0 ? test : test.skip;

withTempest("tempest knows every option of tempest.conf, and reads what was meant", async (t) => {
  const folder = temporaryFolder(t);
  const text = await confOf(t, cloudOf("Pulumi.five.yaml"), answers);
  fs.writeFileSync(path.join(folder, "tempest.conf"), text);
  const program = `
import configparser, json
from tempest import config
file = configparser.RawConfigParser(strict=False)
file.optionxform = str
file.read("tempest.conf")
c = config.CONF
c.compute
unknown = [f"{section}.{option}" for section in file.sections() for option in file[section]
           if option not in config._CONF[section] and option not in file.defaults()]
print(json.dumps([unknown, c.auth.admin_password, c.compute.image_ref_alt,
                  c.volume.manage_snapshot_ref, c.image.http_image]))`;
  const answer = execFileSync(path.join(programs, "python"), ["-c", program], {
    cwd: folder,
    encoding: "utf8",
    env: { ...process.env, TEMPEST_CONFIG_DIR: folder },
  });
  t.deepEqual(JSON.parse(answer), [
    ["service_available.keystone", "service_available.placement"],
    "pass$word",
    "image",
    ["source-name", "snapshot-%s"],
    "",
  ]);
});

withTempest("each exclusion names a test that there is", (t) => {
  const folder = temporaryFolder(t);
  const tests = listTests(programs, folder, ["--regex", "."]);
  t.true(tests.length > 1000);
  for (const { pattern } of exclusions(EXCLUDE))
    t.true(
      tests.some((name) => pattern.test(name)),
      pattern.source,
    );
});
