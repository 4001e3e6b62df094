import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { newCloud } from "./support/new-cloud";
import { plannedImage } from "./support/planned";

// Ceph's real gateway, alone and behind the real HAProxy with its rendered file.

const support = (name: string): string =>
  fs.readFileSync(path.join(__dirname, "support", name), "utf8");

type Results = Record<"meant" | "not meant", Record<string, string>>;

// CVE-2026-54330.
test("a URL for one upload permits only that upload", async (t) => {
  t.timeout(900_000);
  const image = await plannedImage(await newCloud("object-storage"), "ctl1");
  t.teardown(() => {
    image.close();
  });
  image.install(["radosgw"]);
  image.must("ip address replace 10.77.3.10/32 dev lo");
  image.must("bash -s &>/tmp/start.log || { cat /tmp/start.log; false; }", support("signed.sh"));
  const at = (address: string): Results =>
    JSON.parse(image.must(`python3 - ${address}`, support("signed.py"))) as Results;
  const [alone, guarded] = [at("127.0.0.1"), at("10.77.3.10")];
  t.log(alone["not meant"]);
  // When this fails, Debian's Ceph has the fix.
  t.is(alone["not meant"].copy, "200 private");
  t.deepEqual(guarded.meant, {
    upload: "200 mine",
    "signed header": "200 mine in public",
    "Swift's upload": "201 mine",
    "owner's copy": "private",
  });
  for (const [what, result] of Object.entries(guarded["not meant"]))
    t.is(result, "403 nothing", what);
});
