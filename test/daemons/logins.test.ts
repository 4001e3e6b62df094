import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { newCloud } from "./support/new-cloud";
import { plannedImage } from "./support/planned";

// The real HAProxy with its rendered file, before stand-ins that check passwords.

const stories = (accepted: number, refused: number) => ({
  // The first failure is a new one.
  stale: { [refused]: 31, 429: 69 },
  "beside stale": accepted,
  "stale corrected": accepted,
  guesses: { [refused]: 10, 429: 90 },
  "right guess": 429,
  "beside guesses": accepted,
  "before names": accepted,
  names: { [refused]: 30, 429: 70 },
  "right name": 429,
  "beside names": accepted,
  "guess at a known user": 429,
  elsewhere: accepted,
  office: { [accepted]: 100 },
});

test("failed logins stop their client, and not the others at its address", async (t) => {
  const image = await plannedImage(await newCloud(), "ctl1");
  t.teardown(() => {
    image.close();
  });
  image.must("mkdir -p /run/haproxy; ip address replace 10.77.3.10/32 dev lo");
  const program = fs.readFileSync(path.join(__dirname, "support/logins.py"), "utf8");
  t.deepEqual(JSON.parse(image.must("python3 - 10.77.3.10", program)), {
    keystone: stories(201, 401),
    horizon: stories(302, 200),
    disguised: { 200: 31, 429: 69 },
  });
});
