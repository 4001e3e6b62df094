import type { Cloud } from "../config";

/** How far a cloud is with `security.tls`. In each step, a host that has taken it works with one that has not. */

export type Secured = Pick<Cloud, "security">;

/** Hosts have certificates, and servers take TLS. */
export const offersTls = ({ security }: Secured): boolean => security.tls !== "off";

/** Clients use TLS, and their own accounts. */
export const usesTls = (cloud: Secured): boolean =>
  cloud.security.tls === "used" || requiresTls(cloud);

/** Servers take nothing else, and the former accounts are gone. */
export const requiresTls = ({ security }: Secured): boolean => security.tls === "required";

/** What each step does, for the preview. */
export const TLS_STEPS: Readonly<Record<Cloud["security"]["tls"], string>> = {
  off: "services accept no TLS",
  offered:
    "step 1 of 3. Hosts get certificates, services also accept TLS, and the APIs get a sandbox. Next: used",
  used: "step 2 of 3, with no way back. Clients use TLS and accounts of their own, and limits for logins and tenants begin. Next: required",
  required:
    "step 3 of 3. Clear ports close, shared accounts and admin roles go, and the firewall separates the roles. A server (VM) from before step 2 has no console until it is migrated or hard rebooted",
};

export const ROTATION_STEPS = {
  offered: "step 1 of 3. Services accept the new secrets too",
  used: "step 2 of 3. Clients use the new secrets. Running servers (VMs) then have to migrate, for Ceph's new key",
  done: "step 3 of 3. The old secrets stop working, and so do tokens from before step 2",
} as const;
