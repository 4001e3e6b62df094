import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { type Cloud, ConfigError, type StackSecrets } from "../config";
import { tlsKey } from "../secrets";
import { stackCloud } from "../../cli/project/stack";
import { NAMESPACE } from "../core/paths";
import { stackSecrets } from "../../cli/project/state";

/** The key of the public VIP's certificate: the one that is set, or that of the seed; undefined without a seed. */
export function certificateKey(
  { stack, secretVersions }: Pick<Cloud, "stack" | "secretVersions">,
  { seed, tlsPrivateKey }: StackSecrets,
): string | undefined {
  const name = "tls-public";
  const version = secretVersions[name] ?? 1;
  return tlsPrivateKey ?? (seed === undefined ? seed : tlsKey({ seed, stack, name, version }));
}

/** @throws ConfigError where the certificate is another key's. The program itself never has the two in clear together. */
export function checkPair(cloud: Cloud, key: string | undefined): void {
  if (cloud.tls === undefined || key === undefined) return;
  const error = (path: string, what: string, fix: string): ConfigError =>
    new ConfigError({ project: NAMESPACE, stack: cloud.stack }, [{ path, what, fix }]);
  let privateKey: KeyObject;
  try {
    privateKey = createPrivateKey(key);
  } catch {
    throw error("tlsPrivateKey", "it can't be read", "set a key without a passphrase");
  }
  if (new X509Certificate(cloud.tls.certificate).checkPrivateKey(privateKey)) return;
  throw error(
    "tls.certificate",
    "it doesn't match the private key of this stack",
    `request one: \`./cloud certificate request -s ${cloud.stack}\`. Or set the secret tlsPrivateKey to the certificate's key`,
  );
}

/** The stack's configuration, if it has no mistake. @throws ConfigError with every mistake on a line of its own. */
export function validCloud(stack: string): Cloud {
  const cloud = stackCloud(stack);
  // Reading secrets needs the passphrase or a key service, so do it only for TLS.
  if (cloud.tls !== undefined) checkPair(cloud, certificateKey(cloud, stackSecrets(stack)));
  return cloud;
}
