import { z } from "zod";
import type { Cloud } from "../config";
import { text } from "../config/primitives";
import { checkArguments } from "../core/arguments";
import { findService } from "../core/catalogue";
import { callback } from "../core/extension";
import type { Service } from "../core/service";
import { vipUrl } from "../core/url";
import { apiService as anyApiService, type ApiServiceArgs as AllArgs } from "./api";

/** What an OpenStack service is made of. `openstack-ha/extend` exports all of it, and Barbican uses nothing else. */

export { volumeTypes } from "../config/backends";
export type { Service } from "../core/service";
export type { Tempest } from "../core/tempest";
export { others as secretsOfOtherSeed } from "../secrets/versions";
export { secret } from "../util/render";
export {
  accountSection,
  apisOnly,
  authtokenSection,
  databaseSection,
  keystoneUrl,
  policyFile,
  policyPath,
  rabbitSection,
  transportUrl,
} from "./oslo";

const words = z.array(z.string());
const sentence = z.string().min(1);

const schema = z.strictObject({
  name: text(
    /^[a-z][a-z0-9]*$/,
    "is not a valid name of a database",
    "use small letters and digits",
  ).max(24),
  why: sentence,
  whenItDies: sentence,
  health: sentence,
  memoryMiB: z.int().min(0),
  packages: words,
  apis: z
    .array(z.looseObject({ port: z.int().min(1).max(55535), purpose: sentence }))
    .refine(([first]) => first?.endpoint, {
      error:
        "the first one has no endpoint; add its type and description, for Keystone's catalogue",
    }),
  options: z.strictObject({ namespaces: words, unlisted: words.optional() }),
  conf: callback,
  ...z
    .object({
      needs: words,
      needsAdmin: sentence,
      daemons: words,
      daemonsWithoutUnit: words,
      programs: z.record(z.string(), z.string()),
      disabled: words,
      environment: callback,
      unitOptions: words,
      writes: callback,
      restarts: z.strictObject({ what: sentence, notice: sentence, apiCallsMayFail: z.boolean() }),
      file: z.string(),
      files: callback,
      paths: words,
      directories: z.looseObject({}),
      schema: words,
      commands: words,
      finish: z.strictObject({ needs: words.optional(), content: callback }),
      operations: z.looseObject({}),
      tempest: z.looseObject({}),
      inRelease: z.literal(true),
    })
    .partial().shape,
});

/** components/openstack/api.ts explains each. */
export interface ApiServiceArgs extends Pick<
  AllArgs,
  Exclude<keyof typeof schema.shape, "inRelease">
> {
  /** Only for a built-in service: scripts/release has its code, and it takes part in upgrades. */
  readonly inRelease?: true;
}

/**
 * A service with APIs on every controller. It gets a database, accounts, endpoints, HAProxy with TLS, the firewall's rules, a sandbox
 * and rolling restarts.
 */
export function apiService(args: ApiServiceArgs): Service {
  checkArguments("apiService", schema, args);
  return anyApiService({ ...args, fromDebian: !args.inRelease });
}

/** Another service's main API, at the internal VIP. */
export function serviceUrl(cloud: Cloud, name: string, path = ""): string {
  const [frontend] = findService(cloud.catalogue, name)?.frontends ?? [];
  if (frontend) return vipUrl(cloud, "internal", frontend.port, path);
  throw new Error(`serviceUrl: there is no API ${name}. Fix: name a service, such as nova`);
}
