import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    heat_plugin: {
      region: "${identity.region}",
      ca_file: "${identity.ca_certificates_file}",
      username: "${auth.admin_username}",
      password: "${auth.admin_password}",
      project_name: "${auth.admin_project_name}",
      admin_username: "${auth.admin_username}",
      admin_password: "${auth.admin_password}",
      user_domain_name: "Default",
      project_domain_name: "Default",
      floating_network_name: "external",
      minimal_image_ref: "test",
      minimal_instance_type: "m1.nano",
      // They need an image with Heat's agents.
      skip_scenario_tests: true,
    },
  },
  // With an address, the plugin asks Heat while Tempest looks for tests.
  ofCloud: ({ authUrl }) => ({ heat_plugin: { auth_url: authUrl } }),
};
