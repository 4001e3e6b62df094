import { createHash, createPrivateKey, createPublicKey } from "node:crypto";
import { isIPv4 } from "node:net";
/* eslint-disable @typescript-eslint/ban-ts-comment -- A project's tsc checks this file too. With `module: node16`, it refuses to require an ES module. */
// @ts-ignore
import { p256 } from "@noble/curves/nist.js";
// @ts-ignore
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
// @ts-ignore
import * as x509 from "@peculiar/asn1-x509";
/* eslint-enable @typescript-eslint/ban-ts-comment */

/** Certificates without chance or clock: the same input gives the same text (RFC 6979). A change here changes those of deployed clouds. */

export interface Subject {
  readonly name: string;
  /** Private, on P-256, in PEM. */
  readonly key: string;
}

const COMMON_NAME = "2.5.4.3";
const ECDSA_WITH_SHA256 = new x509.AlgorithmIdentifier({ algorithm: "1.2.840.10045.4.3.2" });
/** A host whose clock is behind still accepts a new certificate. */
const SINCE = new Date("2020-01-01");

/** A CA's own. It ends with its seed. */
export function selfSigned(authority: Subject): string {
  return sign(authority, authority, new Date("2100-01-01"), [
    extension(
      x509.id_ce_basicConstraints,
      new x509.BasicConstraints({ cA: true, pathLenConstraint: 0 }),
      true,
    ),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign), true),
  ]);
}

/** For a server and client with these names or addresses. */
export function issued(
  authority: Subject,
  subject: Subject,
  names: readonly string[],
  until: Date,
): string {
  const alternatives = names.map(
    (name) => new x509.GeneralName(isIPv4(name) ? { iPAddress: name } : { dNSName: name }),
  );
  return sign(authority, subject, until, [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints(), true),
    // Not critical: QEMU would then insist on key encipherment, which only RSA has.
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature)),
    extension(
      x509.id_ce_extKeyUsage,
      new x509.ExtendedKeyUsage([x509.id_kp_serverAuth, x509.id_kp_clientAuth]),
    ),
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(alternatives)),
  ]);
}

function sign(
  authority: Subject,
  subject: Subject,
  notAfter: Date,
  extensions: x509.Extension[],
): string {
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // Each certificate has a key of its own.
    serialNumber: Uint8Array.of(1, ...keyId(subject).subarray(0, 16)).buffer,
    signature: ECDSA_WITH_SHA256,
    issuer: nameOf(authority),
    validity: new x509.Validity({ notBefore: SINCE, notAfter }),
    subject: nameOf(subject),
    subjectPublicKeyInfo: publicKey(subject),
    extensions: new x509.Extensions([
      ...extensions,
      extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(keyId(subject))),
      extension(
        x509.id_ce_authorityKeyIdentifier,
        new x509.AuthorityKeyIdentifier({
          keyIdentifier: new x509.KeyIdentifier(keyId(authority)),
        }),
      ),
    ]),
  });
  const scalar = Buffer.from(
    createPrivateKey(authority.key).export({ format: "jwk" }).d!,
    "base64url",
  );
  const signature = p256.sign(der(tbsCertificate), scalar, {
    extraEntropy: false,
    format: "der",
    lowS: true,
    prehash: true,
  });
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: ECDSA_WITH_SHA256,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  const body = der(certificate)
    .toString("base64")
    .replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN CERTIFICATE-----\n${body}-----END CERTIFICATE-----\n`;
}

const der = (value: object): Buffer => Buffer.from(AsnConvert.serialize(value));

function extension(extnID: string, value: object, critical = false): x509.Extension {
  return new x509.Extension({ critical, extnID, extnValue: new OctetString(der(value)) });
}

function nameOf({ name }: Subject): x509.Name {
  const value = new x509.AttributeValue({ utf8String: name });
  return new x509.Name([
    new x509.RelativeDistinguishedName([
      new x509.AttributeTypeAndValue({ type: COMMON_NAME, value }),
    ]),
  ]);
}

function publicKey({ key }: Subject): x509.SubjectPublicKeyInfo {
  return AsnConvert.parse(
    createPublicKey(key).export({ format: "der", type: "spki" }),
    x509.SubjectPublicKeyInfo,
  );
}

/** As other CAs compute it (RFC 5280, 4.2.1.2), so that one of them can sign the same key. */
function keyId(subject: Subject): Buffer {
  return createHash("sha1")
    .update(Buffer.from(publicKey(subject).subjectPublicKey))
    .digest();
}
