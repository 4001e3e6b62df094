import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { Guests } from "../../components/access/guests";
import { OpenStack } from "../../components/access/openstack";
import { temporaryFolder } from "./support/runner";

// The wait for a server, with a stand-in for Nova, ping and ssh. Each ping takes a minute of the test's clock.

const { now } = Date;
const { PATH } = process.env;

/** @param log The console at a minute. Undefined is an error of Nova. */
async function wait(
  t: ExecutionContext,
  upAt: number,
  log: (minute: number) => string | undefined,
) {
  const folder = temporaryFolder(t);
  const pings = path.join(folder, "pings");
  const minute = () => fs.statSync(pings).size;
  fs.writeFileSync(pings, "");
  const ping = `printf . >>${pings}; [ "$(wc -c <${pings})" -ge ${upAt} ]`;
  for (const [name, script] of Object.entries({ ping, ssh: "true" }))
    fs.writeFileSync(path.join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const server = http.createServer((request, response) => {
    const endpoints = [{ interface: "public", url: `http://${request.headers.host!}` }];
    const token = { catalog: [{ type: "compute", endpoints }], project: { id: "admin" } };
    const output = log(minute());
    if (request.url !== "/servers/1/action") response.writeHead(201).end(JSON.stringify({ token }));
    else response.writeHead(output === undefined ? 409 : 200).end(JSON.stringify({ output }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.teardown(() => {
    server.close();
    Date.now = now;
    process.env.PATH = PATH;
  });
  const authUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const guests = new Guests(await OpenStack.admin({ authUrl, adminPassword: "p" }), "t", folder);
  process.env.PATH = `${folder}:${PATH!}`;
  const began = now();
  Date.now = () => began + 60_000 * minute();
  const said: string[] = [];
  const error = await guests
    .reached({ name: "web", id: "1", floating: "127.0.0.1" }, (line) => said.push(line))
    .catch((thrown: unknown) => (thrown as Error).message);
  return { error, said, minutes: minute() };
}

test.serial(
  "a server whose console shows progress gets its time, and a line says so",
  async (t) => {
    const { error, said } = await wait(t, 9, (minute) => `line ${Math.floor(minute / 4)}`);
    t.is(error, undefined);
    t.deepEqual(
      said,
      [60, 240, 480].map((s) => `web is still booting after ${s} s: its console shows progress`),
    );
  },
);

test.serial("a silent console ends the wait", async (t) => {
  t.like(await wait(t, 99, () => "Kernel panic"), {
    minutes: 6,
    error:
      "expected web to boot, got: no answer to ping from 127.0.0.1. Its console has been silent for 300 s",
  });
});

test.serial("a console that can't be read is named (slow)", async (t) => {
  t.regex(String((await wait(t, 99, () => undefined)).error), /console can't be read \(.*409/);
});

test.serial("a server that never stops writing has a limit, too (slow)", async (t) => {
  t.like(await wait(t, 99, String), {
    minutes: 31,
    error: "expected web to boot within 1800 s, got: no answer to ping from 127.0.0.1",
  });
});
