import * as fs from "node:fs";
import * as path from "node:path";
import { type Cloud, hostsWith } from "../config";
import { isHostAddress, parseAddress, parseCidr } from "../config/network";
import { ROOT } from "../util/paths";
import { PARALLEL } from "../core/pulumi";
import { type Secured, usesTls } from "../core/tls-stages";
import { readText } from "../config/text-file";

/** What the guards ask of the machine that runs Pulumi. `./cloud` sets it up, and a plain `pulumi` may lack it. */

/** Whether the stack's secrets have a key service, or a passphrase that the operator chose. Without evidence, no. */
export function hasOwnPassphrase(stack: string, env = process.env): boolean {
  const { PULUMI_CONFIG_PASSPHRASE: passphrase, PULUMI_CONFIG_PASSPHRASE_FILE: kept = "" } = env;
  if (passphrase === undefined ? !kept.endsWith("/openstack-ha/passphrase") : passphrase !== "")
    return true;
  const file = path.join(ROOT, `Pulumi.${stack}.yaml`);
  // With a key service, a stack's file has no salt.
  return fs.existsSync(file) && !/^encryptionsalt:/m.test(readText(file));
}

/** The provider would send the administrator's password to a company's proxy. One by SSH (socks5://) is there for the cloud. */
export function proxyRefusals(
  { security, vips: { internal } }: Pick<Cloud, "vips"> & Partial<Secured>,
  env = process.env,
): string[] {
  const either = (name: string): string => [env[name], env[name.toLowerCase()]].find(Boolean) ?? "";
  const variable = security && usesTls({ security }) ? "HTTPS_PROXY" : "HTTP_PROXY";
  const proxy = either(variable);
  const isExempt = either("NO_PROXY")
    .split(/\s*,\s*/)
    .some((entry) => {
      const network = parseCidr(entry);
      return network && network.prefix < 32
        ? isHostAddress(network, parseAddress(internal)!)
        : ["*", internal, `${internal}/32`].includes(entry);
    });
  return proxy === "" || proxy.startsWith("socks") || isExempt
    ? []
    : [
        `${variable} is set, so the admin's password would go through that proxy. Fix: add ${internal} to NO_PROXY, or run eval "$(./cloud env)"`,
      ];
}

/**
 * The first members of a new cluster wait for the others. If such steps fill all of Pulumi's workers, the others never begin. Pulumi has
 * four for each core.
 */
export function parallelRefusals(
  cloud: Pick<Cloud, "ceph" | "hosts">,
  env = process.env,
): string[] {
  const controllers = hostsWith(cloud, "controller").length;
  const storage = hostsWith(cloud, "storage").length;
  // Pacemaker and RabbitMQ wait for a majority, OVN for its founder, and Ceph for a majority of monitors, then for all copies.
  const minority = (controllers - 1) / 2;
  const waiting =
    2 * minority + (storage > 0 ? controllers - 1 + Math.max(2, cloud.ceph.replicas - 1) : 0);
  const workers = Number(env.PULUMI_NODEJS_PARALLEL ?? 1);
  return workers > waiting
    ? []
    : [
        `the steps of a new cloud wait for each other: expected Pulumi to run ${waiting + 1} or more at once, got ${workers}. Fix: add --parallel ${PARALLEL}`,
      ];
}
