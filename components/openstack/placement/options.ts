import { account, type ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: account("placement", "Placement"),
  connections: ({ api }) => api,
} satisfies ServiceOptions;
