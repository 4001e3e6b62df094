import { once } from "node:events";
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request, type RequestOptions } from "node:https";
import type { Readable } from "node:stream";
import type { Agent } from "undici";
import { stretched } from "../core/time";
import { remember } from "../util/once";

export interface Sent {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal?: AbortSignal;
}

/** What the answers of both kinds of `fetch` have, whichever types a site's program uses. */
export interface Answer extends Pick<Response, "json" | "ok" | "status" | "text"> {
  readonly headers: Pick<Headers, "get">;
}

const agents = new Map<string, Agent>();

/** `fetch` from a server whose CA Node doesn't know. */
export async function fetchTrusting(ca: string, url: string, options: Sent): Promise<Answer> {
  // It is slow to load, and most commands never need it.
  const undici = await import("undici");
  const dispatcher = remember(agents, ca, () => new undici.Agent({ connect: { ca } }));
  // A token must not follow a redirect to another server.
  return undici.fetch(url, { ...options, dispatcher, redirect: "manual" });
}

/** Chosen. Glance is silent while it finishes a large image. */
const SILENCE_SECONDS = 600;

/** A request whose body or answer is too large for memory. It may take any time, as long as data flows. */
export async function streamed(
  url: string,
  options: RequestOptions,
  body?: Readable,
): Promise<IncomingMessage> {
  const seconds = stretched(SILENCE_SECONDS);
  const sent = (url.startsWith("https:") ? request : plainRequest)(url, {
    ...options,
    agent: false,
    timeout: 1000 * seconds,
  });
  sent.on("timeout", () =>
    sent.destroy(new Error(`${new URL(url).origin} was silent for ${seconds} s`)),
  );
  if (body) body.on("error", (error) => sent.destroy(error)).pipe(sent);
  else sent.end();
  const [answer] = (await once(sent, "response")) as [IncomingMessage];
  sent.on("error", (error) => answer.destroy(error));
  return answer;
}
