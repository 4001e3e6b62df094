/// <reference lib="es2024" />

/** What the package exports. components/main.js lists the values again, for Node. */

export { OpenStackCloud, type OpenStackCloudArgs } from "./cloud";
export type { Configuration as CloudConfiguration, HostConfig, Role } from "./config";
export type { CloudOutputs } from "./core/outputs";
export type { ServiceComponent, ServiceEndpoint } from "./engine/component";
export type { ServiceName } from "./services";
export type { TeamArgs, TeamMember, TeamQuotas } from "./team/arguments";
export { Team } from "./team/team";
export { withoutTraces } from "./core/traces";
