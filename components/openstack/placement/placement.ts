import type { Service } from "../../core/service";
import { apiService } from "../api";
import { authtokenSection, databaseSection } from "../oslo";
import { tempest } from "./tempest";

export const PLACEMENT_PORT = 8778;

export const placement: Service = apiService({
  name: "placement",
  why: "stateless: its data is in the database",
  whenItDies: "HAProxy uses the others. systemd restarts it",
  health: "the API answers",
  memoryMiB: 80,
  tempest,
  packages: ["placement-api"],
  apis: [
    {
      port: PLACEMENT_PORT,
      purpose: "Placement API",
      check: "/",
      endpoint: { type: "placement", description: "OpenStack Placement" },
      uwsgi: { unit: "placement-api", program: "placement-api", preload: ["placement.wsgi"] },
    },
  ],
  schema: ["placement-manage db sync"],
  options: { namespaces: ["placement.conf"] },
  conf: (cloud) => ({
    api: { auth_strategy: "keystone" },
    keystone_authtoken: authtokenSection(cloud, "placement"),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    placement_database: databaseSection(cloud, "placement"),
  }),
});
