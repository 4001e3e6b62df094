import * as crypto from "node:crypto";
import test from "ava";
import fc from "fast-check";
import { secretsOf } from "../../components/config/secret-names";
import { cephxKey, type DerivationKey, fernetKey, password } from "../../components/secrets";
import { BUILT_IN } from "../../components/services";
import { SEED } from "../fixtures/config/fixtures";

// Derived keys, compared with RFC 5869 and with the formats of Fernet and Ceph.

const key: DerivationKey = { seed: SEED, stack: "dev", name: "keystone-db", version: 1 };

/** HKDF-SHA256 as the RFC spells it, for up to 32 bytes. */
function hkdf({ seed, stack, name, version }: DerivationKey, length: number): Buffer {
  const extracted = crypto.createHmac("sha256", Buffer.alloc(32)).update(seed).digest();
  const info = `openstack-ha/${stack}/${name}/${version}`;
  return crypto.createHmac("sha256", extracted).update(`${info}\x01`).digest().subarray(0, length);
}

test("property: seed, stack, name and version all count", async (t) => {
  const part = fc.stringMatching(/^[a-z][a-z0-9-]{0,20}$/);
  const keys = fc.record({
    seed: fc.string({ minLength: 32, maxLength: 64 }),
    stack: part,
    name: part,
    version: fc.integer({ min: 1, max: 99 }),
  });
  await fc.assert(
    fc.property(keys, keys, fc.constantFrom("seed", "stack", "name", "version"), (a, b, field) => {
      fc.pre(a[field] !== b[field]);
      return (
        password(a) !== password({ ...a, [field]: b[field] }) && password(a) === password({ ...a })
      );
    }),
  );
  t.pass();
});

test("a Fernet key is 32 bytes in URL-safe base64 with padding", (t) => {
  for (let version = 1; version <= 50; version++) {
    const text = fernetKey({ ...key, version });
    t.regex(text, /^[A-Za-z0-9_-]{43}=$/);
    t.deepEqual(Buffer.from(text, "base64url"), hkdf({ ...key, version }, 32));
  }
});

test("a cephx key is laid out as Ceph's own: type 1, time, length 16, key, little-endian", (t) => {
  const parts = (text: string) => {
    const bytes = Buffer.from(text, "base64");
    return {
      type: bytes.readUInt16LE(0),
      seconds: bytes.readUInt32LE(2),
      nanoseconds: bytes.readUInt32LE(6),
      length: bytes.readUInt16LE(10),
      key: bytes.subarray(12),
    };
  };
  // Made by `ceph-authtool --gen-print-key`: the example of Ceph's documentation.
  const theirs = parts("AQCj2YpRiAe6CxAA7/ETt7Hcl9IyxyYciVs47w==");
  t.deepEqual([theirs.type, theirs.length, theirs.key.length], [1, 16, 16]);
  t.is(new Date(theirs.seconds * 1000).getUTCFullYear(), 2013);
  for (let version = 1; version <= 50; version++) {
    const text = cephxKey({ ...key, version });
    t.regex(text, /^[A-Za-z0-9+/]{38}==$/);
    const ours = parts(text);
    t.deepEqual([ours.type, ours.length], [1, 16]);
    // A time of making would make another text of the same key.
    t.deepEqual([ours.seconds, ours.nanoseconds], [0, 0]);
    t.deepEqual(ours.key, hkdf({ ...key, version }, 16));
  }
});

test("every secret says what it is", (t) => {
  for (const [name, entry] of Object.entries(secretsOf(BUILT_IN))) {
    t.regex(name, /^[a-z][a-z0-9-]*[a-z]$/);
    t.true(entry.meaning.length > 10, name);
  }
});
