import { z } from "zod";
import type { Cloud } from "../config";
import { text } from "../config/primitives";
import { checkArguments } from "../core/arguments";
import { findService } from "../core/catalogue";
import { callback } from "../core/extension";
import type { Service } from "../core/service";
import { vipUrl } from "../core/url";
import { patchLines } from "../release/patches";
import { sandbox, trusting } from "../security/sandbox";
import { apiService as anyApiService, type ApiServiceArgs as AllArgs } from "./api";
import { daemonUnit } from "./oslo";

/** What an OpenStack service is made of. `openstack-ha/extend` exports all of it. Barbican and the amphorae use nothing else. */

export { volumeTypes } from "../config/backends";
export { type Cloud, type HostConfig, hostsWith, type Role } from "../config";
export { scriptFile } from "../core/document";
export { script } from "../core/extension";
export { hostStep, type HostStepArgs } from "../core/host-step";
export { noticed } from "../core/operations";
export {
  encrypted,
  inClear,
  type Service,
  type ServiceFiles,
  type ServiceImage,
  tcp,
  udp,
} from "../core/service";
export type { Tempest } from "../core/tempest";
export { checksPatches, programPath, pythonProgram } from "../release/environment";
export { others as secretsOfOtherSeed, versionOf as secretVersion } from "../secrets/versions";
export { type IniSections, lines, secret, unitPath } from "../util/render";
export { imageName } from "./image-recipe";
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

/** The text of a unit for a daemon of OpenStack: it runs as `account` in a sandbox, trusts the cloud's CA, and always comes back. */
export function sandboxedUnit(
  cloud: Cloud,
  unit: Readonly<Record<"account" | "command" | "name", string>>,
  ...options: readonly string[]
): string {
  const { account, command, name } = unit;
  const limits = [...trusting(cloud), ...sandbox(cloud, account)];
  return daemonUnit(name, account, command, ...limits, ...patchLines(cloud, name), ...options);
}
