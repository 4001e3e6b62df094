/// <reference lib="es2023" />

/** What the package exports. components/main.js lists the values again, for Node. */

export { OpenStackCloud, type OpenStackCloudArgs } from "./cloud";
export type { Cloud as CloudConfiguration, HostConfig, Role } from "./config";
export type { CloudOutputs } from "./core/outputs";
export { withoutTraces } from "./core/traces";
