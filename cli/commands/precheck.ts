import { precheck, publicKey, table } from "../../components/guards/precheck";
import { cloudBeforeTls, stackCloud, stackSource } from "../project/stack";
import { announce } from "../terminal";
import { FOUND_PROBLEM, forThisStack } from "../program";
import { openStack } from "../project/engine";
import { stackSecrets, ensureSeed, checkCertificate } from "../project/state";

interface Options {
  readonly json?: boolean;
  readonly publicKey?: boolean;
}

export async function run(stack: string, options: Options): Promise<number> {
  const { known } = await openStack(stack);
  // The key has to be on the servers before there is a certificate.
  const cloud = options.publicKey ? cloudBeforeTls(stack).cloud : stackCloud(stack);
  checkCertificate(cloud);
  announce(cloud);
  if (cloud.backend !== "inventory" && !(cloud.backend === "libvirt" && options.publicKey))
    throw new Error(`precheck is for bare metal; the hosts of ${stack} are made by ./cloud up`);
  ensureSeed(stack, known);
  if (options.publicKey) {
    console.log(publicKey(cloud, stackSecrets(stack)));
    return 0;
  }
  const findings = await precheck(cloud, stackSource(stack), stackSecrets(stack), known);
  console.log(
    options.json ? JSON.stringify(findings, null, 1) : forThisStack(table(cloud, findings)),
  );
  return findings.some(({ level }) => level === "error") ? FOUND_PROBLEM : 0;
}
