import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    placement: {
      max_microversion: "latest",
    },
  },
};
