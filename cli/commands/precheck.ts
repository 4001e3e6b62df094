import { randomUUID } from "node:crypto";
import { precheck, publicKey, table } from "../../components/guards/precheck";
import type { Stack } from "../project/open";
import { announce } from "../terminal";
import { FOUND_PROBLEM, forThisStack } from "../outcome";
import { checkCertificate } from "../project/state";

interface Options {
  readonly json?: boolean;
  readonly publicKey?: boolean;
}

export async function run(stack: Stack, options: Options): Promise<number> {
  const state = await stack.lastUpdate();
  // The key has to be on the servers before there is a certificate.
  const cloud = options.publicKey ? stack.cloudBeforeTls().cloud : stack.cloud();
  checkCertificate(cloud);
  announce(cloud);
  if (cloud.backend !== "inventory" && !(cloud.backend === "libvirt" && options.publicKey))
    throw new Error(
      `precheck is for bare metal; the hosts of ${stack.name} are made by ./cloud up`,
    );
  if (options.publicKey) stack.ensureSeed(state);
  const secrets = stack.checkedSecrets(state);
  if (options.publicKey) {
    console.log(publicKey(cloud, secrets));
    return 0;
  }
  if (secrets.seed === undefined && secrets.sshPrivateKey === undefined)
    throw new Error(
      `${stack.name} has no key for the servers yet. Fix: run ./cloud precheck --public-key, and add that key to them`,
    );
  // With a key of the operator's, nothing that comes from the seed is on the servers yet.
  const seeded = { seed: randomUUID(), ...secrets };
  const findings = await precheck(cloud, stack.source(), seeded, state.known);
  console.log(
    options.json ? JSON.stringify(findings, null, 1) : forThisStack(table(cloud, findings)),
  );
  return findings.some(({ level }) => level === "error") ? FOUND_PROBLEM : 0;
}
