import { OpenStackCloud, withoutTraces } from "openstack-ha";

// This checkout is a site like any other: `openstack-ha init` writes nearly the same.
withoutTraces();

export = new OpenStackCloud("cloud").outputs;
