import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { PYTHON_PATH } from "../../components/core/document";
import { runnerScript } from "../../components/hosts/runner";
import { openImage } from "./support/planned";

// Neutron renders and starts the real HAProxy, on the loopback of a network namespace. Its own handler reads what arrives.

const OWN = "127.0.0.1 in own-network";
const CLAIMS = ["X-Forwarded-For: 192.0.2.7", "X-OVN-Network-ID: other-network"];

function request(method: string, url = "/", headers: readonly string[] = []): string {
  return [`${method} ${url} HTTP/1.1`, ...headers, "Host: localhost", "", ""].join("\r\n");
}

/** A method so long that the 4096 bytes which Neutron reads end with the client's headers. */
const FILLING = "A".repeat(4096 - (request("", "/", CLAIMS).length - 2));

// prettier-ignore
const CASES: Readonly<Record<string, readonly [request: string, result: string]>> = {
  ...Object.fromEntries(["GET", "HEAD", "POST", "PUT"].map((method) => [method, [request(method), OWN]])),
  "another method": [request("DELETE"), "HTTP 405"],
  "a long method": [request(FILLING, "/", CLAIMS), "HTTP 405"],
  "identity headers": [request("GET", "/", [...CLAIMS, ...CLAIMS]), OWN],
  "with underscores": [request("GET", "/", CLAIMS.map((each) => each.replaceAll("-", "_"))), OWN],
  "the longest request": [request("POST", "/".repeat(1000), [`Padding: ${"a".repeat(2430)}`]), OWN],
  "a long URL": [request("GET", "/".repeat(1001)), "HTTP 403"],
  "long headers": [request("GET", "/", [`Padding: ${"a".repeat(2500)}`]), "HTTP 403"],
};

test("a server can ask only as itself, also through a proxy that ran before the upgrade", async (t) => {
  const image = await openImage();
  t.teardown(() => {
    image.close();
  });
  image.must(
    "cat >/tmp/ask.py",
    fs.readFileSync(path.join(__dirname, "support/metadata.py"), "utf8"),
  );
  image.must("sh -s", runnerScript());
  const ask = (patch: string): Record<string, string> => {
    const variables = `PYTHONPATH=${PYTHON_PATH} OPENSTACK_HA_PATCHES=${patch}`;
    const requests = JSON.stringify(Object.values(CASES).map(([text]) => text));
    const output = image.must(`${variables} python3 /tmp/ask.py`, requests);
    const results = JSON.parse(output.trim().split("\n").at(-1)!) as string[];
    return Object.fromEntries(Object.keys(CASES).map((name, i) => [name, results[i]!]));
  };
  const unguarded = ask("");
  t.is(unguarded["a long method"], "192.0.2.7 in other-network");
  // That proxy still runs.
  t.deepEqual(
    ask("metadata-agent"),
    Object.fromEntries(Object.entries(CASES).map(([name, [, result]]) => [name, result])),
  );
});
