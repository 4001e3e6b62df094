import type { ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: {
    "neutron-metadata": {
      kind: "password",
      meaning: "what the metadata agents sign guests' requests with",
    },
  },
} satisfies ServiceOptions;
