import { account, type ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: account("glance", "Glance"),
  connections: ({ api }) => api,
} satisfies ServiceOptions;
