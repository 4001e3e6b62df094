import type { IncomingMessage } from "node:http";
import type { Readable } from "node:stream";
import { text as textOf } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { stretched } from "../core/time";
import { type Answer, fetchTrusting, type Sent, streamed } from "./https";

/** A small client of the cloud's API, for the tools and benches: a token, the catalogue, and JSON over HTTP. */

interface Login {
  readonly authUrl: string;
  readonly user: string;
  readonly password: string;
  readonly project: string;
  /** Of both, by name or id. Default: Keystone's default one. */
  readonly domain?: string | { readonly id: string };
  /** The project as Keystone's requests name it, if it is in another domain or known by its id. */
  readonly scope?: Json;
  readonly region?: string | undefined;
  /** What to do if the cloud doesn't answer. */
  readonly fix?: string;
  /** Which endpoints of the catalogue to use. Default public. */
  readonly vip?: "internal" | "public";
  /** Certificates of the CAs to trust, instead of Node's. */
  readonly authority?: string | undefined;
}

interface Token {
  readonly user: { readonly id: string };
  readonly project: { readonly id: string };
  readonly catalog: readonly {
    readonly type: string;
    readonly endpoints: readonly Readonly<Record<"interface" | "region_id" | "url", string>>[];
  }[];
}

export type Json = Record<string, unknown>;

/** What tells the things of a list apart. Not all kinds have a name. */
export interface Thing {
  readonly id: string;
  readonly name?: string;
  readonly description?: string;
  readonly project_id?: string;
}

const OWNER_KEYS = [
  "project_id",
  "tenant_id",
  "os-vol-tenant-attr:tenant_id",
  "os-extended-snapshot-attributes:project_id",
];

/** The id of its project, if things of its kind have one. */
export function ownerOf(thing: Thing | Json): string | undefined {
  // Glance's comes first: users can give an image properties with the other names.
  const key = ["owner", ...OWNER_KEYS].find((each) => each in thing);
  return key && (((thing as Json)[key] as string | null) ?? "");
}

/** The query of a list's next page, as Glance, Keystone or the other services name it. */
function nextQuery(page: Json, key: string): string | undefined {
  const { next, links } = page as { next?: string; links?: { next?: string | null } };
  const related = page[`${key}_links`] as { rel: string; href: string }[] | undefined;
  const link = next ?? links?.next ?? related?.find(({ rel }) => rel === "next")?.href;
  return link?.match(/\?.*/)?.[0];
}

/** What the API answered instead of what was asked for. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

const TIMEOUT_MS = 90_000;

/** What Keystone wants for a token. */
export function tokenRequest({
  domain: name,
  user,
  password,
  project,
  scope,
}: Omit<Login, "authUrl">): string {
  const domain = typeof name === "string" ? { name } : (name ?? { id: "default" });
  return JSON.stringify({
    auth: {
      identity: {
        methods: ["password"],
        password: { user: { name: user, domain, password } },
      },
      scope: { project: scope ?? { name: project, domain } },
    },
  });
}

/** @throws Error that says why there is no answer. That of `fetch` has only "fetch failed". */
async function answer(login: Login, url: string, options: Sent): Promise<Answer> {
  const { authority, fix = "see ./cloud status" } = login;
  try {
    const limited = { ...options, signal: AbortSignal.timeout(stretched(TIMEOUT_MS)) };
    return await (authority && url.startsWith("https:")
      ? fetchTrusting(authority, url, limited)
      : fetch(url, limited));
  } catch (error) {
    const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
    const what = `${new URL(url).origin} doesn't answer: ${message || code!}`;
    throw new Error(`${what}. Fix: ${fix}`, { cause: error });
  }
}

function refusal(request: string, status: number, text: string): ApiError {
  const reason = text
    .replace(/<[^>]*>/g, " ")
    .replace(/\s+/g, " ")
    .slice(0, 300);
  return new ApiError(status, `${request}: HTTP ${status} ${reason}`);
}

