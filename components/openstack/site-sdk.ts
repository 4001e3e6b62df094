import { createRequire } from "node:module";
import type * as openstack from "@pulumi/openstack";
import { PACKAGE } from "../util/paths";

/**
 * The `@pulumi/openstack` that the site's program imports, which may be later than this package's. A provider runs the plugin of
 * the SDK that declared it, and a resource needs the plugin of its own SDK.
 */
export function siteSdk(): typeof openstack {
  const load = createRequire(__filename);
  // Pulumi starts a program in its folder, which may have its own package.json.
  const paths = [process.cwd(), PACKAGE];
  return load(load.resolve("@pulumi/openstack", { paths })) as typeof openstack;
}
