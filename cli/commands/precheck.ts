import { randomUUID } from "node:crypto";
import { precheck, publicKey, table } from "../../components/guards/precheck";
import { cloudBeforeTls, stackCloud, stackSource } from "../project/stack";
import { announce } from "../terminal";
import { FOUND_PROBLEM, forThisStack } from "../outcome";
import { openStack } from "../project/engine";
import { checkCertificate, checkedSecrets, ensureSeed } from "../project/state";

interface Options {
  readonly json?: boolean;
  readonly publicKey?: boolean;
}

export async function run(stack: string, options: Options): Promise<number> {
  const state = await openStack(stack);
  // The key has to be on the servers before there is a certificate.
  const cloud = options.publicKey ? cloudBeforeTls(stack).cloud : stackCloud(stack);
  checkCertificate(cloud);
  announce(cloud);
  if (cloud.backend !== "inventory" && !(cloud.backend === "libvirt" && options.publicKey))
    throw new Error(`precheck is for bare metal; the hosts of ${stack} are made by ./cloud up`);
  if (options.publicKey) ensureSeed(stack, state);
  const secrets = checkedSecrets(stack, state);
  if (options.publicKey) {
    console.log(publicKey(cloud, secrets));
    return 0;
  }
  if (secrets.seed === undefined && secrets.sshPrivateKey === undefined)
    throw new Error(
      `${stack} has no key for the servers yet. Fix: run ./cloud precheck --public-key, and add that key to them`,
    );
  // With a key of the operator's, nothing that comes from the seed is on the servers yet.
  const seeded = { seed: randomUUID(), ...secrets };
  const findings = await precheck(cloud, stackSource(stack), seeded, state.known);
  console.log(
    options.json ? JSON.stringify(findings, null, 1) : forThisStack(table(cloud, findings)),
  );
  return findings.some(({ level }) => level === "error") ? FOUND_PROBLEM : 0;
}