/** Other clouds' catalogues may have only the official name. */
const OFFICIAL: Readonly<Record<string, string>> = { volumev3: "block-storage" };

export class OpenStack {
  private constructor(
    private readonly login: Login,
    readonly header: string,
    private readonly token: Token,
  ) {}

  /** The admin of a stack's outputs. */
  static admin(outputs: {
    readonly adminPassword: string;
    readonly authUrl: string;
  }): Promise<OpenStack> {
    const { adminPassword: password, authUrl } = outputs;
    return OpenStack.login({ authUrl, user: "admin", password, project: "admin" });
  }

  /** @throws ApiError if Keystone issues no token. */
  static async login(login: Login): Promise<OpenStack> {
    const response = await answer(login, `${login.authUrl}/auth/tokens`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: tokenRequest(login),
    });
    const body = await response.text();
    if (response.status !== 201) {
      throw new ApiError(
        response.status,
        `Keystone issues no token for ${login.user}: HTTP ${response.status}`,
      );
    }
    const { token } = JSON.parse(body) as { token: Token };
    return new OpenStack(login, response.headers.get("X-Subject-Token") ?? "", token);
  }

  get projectId(): string {
    return this.token.project.id;
  }

  get userId(): string {
    return this.token.user.id;
  }

  /** The same user in another project, where it needs a role. */
  inProject(id: string): Promise<OpenStack> {
    return OpenStack.login({ ...this.login, scope: { id } });
  }

  offers(type: string): boolean {
    return this.token.catalog.some((entry) => [type, OFFICIAL[type]].includes(entry.type));
  }

  /** Where a service of the catalogue is, by its type. */
  endpoint(type: string): string {
    const { region, vip = "public" } = this.login;
    const url = this.token.catalog
      .filter((entry) => [type, OFFICIAL[type]].includes(entry.type))
      .flatMap(({ endpoints }) => endpoints)
      .find((each) => each.interface === vip && (!region || each.region_id === region))?.url;
    if (url === undefined) throw new Error(`the catalogue has no ${vip} endpoint of type ${type}`);
    return url;
  }

  /** The same with Keystone's API version, which other clouds' catalogues leave out. */
  private url(type: string, path: string): string {
    const base = this.endpoint(type).replace(/\/$/, "");
    return `${type === "identity" ? base.replace(/(\/v3)?$/, "/v3") : base}${path}`;
  }

  /**
   * @param nova Its microversion.
   * @throws ApiError where the answer is not 2xx.
   */
  async ask(method: string, type: string, path: string, body?: Json, nova?: string): Promise<Json> {
    let response = await this.send(method, type, path, body, nova);
    if (response.status === 401) {
      // Tokens are valid for an hour, and emptying a host can take longer.
      Object.assign(this, await OpenStack.login(this.login));
      response = await this.send(method, type, path, body, nova);
    }
    const text = await response.text();
    if (!response.ok) throw refusal(`${method} ${type} ${path}`, response.status, text);
    return (text.startsWith("{") ? JSON.parse(text) : {}) as Json;
  }

  /**
   * Downloads an image's data, or uploads `body`.
   * @throws ApiError where the answer is not 2xx.
   */
  async imageData(
    id: string,
    headers: Record<string, string>,
    body?: Readable,
  ): Promise<IncomingMessage> {
    // A stream can't be sent again after the token has expired.
    Object.assign(this, await OpenStack.login(this.login));
    const [method, path] = [body ? "PUT" : "GET", `/v2/images/${id}/file`];
    const options = {
      ca: this.login.authority,
      headers: { ...headers, "X-Auth-Token": this.header },
      method,
    };
    const response = await streamed(this.url("image", path), options, body);
    if (response.statusCode! < 300) return response;
    throw refusal(`${method} image ${path}`, response.statusCode!, await textOf(response));
  }

  private send(
    method: string,
    type: string,
    path: string,
    body?: Json,
    nova = "2.89",
  ): Promise<Answer> {
    return answer(this.login, this.url(type, path), {
      method,
      headers: {
        "Content-Type": "application/json",
        "X-Auth-Token": this.header,
        // Volumes that are attached by their own id, hosts of servers. Cinder takes no other service's version.
        ...(type === "compute" ? { "OpenStack-API-Version": `compute ${nova}` } : {}),
        ...(type === "placement" ? { "OpenStack-API-Version": "placement 1.39" } : {}),
      },
      ...(body ? { body: JSON.stringify(body) } : {}),
    });
  }

  /** A list comes with all its pages. */
  async get<T>(type: string, path: string, key: string): Promise<T> {
    const page = await this.ask("GET", type, path);
    const found = page[key];
    const query = nextQuery(page, key);
    if (!Array.isArray(found) || query === undefined) return found as T;
    const next = path.replace(/\?.*/, "") + query;
    if (next === path)
      throw new Error(`GET ${type} ${path}: expected a link to the next page, got the same page`);
    return found.concat(await this.get(type, next, key)) as T;
  }

  /** The thing of this name that this project owns, or else one that the cloud offers to all. Users can choose the same name. */
  async offered(type: string, path: string, key: string, name: string): Promise<Thing | undefined> {
    const named = (await this.get<(Thing & Json)[]>(type, path, key)).filter(
      (each) => each.name === name,
    );
    return (
      named.find((each) => this.owns(each)) ??
      named.find((each) => each.visibility === "public" || each["router:external"] === true)
    );
  }

  /** Also true of what has no project, such as a flavor. */
  owns(thing: Thing | Json): boolean {
    const owner = ownerOf(thing);
    return owner === undefined || owner === this.projectId;
  }

  async post<T>(type: string, path: string, key: string, body: Json): Promise<T> {
    return (await this.ask("POST", type, path, body))[key] as T;
  }

  /** Does nothing if it doesn't exist. */
  async remove(type: string, path: string): Promise<void> {
    await ignoring(404, () => this.ask("DELETE", type, path));
  }

  /** Removes what is wanted of a list, as soon as the cloud allows it, and waits until it is gone. */
  async removeAll(
    type: string,
    path: string,
    key: string,
    isWanted: (each: Thing) => boolean,
    query = "",
  ): Promise<void> {
    await eventually(`the ${key} gone`, 300, async () => {
      const left = (await this.get<Thing[]>(type, path + query, key)).filter(isWanted);
      // One may have to wait for a later one, as a project does for its children.
      let refused: Error | undefined;
      for (const { id } of left)
        await this.remove(type, `${path}/${id}`).catch(
          (error: unknown) => (refused = error as Error),
        );
      if (refused) throw refused;
      return left.length === 0 || undefined;
    });
  }
}

/** Polls until it gives something; the error names what was waited for and what was last seen. */
export async function eventually<T>(
  what: string,
  limitSeconds: number,
  look: () => Promise<T | undefined>,
  everyMs = 1000,
): Promise<T> {
  const end = Date.now() + stretched(limitSeconds) * 1000;
  let last = "nothing";
  for (;;) {
    try {
      const found = await look();
      if (found !== undefined) return found;
    } catch (error) {
      if (error instanceof Final) throw error;
      last = (error as Error).message;
    }
    if (Date.now() > end)
      throw new Error(`expected ${what} within ${stretched(limitSeconds)} s, got: ${last}`);
    await setTimeout(stretched(everyMs));
  }
}

/** What no waiting will mend. */
export class Final extends Error {}

/** Make a call, and don't mind this HTTP status. */
export async function ignoring(status: number, call: () => Promise<unknown>): Promise<void> {
  try {
    await call();
  } catch (error) {
    if (!(error instanceof ApiError && error.status === status)) throw error;
  }
}
