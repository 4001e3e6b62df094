import { needHostFiles } from "../../../components/access/ssh";
import type { Cloud } from "../../../components/config";
import { OTHER } from "../../../components/config/secret-names";
import { readState } from "../../../components/core/state";
import { cloudHealth } from "../../../components/guards/health";
import { needHealth } from "../../../components/procedures/reboot";
import {
  deployedSecurity,
  securityRefusals,
  stepRefusals,
} from "../../../components/guards/security";
import { plainPublicKey } from "../../../components/secrets";
import { Stack } from "../../project/open";
import { hasOwnCeph } from "./servers";

/** What the operator has to know before, during and after a rotation. */

/** @throws Error if it can't begin. */
export async function checkRotation(cloud: Cloud): Promise<void> {
  const state = readState(cloud.stack);
  const was = deployedSecurity(state);
  if (was?.tls !== cloud.security.tls)
    throw new Error(
      "expected a cloud that is deployed as its stack says, got none. Fix: ./cloud up",
    );
  const [refusal] = [...securityRefusals(cloud, state), ...stepRefusals(cloud, state)];
  if (refusal) throw new Error(refusal);
  if (cloud.security.authority)
    throw new Error(
      "the new seed has another CA. Fix: ./cloud config unset security.authority, and have that one signed afterwards",
    );
  if (JSON.stringify(cloud.config).includes("encrypt_parameters_and_properties"))
    throw new Error(
      "Heat's encrypted parameters would keep the old key. Fix: remove that option, run ./cloud up, then heat-manage update_params decrypt",
    );
  needHostFiles(cloud.stack);
  needHealth(cloud, "before its secrets change", await cloudHealth(cloud));
}

export function warningOf(cloud: Cloud): string {
  return [
    "This runs up three times, with any other change that the stack has. All services restart, and users have to log in again.",
    ...(hasOwnCeph(cloud)
      ? [
          "All running servers (VMs) migrate. One that can't needs a hard reboot, or its disks will hang.",
        ]
      : []),
  ].join("\n");
}

/** Machines that know a key of the cloud, and that the program doesn't manage. */
function othersWithKeys(cloud: Cloud): [who: string, secret: string][] {
  const all: [unknown, string, string][] = [
    [
      cloud.inventory.bastion && Stack.of(cloud).secrets().sshPrivateKey === undefined,
      "the bastion",
      "ssh-deployer",
    ],
    [cloud.backend === "libvirt", "the hypervisors", "libvirt-fence"],
    [cloud.backup?.hostKey ?? cloud.serverBackups?.hostKey, "the backups' server", "backup-ssh"],
  ];
  return all.filter(([has]) => has).map(([, who, secret]) => [who, secret]);
}

export function keysForOthers(cloud: Cloud): string[] {
  return othersWithKeys(cloud).map(
    ([who, name]) =>
      `Add to authorized_keys on ${who}: ${plainPublicKey(cloud, Stack.of(cloud).secrets(), OTHER + name)}`,
  );
}

export function leftToOperator(cloud: Cloud): string[] {
  const { secrets = {}, sshPrivateKey } = Stack.of(cloud).secrets();
  const own = [...Object.keys(secrets), ...(sshPrivateKey ? ["sshPrivateKey"] : [])];
  return [
    ...othersWithKeys(cloud).map(([who]) => `Remove the old key from authorized_keys on ${who}.`),
    ...cloud.hosts
      .filter(({ state }) => state === "absent")
      .map(({ name }) => `${name} is absent, and still has old secrets. Replace it.`),
    ...(own.length > 0
      ? [`You have set these yourself, so they are unchanged: ${own.join(", ")}.`]
      : []),
    ...(cloud.tls
      ? [
          "The public certificate has its old key. Unset tlsPrivateKey, raise secretVersions.tls-public, get a new certificate, and revoke the old one.",
        ]
      : []),
    ...(cloud.backup
      ? [
          "The older backups fit only the old seed. Set a new backup.repository, take a backup, and save its password.",
        ]
      : []),
    ...(cloud.serverBackups
      ? ["The servers' backups have a new password. Save it: ./cloud server-backup password"]
      : []),
    ...(cloud.monitoring.scrapers.length > 0
      ? ["Export the files for your own Prometheus again."]
      : []),
  ];
}
