import { accountWithBus, type ServiceOptions } from "../../config/service-options";

export const options = {
  optional: "load balancers",
  secrets: accountWithBus("octavia", "Octavia"),
  connections: ({ api, daemon }) => api + 2 * daemon,
} satisfies ServiceOptions;
