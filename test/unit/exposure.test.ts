import test from "ava";
import { type Cloud, configurationOf } from "../../components/config";
import { RUNNER, scriptFile } from "../../components/core/document";
import { CLOUD, type State } from "../../components/core/state";
import { bmcRefusals } from "../../components/guards/bmc-trust";
import { type Exposure, exposures, keyRefusals } from "../../components/guards/exposure";
import { MEMBER } from "../../components/hosts/members";
import { plainSecret } from "../../components/secrets";
import { PER_SEED, versionOf } from "../../components/secrets/versions";
import { parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";
import { room, step } from "./support/runner";

// What former disks, drained hosts and unknown BMCs get to know.

function cloudWith(changes: Record<string, unknown> = {}): Cloud {
  const options = structuredClone(readStackFile("examples/provider-vlans.yaml"));
  for (const [option, value] of Object.entries({ "security.tls": "required", ...changes }))
    set(options, option, value);
  return parsedCloud(options, "site");
}

const stateOf = (cloud: Cloud, ...documents: object[]): State => ({
  pending: [],
  resources: [
    { urn: "cloud", type: CLOUD, outputs: { configuration: configurationOf(cloud) } },
    ...cloud.hosts.map((host) => ({
      urn: `host-${host.name}`,
      type: MEMBER,
      outputs: { ...host },
    })),
    ...documents.map((each) => ({
      urn: "step",
      type: "",
      inputs: { create: RUNNER, stdin: JSON.stringify(each) },
    })),
  ],
});

const running = cloudWith();
const { name } = running.hosts[3]!;

test("only `keys` gives a host new keys, and no other host", (t) => {
  const secrets = ["ssh-host", "tls-host", "tls-controller"].flatMap((kind) =>
    running.hosts.slice(0, 2).map((host) => `${kind}-${host.name}`),
  );
  const values = (cloud: Cloud): string[] =>
    secrets.map((each) => plainSecret(cloud, { seed: "s".repeat(43) }, each));
  const before = values(running);
  t.deepEqual(values(cloudWith({ "hosts[0].rebuild": 3 })), before);
  const replaced = cloudWith({ "hosts[0].rebuild": 3, "hosts[0].keys": 3 });
  t.deepEqual(
    values(replaced).map((each, i) => each === before[i]),
    [false, true, false, true, false, true],
  );
  t.is(versionOf(replaced, `ssh-known-${running.hosts[0]!.name}`), 3);
});

test("bare metal is not reinstalled with the keys of a former disk, and never goes back to them", (t) => {
  const [same, renewed] = [1, 2].map((keys) =>
    cloudWith({ "hosts[3].rebuild": 2, "hosts[3].keys": keys }),
  ) as [Cloud, Cloud];
  t.regex(keyRefusals(same, stateOf(running), [same.hosts[3]!]).join(), /Fix: set its keys to 2$/);
  t.regex(keyRefusals(same, stateOf(renewed), []).join(), /Fix: set its keys to 2$/);
  for (const from of [running, renewed])
    t.deepEqual(keyRefusals(renewed, stateOf(from), [renewed.hosts[3]!]), []);
  t.deepEqual(keyRefusals(same, stateOf(same), []), []);
});

test("status names a disk that left unwiped until the seed is new, and a drained host's password until it is", async (t) => {
  const r = room(t);
  const run = async (script: string, params: object = {}): Promise<string> => {
    const { status, stderr, stdout } = await r.apply(
      step({
        params: { erased: [], hosts: [], notes: [], ...params },
        script: ["lib/notices.sh", `keystone/${script}.sh`].map(scriptFile).join("\n"),
      }),
    );
    t.is(status, 0, stderr);
    return stdout;
  };
  const note = (found: Exposure[]) =>
    run("exposed", { notes: found.map((each) => JSON.stringify(each)) });
  const status = async (version = 1): Promise<string> => {
    await r.secrets({ "keystone-admin": "password-1", nova: "password-2" }, version);
    return run("notices");
  };
  t.deepEqual(exposures(running, stateOf(running)), []);
  const removed = exposures({ ...running, hosts: running.hosts.slice(0, 3) }, stateOf(running));
  t.deepEqual(exposures(cloudWith({ "hosts[3].rebuild": 2 }), stateOf(running)), removed);

  await run("exposed", { erased: [removed[0]!.id] });
  await note(removed);
  t.notRegex(await status(), /attention/);
  await note(removed);
  t.regex(await status(2), new RegExp(`attention\texposed\t.* disk of ${name} .*rotate --all`));
  t.notRegex(await status(PER_SEED + 1), /attention/);
  t.regex(await run("exposed", { hosts: [name] }), new RegExp(name));
  t.notRegex(await status(), /attention/);

  const drain = (secret: string): object => ({
    step: { host: name },
    params: { state: "drained" },
    secrets: { [secret]: 1 },
  });
  t.deepEqual(exposures(running, stateOf(running, drain("nova-compute"))), []);
  await note(exposures(running, stateOf(running, drain("nova"))));
  t.regex(await status(), /secretVersions\.nova 2/);
  t.notRegex(await status(2), /attention/);
});

test("a Redfish BMC needs a fingerprint, unless the cloud already fences through it without one", (t) => {
  const redfish = { "hosts[0].bmc.protocol": "redfish" };
  const unpinned = cloudWith(redfish);
  const pinned = cloudWith({ ...redfish, "hosts[0].bmc.fingerprint": `sha256:${"ab".repeat(32)}` });
  t.regex(pinned.hosts[0]!.bmc!.fingerprint!, /^(AB:){31}AB$/);
  const moved = cloudWith({ ...redfish, "hosts[0].bmc.address": "10.20.9.99" });
  for (const [cloud, state] of [
    [unpinned, { pending: [], resources: [] }],
    [unpinned, stateOf(running)],
    [unpinned, stateOf(pinned)],
    [moved, stateOf(unpinned)],
  ] as const)
    t.regex(bmcRefusals(cloud, state).join(), /Fix: \.\/cloud host trust$/);
  for (const cloud of [unpinned, pinned]) t.deepEqual(bmcRefusals(cloud, stateOf(unpinned)), []);
  t.throws(() => cloudWith({ "hosts[0].bmc.fingerprint": "ab".repeat(32) }), {
    message: /IPMI has no certificate/,
  });
});
