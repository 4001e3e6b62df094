import { once } from "node:events";
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request, type RequestOptions } from "node:https";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { stretched } from "../core/time";

/** `fetch` for a text, from a server whose CA Node doesn't know. */
export async function fetchTrusting(
  ca: string,
  url: string,
  { body, headers, method, signal }: RequestInit,
): Promise<Response> {
  const sent = request(url, {
    ca,
    headers: headers as Record<string, string>,
    method,
    signal: signal ?? undefined,
  });
  const [answer] = (await once(sent.end(body), "response")) as [IncomingMessage];
  sent.on("error", (error) => answer.destroy(error));
  return new Response((await text(answer)) || null, {
    headers: answer.headers as Record<string, string>,
    status: answer.statusCode!,
  });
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
