import test from "ava";
import { parseMachine } from "../../cli/operations/discover/machine";
import { OpenStackCloud } from "../../components/cloud";
import { refuseRsaKeys } from "../../components/guards/host-keys";
import { isRefusal } from "../../components/guards/messages";
import { judge } from "../../components/guards/precheck/judge";
import { HOST_KEY, parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";

// Type, exponent and a short modulus.
const RSA = "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAAQE=";

function withRsa() {
  const options = readStackFile("examples/three-servers.yaml");
  set(options, "hosts[1].ssh.hostKey", RSA);
  set(options, "inventory.ssh.bastion", { address: "bastion.example.org", hostKey: RSA });
  set(options, "secrets", { "pacemaker-bmc": "Bmc-of-all-12345" });
  return options;
}

test("the program refuses RSA keys of hosts and the bastion, and says how to get another", async (t) => {
  let message = "";
  const program = (): void => {
    ({ message } = t.throws(() => new OpenStackCloud("cloud")));
  };
  t.deepEqual((await planOf(withRsa(), { program })).registered.slice(1), []);
  t.true(isRefusal(message));
  t.regex(message, /^inventory\.ssh\.bastion\.hostKey: expected an Ed25519 or ECDSA host key/m);
  t.regex(message, /^hosts\[\w+\]\.ssh\.hostKey: .*got RSA.* Fix: .*ssh_host_ed25519_key\.pub/m);
});

test("a stack with RSA keys still opens, and the precheck reports them", (t) => {
  const cloud = parsedCloud(withRsa(), "site");
  const { name } = cloud.hosts[1]!;
  t.deepEqual(
    judge(cloud, { hosts: {}, bmcs: {} }, (key) => key)
      .filter(({ found }) => found.includes("RSA"))
      .map(({ key, level }) => `${level} ${key}`),
    ["error inventory.ssh.bastion.hostKey", `error hosts[${name}].ssh.hostKey`],
  );
});

test("the server of the backups may have an RSA key, because OpenSSH logs in there", (t) => {
  const options = readStackFile("examples/three-servers.yaml");
  set(options, "backup", { repository: "sftp:vault@vault.example.org:/srv/cloud", hostKey: RSA });
  t.notThrows(() => {
    refuseRsaKeys(parsedCloud(options, "site"));
  });
});

test("init --discover proposes no RSA key", (t) => {
  const found = (...keys: string[]) =>
    parseMachine(`@@ hostname\nnode1\n@@ key\n${keys.join("\n")}`);
  t.is(found(HOST_KEY, RSA).hostKey, HOST_KEY);
  t.throws(() => found(RSA), { message: /^node1: .*got RSA.* Fix: run `ssh-keygen -A/ });
});
