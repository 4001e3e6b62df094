import { OpenStackCloud, withoutTraces } from "openstack-ha";

// Halves the time of a preview: Pulumi no longer records where each resource was declared.
withoutTraces();

// The options are in the stack file. To declare projects or servers in the cloud, give them { provider: cloud.provider }.
const cloud = new OpenStackCloud("cloud");

export const { adminPassword, authUrl, dashboardUrl } = cloud;
