import type { Cloud } from "../../config";
import { hasEnvironment } from "../../release/environment";

/**
 * What a flavor gets unless it sets its own. Nova migrates a server with a TPM live only if its host keeps the TPM's key, and only a
 * flavor can allow that. It adds no TPM. All flavors need it, because an image can ask for one.
 */
export function tpmSpecs(cloud: Pick<Cloud, "release" | "services">): Record<string, string> {
  return hasEnvironment(cloud) && cloud.services.includes("barbican")
    ? { "hw:tpm_secret_security": "host" }
    : {};
}
