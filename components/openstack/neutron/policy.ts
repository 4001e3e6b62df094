import type { Cloud } from "../../config";
import type { ServiceFiles } from "../../core/service";
import { offersTls, usesTls } from "../../core/tls-stages";
import { policyFile } from "../oslo";

/** Neutron's rules, where they differ from its own. */

const READER = "rule:admin_only or (role:reader and project_id:%(project_id)s)";

/** What Nova needs of all projects, with who else may. Neutron opens ports and networks to the role service, and not these. */
const FOR_NOVA = {
  get_floatingip: READER,
  "get_network:provider:network_type": "rule:admin_only",
  "get_network:provider:physical_network": "rule:admin_only",
  "get_network:provider:segmentation_id": "rule:admin_only",
  "get_network:segments": "rule:admin_only",
  "get_port:resource_request": "rule:admin_only",
  get_security_group: `${READER} or rule:shared_security_group`,
  get_segment: "rule:admin_only",
  get_subnet: `${READER} or rule:shared or rule:external_network or (role:reader and rule:network_owner)`,
  "update_port:device_id": "rule:default",
};

export function neutronPolicy(cloud: Cloud): ServiceFiles {
  if (!offersTls(cloud)) return {};
  return policyFile("neutron", {
    ...Object.fromEntries(
      Object.entries(FOR_NOVA).map(([rule, who]) => [rule, `${who} or rule:service_api`]),
    ),
    // Each port on an external network takes a floating address, and no quota counts those.
    ...(usesTls(cloud) && {
      create_port:
        "rule:admin_only or rule:service_api or (role:member and project_id:%(project_id)s and (rule:network_owner or rule:shared))",
    }),
  });
}
