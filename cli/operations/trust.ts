import { randomUUID } from "node:crypto";
import { type Bmc, type HostConfig, hostsWith, presentHosts } from "../../components/config";
import { isUnverified } from "../../components/guards/bmc-trust";
import { access } from "../../components/guards/precheck";
import { type Asker, askerWith, lookAt } from "../../components/guards/precheck/bmcs";
import { withSshConfig } from "../../components/guards/precheck/gather";
import { answerSeconds } from "../../components/hosts/fencing";
import { columns, plural, printable } from "../../components/util/text";
import { COULD_NOT_RUN, FOUND_PROBLEM, forThisStack } from "../outcome";
import type { Stack } from "../project/open";
import { applyEdit } from "../project/stack-edit";
import { checkedSecrets } from "../project/state";
import { announce, confirm, knownHost } from "../terminal";

/** Pins the certificates of Redfish BMCs in the stack file. */

/** @throws Error if the BMC doesn't answer. */
export async function fingerprintOf(
  bmc: Pick<Bmc, "address" | "port">,
  seconds: number,
  asker?: Asker,
): Promise<string> {
  const shown = await lookAt(bmc, seconds, asker);
  if ("fingerprint" in shown) return shown.fingerprint;
  throw new Error(
    `BMC ${bmc.address}: expected an answer by Redfish, got none (${printable(shown.problem)}). Fix: check the BMC's address`,
  );
}

/** @returns The file that has it. */
export function pin(stack: Stack, { name }: HostConfig, fingerprint: string): string {
  return applyEdit(() => stack.planHostEdit(name, ["bmc", "fingerprint"], fingerprint)).file;
}

/** `./cloud host trust`. Without names, it replaces no fingerprint. */
export async function trust(stack: Stack, names: readonly string[], yes = false): Promise<number> {
  const state = await stack.lastUpdate();
  const { cloud } = stack.cloudBeforeTls();
  announce(cloud);
  const hosts =
    names.length > 0
      ? [...new Set(names.map((name) => knownHost(cloud, name)))]
      : presentHosts(cloud.hosts).filter(isUnverified);
  const other = hosts.find(({ bmc }) => bmc?.protocol !== "redfish");
  if (other)
    throw new Error(
      `${other.name} has no BMC with Redfish, and so no certificate. Fix: leave it out`,
    );
  // Without a seed, no host has the stack's key, and this machine asks.
  const keys = access(cloud, { seed: randomUUID(), ...checkedSecrets(stack.name, state) });
  const answers = await withSshConfig(cloud, keys, async (config) => {
    if (hosts.length === 0) return [];
    const asker = await askerWith(
      "python3",
      cloud,
      presentHosts(hostsWith(cloud, "controller")),
      config,
    );
    return Promise.allSettled(
      hosts.map(({ bmc }) => fingerprintOf(bmc!, answerSeconds(cloud), asker)),
    );
  });
  const found = answers.flatMap((answer, i) => {
    const host = hosts[i]!;
    if (answer.status === "fulfilled")
      return answer.value === host.bmc!.fingerprint ? [] : { host, shown: answer.value };
    console.error(`error: ${host.name}: ${(answer.reason as Error).message}`);
    return [];
  });
  const code = answers.some(({ status }) => status === "rejected") ? FOUND_PROBLEM : 0;
  if (found.length === 0) {
    if (code === 0) console.log("There is no new certificate to pin.");
    return code;
  }
  const rows = found.map(({ host: { bmc, name }, shown }) => [
    name,
    bmc!.address,
    bmc!.fingerprint ? "changed" : "new",
    shown,
  ]);
  console.log(
    [
      "Compare these SHA-256 fingerprints with those that the BMCs' consoles show:",
      ...columns(rows),
    ].join("\n  "),
  );
  if (!yes && !(await confirm(`Give ${plural(found.length, "BMC")} the password from now on?`)))
    return COULD_NOT_RUN;
  const files = new Set(found.map(({ host, shown }) => pin(stack, host, shown)));
  console.log(
    forThisStack(
      `Commit ${[...files].join(", ")}. For fencing to use it: ./cloud up -s ${stack.name}`,
    ),
  );
  return code;
}
