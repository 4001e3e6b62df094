import type { Configuration } from "../config";
import { DEBIANS_RELEASE } from "../config/release";
import {
  CLOUD,
  type Inputs,
  isOfCloud,
  nameOf,
  type Pending,
  type ResourceState,
  type State,
} from "../core/state";
import type { History } from "../release/history";

/** States from before 0.5.0, and the steps that bring them to today's form. Pure. */

/** The part of `pulumi stack export` that the steps change. */
export interface Deployment {
  readonly resources: readonly ResourceState[];
  readonly pending_operations?: readonly Pending[];
}

/** A step returns its argument if it has nothing to do. */
type Step = (deployment: Deployment, seedRecord: Inputs) => Deployment;

const cloudIn = ({ resources }: Deployment): ResourceState | undefined =>
  resources.find(({ type }) => type === CLOUD);

/** Any of the cloud's resources, which a first `up` creates only after the records. */
const hasHosts = ({ resources }: Deployment): boolean =>
  resources.some((each) => each.custom && isOfCloud(each));

/** Until 0.4, the services were directly below the stack, and the stack exported the cloud's outputs. */
const belowComponent: Step = (deployment) => {
  const isLoose = (each: ResourceState): boolean => isOfCloud(each) && !each.urn.includes(CLOUD);
  if (!deployment.resources.some(isLoose)) return deployment;
  const stack = deployment.resources.find(({ type }) => type === "pulumi:pulumi:Stack")!;
  const prefix = stack.urn.split("::", 2).join("::");
  // An interrupted `up` of 0.4 or 0.5 has moved only some.
  const cloud = cloudIn(deployment) ?? {
    urn: `${prefix}::${CLOUD}::cloud`,
    type: CLOUD,
    custom: false,
    parent: stack.urn,
    outputs: stack.outputs ?? {},
  };
  const within = `${cloud.urn.slice(0, cloud.urn.lastIndexOf("::"))}$`;
  const loose = `${prefix}::openstack-ha:`;
  // A provider's reference begins with its URN.
  const moved = (_key: string, value: unknown): unknown =>
    typeof value === "string" && value.startsWith(loose) && !value.includes(CLOUD)
      ? within + value.slice(`${prefix}::`.length)
      : value;
  const adopted = (each: ResourceState): ResourceState =>
    isLoose(each) && each.parent === stack.urn ? { ...each, parent: cloud.urn } : each;
  const others = deployment.resources.filter((each) => each !== cloud).map(adopted);
  const changed = {
    ...deployment,
    // A parent stands before its children.
    resources: others.toSpliced(others.findIndex(isOfCloud), 0, cloud),
    pending_operations: deployment.pending_operations?.map((each) => ({
      ...each,
      resource: adopted(each.resource),
    })),
  };
  return JSON.parse(JSON.stringify(changed), moved) as Deployment;
};

/**
 * What the cloud's APIs had made was `deletedWith` the first host's machine. Newer engines would replace all of that with the machine,
 * although the databases still have it.
 */
const untied: Step = (deployment) => {
  const { resources } = deployment;
  const machines = resources.filter(
    (each) => isOfCloud(each) && /^(lab-host|libvirt-domain)-/.test(nameOf(each.urn)),
  );
  const backendOf = ({ deletedWith, type }: ResourceState): string | undefined =>
    type.startsWith("openstack:")
      ? machines.find(({ urn }) => urn === deletedWith)?.parent
      : undefined;
  if (!resources.some(backendOf)) return deployment;
  return {
    ...deployment,
    resources: resources.map((each) => {
      const backend = backendOf(each);
      return backend ? { ...each, deletedWith: backend } : each;
    }),
  };
};

const withRecords: Step = (deployment, seedRecord) => {
  const cloud = cloudIn(deployment);
  if (!cloud || !hasHosts(deployment) || cloud.outputs?.seedFingerprints) return deployment;
  const releases: History = { wanted: DEBIANS_RELEASE, oldest: DEBIANS_RELEASE, isMoving: false };
  const configuration = cloud.outputs?.configuration as Configuration | undefined;
  const outputs = {
    releases,
    // An empty record stands for the defaults of that time.
    firstValues: {},
    ...cloud.outputs,
    ...(configuration && { configuration: withMigrationNetwork(configuration) }),
    ...seedRecord,
  };
  return {
    ...deployment,
    resources: deployment.resources.map((each) => (each === cloud ? { ...each, outputs } : each)),
  };
};

/** Before there was a network for it, servers migrated over the management network. */
function withMigrationNetwork(last: Configuration): Configuration {
  if (Object.hasOwn(last.layout, "migration")) return last;
  return {
    ...last,
    layout: { ...last.layout, migration: "management" },
    networks: { ...last.networks, migration: last.networks.management },
    hosts: last.hosts.map((host) => ({
      ...host,
      addresses: { ...host.addresses, migration: host.addresses.management },
    })),
  };
}

/** In this order, each with what it does. */
const STEPS: readonly (readonly [Step, string])[] = [
  [belowComponent, "put the cloud's resources below its component"],
  [untied, "keep the cloud's accounts and networks when a host is reinstalled"],
  [withRecords, "record the cloud's release and its seed"],
];

/** @param seedRecord For the outputs of the cloud's component. */
export function migrateState(
  before: Deployment,
  seedRecord: Inputs,
): { deployment: Deployment; lines: string[] } {
  let deployment = before;
  const lines: string[] = [];
  for (const [step, line] of STEPS) {
    const next = step(deployment, seedRecord);
    if (next !== deployment) lines.push(line);
    deployment = next;
  }
  return { deployment, lines };
}

export function isOlder({ resources }: Pick<State, "resources">): boolean {
  return migrateState({ resources }, {}).lines.length > 0;
}
