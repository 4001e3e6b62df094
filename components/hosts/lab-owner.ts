import * as fs from "node:fs";
import * as path from "node:path";
import { NAMESPACE } from "../util/paths";

/** A lab has its stack's name, on the whole machine. Several projects can have a stack of that name, so the lab records its own. */

/** For the lab's descriptor. One without a project is a checkout's. */
export function ownerRecord(project: string): { project?: string } {
  return project === NAMESPACE ? {} : { project };
}

/** The project whose lab of this name is on this machine; undefined if there is none. */
export function labOwner(stack: string): string | undefined {
  const folder = process.env.OPENSTACK_HA_STATE ?? "/var/lib/openstack-ha";
  const file = path.join(folder, "labs", stack, "lab.json");
  if (!fs.existsSync(file)) return undefined;
  return (JSON.parse(fs.readFileSync(file, "utf8")) as { project?: string }).project ?? NAMESPACE;
}
