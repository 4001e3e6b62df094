import { accountWithBus, type ServiceOptions } from "../../config/service-options";

export const options = {
  optional: "stacks from templates",
  secrets: {
    ...accountWithBus("heat", "Heat"),
    "heat-domain-admin": {
      kind: "password",
      meaning: "Heat's administrator of the domain of its stacks' users",
    },
    "heat-encryption": {
      kind: "password",
      meaning: "key that Heat encrypts users' credentials with in its database",
      fixed: true,
    },
  },
  connections: ({ api, daemon }) => api + daemon,
} satisfies ServiceOptions;
