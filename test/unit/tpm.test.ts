import test from "ava";
import { tpmSpecs } from "../../components/openstack/nova-compute/tpm";
import { development } from "./support/clouds";
import { planOf } from "./support/plan";

// The extra spec that lets a server with a TPM migrate live.

const KEY = "hw:tpm_secret_security";

test.serial("a flavor lets its host keep a TPM's key, unless it sets another place", async (t) => {
  const size = { vcpus: 1, ramMiB: 512, diskGiB: 1 };
  const flavors = [
    { ...size, name: "plain" },
    { ...size, name: "windows", extraSpecs: { "hw:tpm_version": "2.0" } },
    { ...size, name: "strict", extraSpecs: { [KEY]: "user" } },
  ];
  const plan = await planOf({
    ...development.options,
    content: { flavors },
    release: "2026.1",
    services: ["barbican"],
  });
  t.deepEqual(
    flavors.map(({ name }) => plan.named(`content-flavor-${name}`).inputs.extraSpecs),
    [{ [KEY]: "host" }, { [KEY]: "host", "hw:tpm_version": "2.0" }, { [KEY]: "user" }],
  );
});

test("flavors stay as they are with 2025.1, or without Barbican", (t) => {
  t.deepEqual(tpmSpecs({ release: "2025.1", services: ["barbican"] }), {});
  t.deepEqual(tpmSpecs({ release: "2026.1", services: [] }), {});
});
