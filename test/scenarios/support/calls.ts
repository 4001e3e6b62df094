import { createHmac } from "node:crypto";
import type { Json, OpenStack } from "../../../components/access/openstack";
import { site } from "./lab";

/** Calls whose refusal is the result, with any user's token at any user's endpoint. */

export type Call = readonly [
  method: string,
  type: string,
  path: string,
  body?: Json | readonly Json[] | string | undefined,
  headers?: Readonly<Record<string, string>>,
];

export interface Answer {
  readonly status: number;
  readonly text: string;
}

const VERSIONS: Readonly<Record<string, string>> = {
  compute: "compute 2.89",
  placement: "placement 1.39",
  volumev3: "volume 3.70",
};

const s3Keys = new WeakMap<OpenStack, Json>();

/** The shorter of S3's two signatures, version 2. */
async function signed(user: OpenStack, [method, , path]: Call): Promise<Record<string, string>> {
  // A reader can't create a key, but may have one from the time as a member.
  const own = `/users/${user.userId}/credentials/OS-EC2`;
  const keys =
    s3Keys.get(user) ??
    (await (
      await site.admin()
    ).post<Json>("identity", own, "credential", {
      tenant_id: user.projectId,
    }));
  s3Keys.set(user, keys);
  const date = new Date().toUTCString();
  const signature = createHmac("sha1", String(keys.secret))
    .update([method, "", "application/json", date, path].join("\n"))
    .digest("base64");
  return { Authorization: `AWS ${String(keys.access)}:${signature}`, Date: date };
}

/**
 * @param user Undefined for a stranger.
 * @param catalogue Whose endpoint it goes to. Some have the project's id.
 */
export async function send(
  user: OpenStack | undefined,
  call: Call,
  catalogue = user!,
): Promise<Answer> {
  const [method, type, path, body, headers] = call;
  const login =
    user && (type === "s3" ? await signed(user, call) : { "X-Auth-Token": user.header });
  const response = await fetch(catalogue.endpoint(type).replace(/\/$/, "") + path, {
    method,
    headers: {
      "Content-Type": "application/json",
      ...(type in VERSIONS && { "OpenStack-API-Version": VERSIONS[type]! }),
      ...(type === "sharev2" && { "X-OpenStack-Manila-API-Version": "2.44" }),
      ...login,
      ...headers,
    },
    ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
  });
  return { status: response.status, text: await response.text() };
}
