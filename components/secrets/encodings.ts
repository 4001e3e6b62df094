import * as crypto from "node:crypto";
import type { SecretEntry } from "../config/service-options";

/** Bytes from the seed, in the form that each daemon reads. A change here changes the secrets of deployed clouds. */

/** What a secret is derived from. A change of any part gives an unrelated value. */
export interface DerivationKey {
  readonly seed: string;
  readonly stack: string;
  readonly name: string;
  readonly version: number;
}

/** `length` bytes by HKDF-SHA256 (RFC 5869). A longer request starts with the bytes of a shorter one. */
function deriveBytes({ seed, stack, name, version }: DerivationKey, length: number): Buffer {
  const info = `openstack-ha/${stack}/${name}/${version}`;
  return Buffer.from(crypto.hkdfSync("sha256", seed, "", info, length));
}

const BASE62 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
/** The largest multiple of 62 that a byte can hold: bytes from here on are skipped, so that no letter is likelier. */
const UNBIASED = 248;

/** Letters and digits only: they need no quoting in a URL, a shell or any daemon's file. 5.95 bits each. */
export function password(key: DerivationKey, length = 32): string {
  for (let bytes = length + 64; ; bytes *= 2) {
    const letters = [...deriveBytes(key, bytes)]
      .filter((byte) => byte < UNBIASED)
      .map((byte) => BASE62.charAt(byte % BASE62.length));
    if (letters.length >= length) {
      return letters.slice(0, length).join("");
    }
  }
}

/** A Fernet key: 32 bytes as base64url with padding. */
export function fernetKey(key: DerivationKey): string {
  return deriveBytes(key, 32).toString("base64").replaceAll("+", "-").replaceAll("/", "_");
}

/**
 * A key as `ceph-authtool --gen-print-key` writes it: type 1 (AES-128), time of making (none, or the same key would be
 * another text), length, 16 bytes; little-endian, as base64.
 */
export function cephxKey(key: DerivationKey): string {
  const bytes = deriveBytes(key, 16);
  const head = Buffer.alloc(12);
  head.writeUInt16LE(1, 0);
  head.writeUInt16LE(bytes.length, 10);
  return Buffer.concat([head, bytes]).toString("base64");
}

/** PKCS #8's fixed head of an ed25519 key (RFC 8410); the 32 bytes of the key follow. */
const PKCS8_ED25519 = Buffer.from("302e020100300506032b657004220420", "hex");

/** An ed25519 pair in OpenSSH's own format (PROTOCOL.key in its source). */
export function sshKeyPair(key: DerivationKey): { privateKey: string; publicKey: string } {
  const bytes = deriveBytes(key, 36);
  const secret = bytes.subarray(0, 32);
  // OpenSSH compares two copies of a random number to see if a passphrase was right; derived here, as
  // random would be a change at each run.
  const check = bytes.subarray(32);

  const privateKey = crypto.createPrivateKey({
    key: Buffer.concat([PKCS8_ED25519, secret]),
    format: "der",
    type: "pkcs8",
  });
  const { x } = crypto.createPublicKey(privateKey).export({ format: "jwk" });
  const point = Buffer.from(x!, "base64url");
  const publicBlob = Buffer.concat([sshString("ssh-ed25519"), sshString(point)]);

  const inner = Buffer.concat([
    check,
    check,
    publicBlob,
    sshString(Buffer.concat([secret, point])),
    sshString(`${key.name}@${key.stack}`),
  ]);
  // To a multiple of the cipher's block (8 for none) with 1, 2, 3 …
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7].slice(0, (8 - (inner.length % 8)) % 8));
  const file = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    sshString("none"), // cipher
    sshString("none"), // key derivation
    sshString(""), // its options
    Buffer.from([0, 0, 0, 1]), // number of keys
    sshString(publicBlob),
    sshString(Buffer.concat([inner, padding])),
  ]);
  return {
    privateKey: [
      "-----BEGIN OPENSSH PRIVATE KEY-----",
      ...file.toString("base64").match(/.{1,70}/g)!,
      "-----END OPENSSH PRIVATE KEY-----",
      "",
    ].join("\n"),
    publicKey: `ssh-ed25519 ${publicBlob.toString("base64")}`,
  };
}

/** A string as SSH writes it: its length, then its bytes. */
function sshString(value: string | Buffer): Buffer {
  const bytes = Buffer.from(value);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

/** A pair on P-256, which every browser knows; in PKCS #8 as PEM. */
export function tlsKey(key: DerivationKey): string {
  const curve = crypto.createECDH("prime256v1");
  // 16 bytes more than the order has: reduced by it, no number is likelier (FIPS 186-5, A.2.1).
  const bytes = BigInt(`0x${deriveBytes(key, 48).toString("hex")}`);
  const scalar = ((bytes % (P256_ORDER - 1n)) + 1n).toString(16).padStart(64, "0");
  curve.setPrivateKey(scalar, "hex");
  const point = curve.getPublicKey();
  const coordinate = (start: number): string =>
    point.subarray(start, start + 32).toString("base64url");
  const jwk = {
    kty: "EC",
    crv: "P-256",
    // The point is its kind, x and y.
    x: coordinate(1),
    y: coordinate(33),
    d: Buffer.from(scalar, "hex").toString("base64url"),
  };
  return crypto
    .createPrivateKey({ key: jwk, format: "jwk" })
    .export({ format: "pem", type: "pkcs8" });
}

/** FIPS 186-5 (SP 800-186, 3.2.1.3). */
const P256_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

/** The text of a secret by its kind. */
export function deriveText(key: DerivationKey, entry: SecretEntry): string {
  switch (entry.kind) {
    case "password":
    case "keyfile":
      return password(key, entry.length);
    case "fernet":
      return fernetKey(key);
    case "cephx":
      return cephxKey(key);
    case "thumbprint": {
      const { crv, kty, x, y } = crypto.createPublicKey(tlsKey(key)).export({ format: "jwk" });
      return crypto
        .createHash("sha256")
        .update(JSON.stringify({ crv, kty, x, y }))
        .digest("base64url");
    }
    case "certificate":
    case "tls":
      return tlsKey(key);
    case "ssh":
    case "ssh-public":
      return sshKeyPair(key).privateKey;
  }
}
