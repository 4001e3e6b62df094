import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { type Cloud, ConfigError, type StackSecrets } from "../config";
import { NAMESPACE } from "../util/paths";
import { plainSecret } from "../secrets";
import { authorities } from "../security/identities";

/** The key of the public VIP's certificate: the one that is set, or that of the seed; undefined without a seed. */
export function certificateKey(cloud: Cloud, secrets: StackSecrets): string | undefined {
  return secrets.tlsPrivateKey ?? (secrets.seed && plainSecret(cloud, secrets, "tls-public"));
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

/** The certificates of the stack's own CAs. */
export function plainAuthorities(
  cloud: Cloud,
  secrets: StackSecrets,
  whom: "controllers" | "hosts",
): string {
  return authorities(cloud, whom)
    .map((name) => plainSecret(cloud, secrets, name))
    .join("");
}

/** The operator's CA must have signed this stack's, under its own name. */
export function authorityRefusals(cloud: Cloud, secrets: StackSecrets): string[] {
  if (!cloud.security.authority) return [];
  const [signed, own] = [
    new X509Certificate(cloud.security.authority),
    new X509Certificate(plainAuthorities(cloud, secrets, "controllers")),
  ];
  if (signed.ca && signed.subject === own.subject && signed.publicKey.equals(own.publicKey))
    return [];
  return [
    `security.authority: expected a CA with the stack's key and the subject ${own.subject}, got another certificate. Fix: have your CA sign \`./cloud certificate authority --csr\` as an intermediate`,
  ];
}
