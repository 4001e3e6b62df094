import { committed } from "../../cloud/support/scratch";
import { optionsOf } from "../../fixtures/config/fixtures";
import { Site } from "../../sites/support/site";

export const site = new Site("securitytest", {
  ...optionsOf(committed("10.94.")),
  services: ["barbican", "heat"],
});
