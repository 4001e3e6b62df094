import * as http from "node:http";
import type { AddressInfo } from "node:net";
import type { ExecutionContext } from "ava";
import { type Json, OpenStack } from "../../../components/access/openstack";

const PAGE = 2;

/** The admin's client of an API that has these lists, and the requests other than GET that it got. Deleting changes the lists. */
export async function apiWith(
  t: ExecutionContext,
  lists: Record<string, Json[]>,
): Promise<{ api: OpenStack; changes: string[] }> {
  const changes: string[] = [];
  const server = http.createServer((request, response) => {
    const url = new URL(request.url!, `http://${request.headers.host!}`);
    const [name = "", id] = url.pathname.replace(/^\/(v2[.0]*\/|v3\/)?(os-)?/, "").split("/");
    const kind = name.replace("-", "_");
    const list = lists[kind] ?? [];
    if (kind === "auth") {
      const endpoints = [{ interface: "public", url: url.origin }];
      const catalog = ["identity", "compute", "volumev3", "network", "image"].map((type) => ({
        type,
        endpoints,
      }));
      response.writeHead(201).end(JSON.stringify({ token: { catalog, project: { id: "admin" } } }));
    } else if (request.method === "GET") {
      const isBrief = ["servers", "volumes", "snapshots"].includes(kind) && id !== "detail";
      const shown = isBrief ? list.map((each) => ({ id: each.id, name: each.name })) : list;
      response.end(JSON.stringify(page(url, kind, shown)));
    } else {
      changes.push(`${request.method!} ${url.pathname}`);
      if (request.method === "DELETE" && kind in lists)
        lists[kind] = list.filter((each) => each.id !== id);
      response.end();
    }
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.teardown(() => server.close());
  const authUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { api: await OpenStack.admin({ authUrl, adminPassword: "p" }), changes };
}

/** Glance, Keystone and the others each name the next page in their own way. */
function page(url: URL, kind: string, list: readonly Json[]): Json {
  const start = list.findIndex(({ id }) => id === url.searchParams.get("marker")) + 1;
  const items = list.slice(start, start + PAGE);
  if (items.length < PAGE) return { [kind]: items, links: { next: null } };
  url.searchParams.set("marker", String(items.at(-1)!.id));
  if (kind === "images") return { images: items, next: url.pathname + url.search };
  if (kind === "projects") return { projects: items, links: { next: url.href } };
  return { [kind]: items, [`${kind}_links`]: [{ rel: "next", href: url.href }] };
}
