import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import * as yaml from "yaml";
import { z } from "zod";
import { ApiError, OpenStack } from "../../../../components/access/openstack";
import { chooseAmong } from "../../../../components/config/errors";
import { readText } from "../../../../components/config/text-file";
import { askSecret } from "../../../terminal";
import type { Plan } from "../../plan";
import { checkStructure, linesOf } from "../../../../components/config/yaml";

/** The other cloud's administrator, from clouds.yaml. */

export type Origin = Extract<Plan["source"], { kind: "openstack" }>;

const given = z.string().optional();
const entry = z.object({
  auth: z.object({
    auth_url: z.url(),
    username: z.string(),
    password: given,
    project_id: given,
    project_name: given,
    project_domain_id: given,
    project_domain_name: given,
    user_domain_id: given,
    user_domain_name: given,
    domain_name: given,
  }),
  cacert: given,
  interface: given,
  region_name: given,
});

/** Where OpenStack's own client looks. */
export function cloudsFile(): string {
  const named = process.env.OS_CLIENT_CONFIG_FILE;
  const places = named
    ? [named]
    : [".", path.join(os.homedir(), ".config/openstack"), "/etc/openstack"].map((folder) =>
        path.join(folder, "clouds.yaml"),
      );
  const file = places.find((each) => fs.existsSync(each));
  if (!file)
    throw new Error(
      `there is no ${places.join(" or ")}. Fix: set OS_CLIENT_CONFIG_FILE to the other cloud's clouds.yaml`,
    );
  return path.resolve(file);
}

function entryOf({ cloud, file }: Origin): z.output<typeof entry> {
  if (!fs.existsSync(file))
    throw new Error(`there is no ${file}. Fix: correct source.file in the plan`);
  // Every value stays text, also a password of digits.
  const { lineCounter, placeOf } = linesOf(file);
  const document = yaml.parseDocument(readText(file), {
    schema: "failsafe",
    merge: true,
    lineCounter,
  });
  // The parser's message would quote the line.
  if (document.errors[0])
    throw new Error(
      `${file}:${document.errors[0].linePos![0].line}: invalid YAML. Fix: check indentation and quotes`,
    );
  checkStructure(document, placeOf);
  const clouds =
    (document.toJS({ maxAliasCount: -1 }) as { clouds?: Record<string, unknown> } | null)?.clouds ??
    {};
  const names = Object.keys(clouds);
  if (!names.includes(cloud))
    throw new Error(
      `${file} has no cloud ${cloud}. Fix: ${names.length > 0 ? chooseAmong(cloud, names) : "add it below clouds"}`,
    );
  const { data, error } = entry.safeParse(clouds[cloud]);
  if (data && (data.auth.project_id ?? data.auth.project_name)) return data;
  const missing = error?.issues[0]!.path.join(".") ?? "auth.project_name";
  throw new Error(
    `${file}: expected ${missing} for ${cloud}. Fix: give the URL, user and project of an administrator who logs in with a password`,
  );
}

/** A command may log in several times. */
const answers = new Map<string, Promise<string>>();
const askOnce = (question: string): Promise<string> =>
  answers.getOrInsertComputed(question, async () => askSecret(question));

export async function logIn(origin: Origin): Promise<OpenStack> {
  const { auth, cacert, interface: vip, region_name: region } = entryOf(origin);
  const domain = (id = "default", name = auth.domain_name): { id: string } | { name: string } =>
    name ? { name } : { id };
  const own = domain(auth.user_domain_id, auth.user_domain_name);
  const authority = cacert && path.resolve(path.dirname(origin.file), cacert);
  const fix = `check ${origin.cloud} in ${origin.file}`;
  if (authority && !fs.existsSync(authority))
    throw new Error(`there is no cacert ${authority}. Fix: ${fix}`);
  try {
    return await OpenStack.login({
      authUrl: auth.auth_url.replace(/(\/v3)?\/?$/, "/v3"),
      user: auth.username,
      password:
        auth.password ??
        process.env.OS_PASSWORD ??
        (await askOnce(`Password of ${auth.username} at ${origin.cloud}:`)),
      project: auth.project_name ?? "",
      domain: "name" in own ? own.name : own,
      scope: auth.project_id
        ? { id: auth.project_id }
        : {
            name: auth.project_name,
            domain: domain(auth.project_domain_id, auth.project_domain_name),
          },
      vip: vip?.startsWith("internal") ? "internal" : "public",
      region,
      authority: authority && readText(authority),
      fix: `${fix}, also its cacert`,
    });
  } catch (error) {
    throw error instanceof ApiError
      ? new Error(`${error.message}. Fix: ${fix}`, { cause: error })
      : error;
  }
}
