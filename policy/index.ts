import * as fs from "node:fs";
import * as path from "node:path";
import { PolicyPack, type PolicyResource } from "@pulumi/policy";
import { documentOf } from "../plan/plan";
import { type Judged, RULES, violations } from "../components/guards/rules";

/** Pulumi's policy pack of the rules, judged at the end of a preview or an update. */
new PolicyPack("openstack-ha", {
  policies: RULES.map((rule) => ({
    name: rule.name,
    description: rule.demand,
    enforcementLevel: rule.severity,
    remediationSteps: rule.fix,
    validateStack: ({ resources }, report) => {
      for (const { message } of violations(judged(resources), [rule])) report(message);
    },
  })),
});

function judged(resources: readonly PolicyResource[]): Judged {
  const stack = resources.find(({ type }) => type === "pulumi:pulumi:Stack");
  const hosts = (stack?.props.hosts ?? {}) as Record<string, Omit<Judged["hosts"][number], "name">>;
  const { PULUMI_CONFIG_PASSPHRASE: passphrase, PULUMI_CONFIG_PASSPHRASE_FILE: file = "" } =
    process.env;
  return {
    lab: resources.some(({ type }) => type === "openstack-ha:hosts:Lab"),
    hosts: Object.entries(hosts).map(([name, host]) => ({ ...host, name })),
    documents: resources.flatMap(({ props }) => documentOf({ inputs: props }) ?? []),
    ownPassphrase:
      !usesPassphrase(stack?.urn.split(":")[2]) ||
      (passphrase === undefined ? !file.endsWith("/openstack-ha/passphrase") : passphrase !== ""),
  };
}

/** With a key service, a stack's file has no salt. */
function usesPassphrase(stack = ""): boolean {
  const file = path.join(__dirname, "..", `Pulumi.${stack}.yaml`);
  return fs.existsSync(file) && /^encryptionsalt:/m.test(fs.readFileSync(file, "utf8"));
}
