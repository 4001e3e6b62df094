import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { type Cloud, ConfigError, type StackSecrets } from "../config";
import { tlsKey } from "../secrets";
import { NAMESPACE } from "../core/paths";

/** The key of the public VIP's certificate: the one that is set, or that of the seed; undefined without a seed. */
export function certificateKey(
  { stack, secretVersions }: Pick<Cloud, "stack" | "secretVersions">,
  { seed, tlsPrivateKey }: StackSecrets,
): string | undefined {
  const name = "tls-public";
  const version = secretVersions[name] ?? 1;
  return tlsPrivateKey ?? (seed === undefined ? seed : tlsKey({ seed, stack, name, version }));
}

/** @throws ConfigError where the certificate is another key's. */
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
