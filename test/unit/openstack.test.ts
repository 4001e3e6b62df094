import * as http from "node:http";
import type { AddressInfo } from "node:net";
import test from "ava";
import { OpenStack } from "../../components/access/openstack";

test("a client whose token has expired logs in again, once", async (t) => {
  let valid = "";
  let logins = 0;
  const api = http.createServer((request, response) => {
    const endpoints = [{ interface: "public", url: `http://${request.headers.host!}` }];
    if (request.method === "POST") {
      valid = `token-${++logins}`;
      response.writeHead(201, { "X-Subject-Token": valid });
      response.end(
        JSON.stringify({ token: { project: { id: "p" }, catalog: [{ type: "x", endpoints }] } }),
      );
    } else {
      response.writeHead(request.headers["x-auth-token"] === valid ? 200 : 401);
      response.end('{"servers": 3}');
    }
  });
  await new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve));
  t.teardown(() => api.close());
  const authUrl = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const client = await OpenStack.login({ authUrl, user: "u", password: "p", project: "p" });
  valid = "none";
  t.is(await client.get("x", "/servers", "servers"), 3);
  t.is(await client.get("x", "/servers", "servers"), 3);
  t.is(logins, 2);
});
