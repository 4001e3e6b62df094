import type { Tempest } from "../toolkit";

export const tempest: Tempest = {
  common: {
    // It enforces scopes and the new defaults of policies.
    enforce_scope: { barbican: true },
    key_manager: {
      max_microversion: "latest",
    },
  },
};
