import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import type { Context } from "../core/context";
import { images } from "./images";
import { allFlavors } from "./scs";
import { novaProperties } from "./nova/groups";
import { tpmSpecs } from "./nova-compute/tpm";
import { apiOptions } from "./registration";

import { EXTERNAL, hasExternal } from "../config/layout";
import { volumeTypes } from "../config/backends";

/** No limit. */
const UNLIMITED = -1;

/**
 * What is in the cloud from the first day: a test image, flavors, the external network, a volume type, and a project to
 * try it with. Made through the cloud's API, and switched off by `content.enabled`.
 */
export class Content extends pulumi.ComponentResource {
  readonly externalNetworkId: pulumi.Output<string> | undefined;
  /** Ids of what a first server needs. */
  readonly ids: readonly pulumi.Output<string>[];

  /** @param apis Steps after which the APIs work. */
  constructor(context: Context, apis: readonly pulumi.Resource[]) {
    super("openstack-ha:openstack:Content", "content", {}, context.inCloud);

    const { cloud } = context;
    const options = apiOptions(this, context, "content", apis);

    const flavors = this.flavors(cloud, options);
    const subnets = hasExternal(cloud) ? [this.externalNetwork(cloud, options)] : [];
    this.externalNetworkId = subnets[0]?.networkId;
    this.ids = [
      ...images(context, this, options),
      ...flavors,
      ...subnets,
      ...volumeTypes(cloud).map((name) => this.volumeType(name, options)),
    ].map(({ id }) => id);
    this.demo(context, options);
    this.registerOutputs({});
  }

  private flavors(cloud: Cloud, options: pulumi.CustomResourceOptions): pulumi.CustomResource[] {
    return allFlavors(cloud.content).map(({ name, vcpus, ramMiB, diskGiB, extraSpecs, group }) => {
      const specs = { ...tpmSpecs(cloud), ...novaProperties(extraSpecs, group) };
      return new openstack.compute.Flavor(
        `content-flavor-${name}`,
        {
          name,
          vcpus,
          ram: ramMiB,
          disk: diskGiB,
          isPublic: true,
          ...(extraSpecs || Object.keys(specs).length > 0 ? { extraSpecs: specs } : {}),
        },
        { ...options, deleteBeforeReplace: true },
      );
    });
  }

  private externalNetwork(
    cloud: Cloud,
    options: pulumi.CustomResourceOptions,
  ): openstack.networking.Subnet {
    const { external } = cloud.networks;
    const network = new openstack.networking.Network(
      "content-network-external",
      {
        name: "external",
        adminStateUp: true,
        external: true,
        segments: [{ networkType: "flat", physicalNetwork: EXTERNAL }],
      },
      options,
    );
    return new openstack.networking.Subnet(
      "content-subnet-external",
      {
        name: "external",
        networkId: network.id,
        allocationPools: [cloud.content.floatingPool],
        cidr: external.cidr,
        enableDhcp: false,
        ...(external.gateway ? { gatewayIp: external.gateway } : { noGateway: true }),
        ipVersion: 4,
      },
      options,
    );
  }

  private volumeType(name: string, options: pulumi.CustomResourceOptions): pulumi.CustomResource {
    return new openstack.blockstorage.VolumeTypeV3(
      `content-volume-type-${name}`,
      { name, extraSpecs: { volume_backend_name: name }, isPublic: true },
      options,
    );
  }

  /** A project with limits. */
  private demo({ cloud }: Context, options: pulumi.CustomResourceOptions): void {
    const { cores, floatingips, gigabytes, instances, ramMiB, volumes } = cloud.content.quotas;
    const project = new openstack.identity.Project(
      "content-project-demo",
      { name: "demo", description: "To try the cloud with" },
      options,
    );
    const projectId = project.id;
    new openstack.compute.QuotaSetV2(
      "content-quota-compute",
      { projectId, cores, instances, keyPairs: 100, ram: ramMiB },
      options,
    );
    new openstack.networking.QuotaV2(
      "content-quota-network",
      {
        projectId,
        floatingip: floatingips,
        network: 100,
        port: 500,
        router: 10,
        securityGroup: 100,
        securityGroupRule: 1000,
        subnet: 100,
      },
      options,
    );
    if (volumeTypes(cloud).length === 0) return;
    new openstack.blockstorage.QuoteSetV3(
      "content-quota-volume",
      // What is left out would be none at all.
      {
        projectId,
        backupGigabytes: UNLIMITED,
        backups: UNLIMITED,
        gigabytes,
        groups: 10,
        perVolumeGigabytes: UNLIMITED,
        snapshots: volumes,
        volumes,
      },
      options,
    );
  }
}
