import { account, type ServiceOptions } from "../../config/service-options";

export const options = {
  optional: "keys, encrypted volumes",
  secrets: {
    ...account("barbican", "Barbican"),
    "barbican-kek": {
      kind: "fernet",
      meaning: "key that Barbican encrypts every other key with",
      per: "rotation",
    },
  },
  connections: ({ api }) => api,
} satisfies ServiceOptions;
