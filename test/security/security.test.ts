import { beginWithRelease, endWithDestroy } from "../upgrade/takeover";
import "./move";
import "./protection";
import "./rotation";
import "../openstack/upgrade";

// One cloud's life: the last release without TLS, this code, TLS, a new seed, 2026.1, and back. The tests run in this order.

beginWithRelease(
  (text) => `${text}\
  openstack-ha:security: {tls: "off"}
  openstack-ha:services: [barbican, heat]
`,
);
endWithDestroy();
