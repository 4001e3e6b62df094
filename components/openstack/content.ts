import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import * as command from "@pulumi/command";
import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import type { Context } from "../core/deploy";
import { sortedJson } from "../core/document";
import { SUITE } from "../hosts/created";
import { formerTestImages } from "./former-image";
import { novaProperties } from "./nova/groups";
import { apiOptions } from "./registration";
import { scriptCommand, scriptPath } from "../core/paths";
import { inDatabases } from "./databases";
import { EXTERNAL, hasExternal } from "../config/layout";
import { volumeTypes } from "../config/backends";

/** Where the test image is built. */
const GUEST = scriptPath("guest");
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
    const images = cloud.content.testImage
      ? (formerTestImages(context.journal, options) ?? [this.testImage(cloud, options)])
      : [];
    const flavors = this.flavors(cloud, options);
    const subnets = hasExternal(cloud) ? [this.externalNetwork(cloud, options)] : [];
    this.externalNetworkId = subnets[0]?.networkId;
    this.ids = [
      ...images,
      ...flavors,
      ...subnets,
      ...volumeTypes(cloud).map((name) => this.volumeType(name, options)),
    ].map(({ id }) => id);
    this.demo(context, options);
    this.registerOutputs({});
  }

  /** Debian's kernel with a root of a few MiB. */
  private testImage(cloud: Cloud, options: pulumi.CustomResourceOptions): pulumi.CustomResource {
    const spec = sortedJson({ suite: SUITE, user: "debian" });
    const key = guestKey(spec);
    // The same on every machine that makes a plan; a link to the cache on the one that builds it.
    const folder = `.cloud/${cloud.stack}/guest-${key}`;
    const guest = new command.local.Command(
      "content-guest",
      {
        create: `${scriptCommand("guest/provide")} ${folder}`,
        environment: { GUEST_SPEC: spec, GUEST_KEY: key },
        addPreviousOutputInEnv: false,
      },
      { parent: this, customTimeouts: { create: "20m", update: "20m" } },
    );
    const apis = options.dependsOn as pulumi.Resource[];
    return new openstack.images.Image(
      inDatabases(cloud, "content-image-test"),
      {
        name: "test",
        containerFormat: "bare",
        diskFormat: "raw",
        localFilePath: `${folder}/disk.raw`,
        visibility: "public",
      },
      // Its name is free only when the one before it is gone.
      { ...options, dependsOn: [guest, ...apis], deleteBeforeReplace: true },
    );
  }

  private flavors(cloud: Cloud, options: pulumi.CustomResourceOptions): pulumi.CustomResource[] {
    return cloud.content.flavors.map(
      ({ name, vcpus, ramMiB, diskGiB, extraSpecs, group }) =>
        new openstack.compute.Flavor(
          `content-flavor-${name}`,
          {
            name,
            vcpus,
            ram: ramMiB,
            disk: diskGiB,
            isPublic: true,
            ...((extraSpecs ?? group) ? { extraSpecs: novaProperties(extraSpecs, group) } : {}),
          },
          { ...options, deleteBeforeReplace: true },
        ),
    );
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

/** Changes with all that decides what is in the image. */
function guestKey(spec: string): string {
  const hash = createHash("sha256").update(spec);
  const files = fs.readdirSync(GUEST, { recursive: true, encoding: "utf8" });
  for (const file of files.filter((each) => !each.endsWith(".md")).sort()) {
    const full = path.join(GUEST, file);
    if (fs.statSync(full).isFile()) hash.update(`${file}\0`).update(fs.readFileSync(full));
  }
  return hash.digest("hex").slice(0, 12);
}
