import type { ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: {
    "ssh-nova": {
      kind: "ssh",
      meaning: "key that compute hosts reach each other with when a guest moves",
    },
  },
} satisfies ServiceOptions;
