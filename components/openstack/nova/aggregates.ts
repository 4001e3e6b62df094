import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { MARK, zonesOf } from "../../config/groups";
import type { StagePlan } from "../../core/service";
import { vipUrl } from "../../core/url";
import { keystoneUrl } from "../oslo";
import { PLACEMENT_PORT } from "../placement/placement";
import { novaProperties, traitOf } from "./groups";

/** Nova's host aggregates: one for each availability zone and compute group. */

interface Aggregate {
  readonly name: string;
  readonly hosts: readonly HostConfig[];
  /** The mark's value is `zone`, or the trait that its hosts get. */
  readonly metadata: Readonly<Record<string, string>>;
}

function aggregates(cloud: Cloud): Aggregate[] {
  const hosts = hostsWith(cloud, "compute");
  return [
    ...zonesOf(cloud).map((zone) => ({
      name: `zone-${zone}`,
      hosts: hosts.filter(({ availabilityZone }) => availabilityZone === zone),
      metadata: { [MARK]: "zone", availability_zone: zone },
    })),
    ...cloud.computeGroups.map(({ exclusive, name, properties }) => ({
      name,
      hosts: hosts.filter(({ groups }) => groups?.includes(name)),
      metadata: {
        [MARK]: traitOf(name),
        ...novaProperties(properties, exclusive ? name : undefined),
      },
    })),
  ].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** A step, because the provider can't take a host out of one zone before it puts it into the next. */
export function aggregatesStage(port: number): StagePlan {
  return {
    // Nova has to know a new host, and a drained one has to be empty.
    afterAll: ["nova-compute.start", "nova.evacuate"],
    content: ({ cloud }) => {
      const all = aggregates(cloud);
      return {
        params: {
          compute: vipUrl(cloud, "internal", port, "/v2.1"),
          identity: keystoneUrl(cloud, "internal"),
          mark: MARK,
          members: all.flatMap(({ hosts, name }) =>
            hosts.map((host) => `${name} ${host.name} ${host.state}`),
          ),
          placement: vipUrl(cloud, "internal", PLACEMENT_PORT),
          properties: all.flatMap(({ metadata, name }) =>
            Object.entries(metadata)
              .map((pair) => `${name} ${pair.join("=")}`)
              .sort(),
          ),
        },
        secrets: ["nova"],
        script: "nova/aggregates.sh",
        timeout: 1200,
      };
    },
  };
}
