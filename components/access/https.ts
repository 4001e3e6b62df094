import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";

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
