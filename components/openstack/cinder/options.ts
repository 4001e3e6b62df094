import { account, type ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: account("cinder", "Cinder"),
  connections: ({ api, daemon }) => api + 2 * daemon,
} satisfies ServiceOptions;
