import type { Cloud } from "../config";
import type { OsloOptions } from "../core/service";
import { programPath } from "./environment";

/** The command by which a service says whether it knows all options of a file. */
export function osloValidator(
  { named, namespaces, unlisted = [] }: OsloOptions,
  cloud: Cloud,
): readonly string[] {
  return [
    ...[programPath(cloud, "oslo-config-validator"), "--input-file", "{}"],
    ...[...COMMON_NAMESPACES, ...namespaces].flatMap((name) => ["--namespace", name]),
    ...[...unlisted, ...(named?.(cloud) ?? [])].flatMap((section) => ["--exclude-group", section]),
  ];
}

/** Options of the libraries that every service uses. */
export const COMMON_NAMESPACES = [
  "castellan.config",
  "keystonemiddleware.auth_token",
  "oslo.cache",
  "oslo.concurrency",
  "oslo.db",
  "oslo.log",
  "oslo.messaging",
  "oslo.middleware",
  "oslo.middleware.http_proxy_to_wsgi",
  "oslo.policy",
  "oslo.privsep",
  "oslo.service.service",
];
