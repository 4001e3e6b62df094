import { PolicyPack, type PolicyResource } from "@pulumi/policy";
import type { Judged } from "../components/core/rule";
import { documentOf } from "../plan/plan";
import { judged, lacking, RULES, violations } from "../components/guards/rules";
import { CLOUD, withoutBundles } from "../components/core/state";
import { RUNNER, withoutSudo } from "../components/core/document";
import { SHARED } from "../components/core/shared";
import { hasOwnPassphrase } from "../components/guards/machine";
import type { Cloud } from "../components/config";

/** The rules as a policy pack, for `pulumi preview --policy-pack policy`. The program checks the same rules itself. */
new PolicyPack("openstack-ha", {
  policies: RULES.map((rule) => ({
    name: rule.name,
    description: rule.demand,
    enforcementLevel: rule.severity,
    remediationSteps: rule.fix,
    validateStack: ({ resources }, report) => {
      for (const { message } of violations(ofPlan(resources), [rule])) report(message);
    },
  })),
});

function ofPlan(resources: readonly PolicyResource[]): Judged {
  const cloud = resources.find(({ type }) => type === CLOUD)?.props.configuration as
    Cloud | undefined;
  if (!cloud) throw lacking("the cloud's configuration");
  // Pulumi throws for an unknown value, so only the input of a step or of the shared texts is read.
  const states = resources
    .filter(({ name, props }) => name === SHARED || withoutSudo(props.create) === RUNNER)
    .map(({ props, type, urn }) => ({
      type,
      urn,
      inputs: { create: props.create as unknown, stdin: props.stdin as unknown },
    }));
  const documents = withoutBundles(states).flatMap((each) => documentOf(each) ?? []);
  return judged(cloud, documents, hasOwnPassphrase(cloud.stack));
}
