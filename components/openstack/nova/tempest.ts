import { hostsWith } from "../../config";
import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    // It enforces scopes and the new defaults of policies.
    enforce_scope: { nova: true },
    compute: {
      // Without KVM, and with two tests at once on two cores, a server takes minutes.
      build_timeout: 600,
      // Each check costs CPU time.
      build_interval: 2,
      image_ref_alt: "${compute.image_ref}",
      // Without it, tests of newer APIs are skipped.
      max_microversion: "latest",
    },
    "compute-feature-enabled": {
      hostname_fqdn_sanitization: true,
      resize: true,
      shelve_migrate: true,
      stable_rescue: true,
      vnc_console: true,
      volume_backed_live_migration: true,
    },
  },
  async ofCloud({ cloud, idOf }) {
    const computes = hostsWith(cloud, "compute").length;
    return {
      compute: {
        image_ref: await idOf("image", "/v2/images?name=test&status=active", "images", "test"),
        flavor_ref: await idOf("compute", "/flavors", "flavors", "m1.nano"),
        flavor_ref_alt: await idOf("compute", "/flavors", "flavors", "m1.micro"),
        min_compute_nodes: computes,
      },
      "compute-feature-enabled": {
        attach_encrypted_volume: cloud.services.includes("barbican"),
      },
    };
  },
};
