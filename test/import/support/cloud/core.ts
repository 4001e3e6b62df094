import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import type { Json } from "../../../../components/access/openstack";
import type { Moment } from "./hypervisor";

/** A stand-in for OpenStack's APIs. It refuses what 2026.1 refuses of an import's requests, and pages its lists. */

export type Row = Json & { id: string };

export interface Call {
  /** What the route's stars stand for. */
  readonly ids: readonly [string, string, string];
  readonly query: Readonly<Record<string, string | undefined>>;
  readonly body: Json;
  readonly project: string;
  /** The administrator is only a member of other projects. */
  readonly isAdmin: boolean;
  /** What follows the dot in Nova's microversion. */
  readonly minor: number;
  readonly request: http.IncomingMessage;
  readonly response: http.ServerResponse;
}

class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export function must(holds: unknown, status: number, message: string): asserts holds {
  if (!holds) throw new Refusal(status, message);
}

/** The object under a key of a body, which may have only these keys. Those with ! are required. */
export function only(body: Json, key: string, keys: string): Json {
  const found = body[key] as Json | undefined;
  must(found, 400, `'${key}' is a required property`);
  const names = keys.split(/\s+/);
  for (const each of Object.keys(found))
    must(
      names.includes(each) || names.includes(`${each}!`),
      400,
      `Unrecognized attribute '${each}'`,
    );
  for (const each of names.filter((name) => name.endsWith("!")))
    must(each.slice(0, -1) in found, 400, `'${each}' is a required property`);
  return found;
}

const PAGE = 3;

export class Core {
  /** Each request that changes something. */
  readonly changes: string[] = [];
  /** Whether a change happens without an answer. */
  losesAnswer: (request: string) => boolean = () => false;
  /** Of Nova's newest microversion. Xena's is 90. */
  minor = 103;
  /** What each server does when it boots. */
  boot: readonly Moment[] = [];
  url = "";
  private readonly tables = new Map<string, Row[]>();
  private readonly routes: { pattern: RegExp; answer: (call: Call) => unknown }[] = [];
  private readonly later = new Map<string, () => void>();
  private readonly server = http.createServer(
    (request, response) => void this.handle(request, response),
  );

  constructor(readonly folder: string) {
    for (const each of ["images", "vms", "volumes"])
      fs.mkdirSync(path.join(folder, each), { recursive: true });
  }

  async listen(): Promise<void> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    this.url = `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  all(table: string, filter: Json = {}): Row[] {
    const rows = this.tables.get(table) ?? [];
    return rows.filter((row) =>
      Object.entries(filter).every(([key, value]) => value === undefined || row[key] === value),
    );
  }

  one(table: string, filter: Json | string): Row {
    const [row] = this.all(table, typeof filter === "string" ? { id: filter } : filter);
    must(row, 404, `${table}: ${JSON.stringify(filter)} could not be found`);
    return row;
  }

  add(table: string, fields: Json): Row {
    const row = { id: randomUUID(), ...fields } as Row;
    this.tables.set(table, [...this.all(table), row]);
    return row;
  }

  drop(table: string, row: Row): void {
    this.tables.set(
      table,
      this.all(table).filter((each) => each !== row),
    );
  }

  /** Work in the background, which ends after a client has seen it under way. */
  afterLook(row: Row, work: () => void): void {
    this.later.set(row.id, work);
  }

  look(table: string, id: string): Row {
    const [seen, work] = [structuredClone(this.one(table, id)), this.later.get(id)];
    this.later.delete(id);
    work?.();
    return seen;
  }

  /** Ends all work in the background. */
  settle(): void {
    for (const [id, work] of this.later) {
      this.later.delete(id);
      work();
    }
  }

  /** A page, with the link of Nova, Cinder and Neutron, and with that of Glance. */
  page({ query, request }: Call, key: string, rows: readonly Row[]): Json {
    const start = rows.findIndex(({ id }) => id === query.marker) + 1;
    const shown = rows.slice(start, start + PAGE);
    if (start + PAGE >= rows.length) return { [key]: shown };
    const href = `${request.url!.replace(/\?.*/, "")}?${new URLSearchParams({ ...query, marker: shown.at(-1)!.id }).toString()}`;
    return {
      [key]: shown,
      ...(key === "images" ? { next: href } : { [`${key}_links`]: [{ rel: "next", href }] }),
    };
  }

  /** @param route Such as `GET /compute/servers/*`. */
  on(route: string, answer: (call: Call) => unknown): void {
    this.routes.push({ pattern: new RegExp(`^${route.replaceAll("*", "([^/]+)")}$`), answer });
  }

  private async handle(
    request: http.IncomingMessage,
    response: http.ServerResponse,
  ): Promise<void> {
    try {
      const url = new URL(request.url!, this.url);
      const line = `${request.method!} ${url.pathname}`;
      const sent = line.endsWith("/file") ? "" : await text(request);
      const route = this.routes.find(({ pattern }) => pattern.test(line));
      must(route, 501, `the stand-in has no ${line}`);
      const [, project = ""] = /^token-(.+)/.exec(String(request.headers["x-auth-token"])) ?? [];
      const isLogin = line.endsWith("/auth/tokens");
      must(project || isLogin, 401, "The request you have made requires authentication");
      const minor = Number(
        /^compute 2\.(\d+)/.exec(String(request.headers["openstack-api-version"]))?.[1] ?? 1,
      );
      must(minor <= this.minor, 406, `Version 2.${minor} is not supported by the API`);
      const isChange =
        request.method !== "GET" && !isLogin && !sent.includes("os-getConsoleOutput");
      const answer: unknown = await route.answer({
        ids: route.pattern.exec(line)!.slice(1).map(decodeURIComponent) as [string, string, string],
        query: Object.fromEntries(url.searchParams),
        body: JSON.parse(sent || "{}") as Json,
        project,
        isAdmin: project === "admin",
        minor,
        request,
        response,
      });
      if (isChange) this.changes.push(`${line} ${sent}`);
      must(!isChange || !this.losesAnswer(`${line} ${sent}`), 503, "the answer was lost");
      if (!response.headersSent) response.end(JSON.stringify(answer));
    } catch (error) {
      if (response.headersSent) response.destroy();
      else response.writeHead(error instanceof Refusal ? error.status : 500).end(String(error));
    }
  }
}
