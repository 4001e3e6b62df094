import type { Cloud } from "../../config";
import { CLOSED, CLOSED_PATH, restoreOf } from "../../config/restore";
import type { Frontend } from "../../core/service";
import { fromUsers } from "./section";

const REASON = "The cloud was restored from a backup, and opens when its records are repaired.";

/** After a restore. HAProxy reads the file when it starts or reloads, and takes a missing one for empty. Monitoring stays open. */
export function closedToUsers(cloud: Cloud, frontend: Frontend): string[] {
  const { mode, password, vips } = frontend;
  if (!restoreOf(cloud) || mode !== "http" || password || !vips.includes("public")) return [];
  return [
    `acl closed str(closed) -m str -f opt@${CLOSED}`,
    `acl asks_if_closed path ${CLOSED_PATH}`,
    `http-request return status 503 content-type text/plain string "${REASON}" hdr Retry-After 300 if closed asks_if_closed || closed { ${fromUsers(cloud, frontend)} }`,
    "http-request return status 204 if asks_if_closed",
  ];
}
