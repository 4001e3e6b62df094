import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { type Cloud, type HostConfig, type NetworkName } from "../config";
import { sortedJson } from "../core/document";
import { bmcFencing } from "./fencing";
import { connection, localCommand, createdNics } from "./created";
import { asRebuilt, type BackendArgs, type Host } from "../core/host";
import { leastMemoryMiB } from "./memory";
import { imageName, imageSpecs, needsImage } from "./lab-image";
import { scriptCommand } from "../util/paths";
import { ownerRecord } from "./lab-owner";
import { createdPort, EXTERNAL, hasExternal, ownNetworks } from "../config/layout";
import { isVersion6 } from "../config/spans";

/** Logs, database and queues of a lab host; its packages are in the shared image. */
const HOST_DISK_MIB = 2048;

const LAB = scriptCommand("lab/lab");

/**
 * Hosts as system containers on the machine that Pulumi runs on, each with a BMC that speaks IPMI. After this they are
 * hosts like any other: reached over SSH, fenced through their BMC. The work is done by scripts/lab/lab.
 */
export class Lab extends pulumi.ComponentResource {
  readonly hosts: readonly Host[];

  constructor(name: string, args: BackendArgs, opts?: pulumi.ComponentResourceOptions) {
    super("openstack-ha:hosts:Lab", name, {}, opts);

    const { cloud } = args;
    const machine = this.run("machine", `setup && ${LAB} preflight`, machineSpec(cloud));
    const network = this.run(
      "network",
      "network",
      { ...networkSpec(cloud), ...ownerRecord(pulumi.getProject()) },
      [machine],
      "network --delete",
    );
    const images = new Map(
      [...imageSpecs(cloud, args.secrets)].map(([image, environment]) => [
        image,
        localCommand(
          this,
          `lab-image-${image}`,
          {
            create: `${LAB} image`,
            environment,
            dependsOn: [machine],
          },
          // A new image takes minutes, and never changes a host that exists.
          needsImage(image, cloud, args.known) ? {} : { ignoreChanges: ["environment"] },
        ),
      ]),
    );

    this.hosts = cloud.hosts.map((host) => {
      const image = images.get(imageName(host)) as pulumi.Resource;
      const disks = host.roles.includes("storage")
        ? [this.run(`disk-${host.name}`, "disk", diskSpec(cloud, host), [network], "disk --delete")]
        : [];
      const container = this.host(args, host, [network, image, ...disks]);
      return {
        ...host,
        nics: createdNics(cloud),
        confinesGuests: false,
        up: [container],
        machine: container,
        connection: connection(args, host),
        ...(host.bmc ? { fencing: bmcFencing(cloud, host.name, host.bmc) } : {}),
      };
    });
    this.registerOutputs({});
  }

  private host(args: BackendArgs, host: HostConfig, dependsOn: pulumi.Resource[]): pulumi.Resource {
    const { cloud, secrets } = args;
    const spec = pulumi
      .unsecret(secrets.publicKey("ssh-deployer"))
      .apply((key) => sortedJson(hostSpec(cloud, host, key)));
    const stdin = pulumi
      .all([secrets.value(`ssh-host-${host.name}`), secrets.value("pacemaker-bmc")])
      .apply(([hostKey, bmcPassword]) => sortedJson({ hostKey, bmcPassword }));
    return localCommand(
      this,
      `lab-host-${host.name}`,
      {
        create: `${LAB} host`,
        delete: `${LAB} host --delete`,
        environment: { LAB_SPEC: spec },
        stdin: pulumi.secret(stdin),
        dependsOn,
      },
      // Its name and its addresses are free only when the old one is gone.
      { ...asRebuilt(host), deleteBeforeReplace: true },
    );
  }

  private run(
    name: string,
    verb: string,
    spec: object,
    dependsOn: pulumi.Resource[] = [],
    remove?: string,
  ): pulumi.Resource {
    return localCommand(this, `lab-${name}`, {
      create: `${LAB} ${verb}`,
      ...(remove ? { delete: `${LAB} ${remove}` } : {}),
      environment: { LAB_SPEC: sortedJson(spec) },
      dependsOn,
    });
  }
}

/** Names of interfaces carry it, and have 15 characters. */
function tag(cloud: Cloud): string {
  return `l${createHash("sha256").update(cloud.stack).digest("hex").slice(0, 3)}`;
}

function networks(cloud: Cloud): object {
  // The machine itself is on the networks that its people use; tunnel and storage are the hosts' own.
  const machineIsOn: readonly NetworkName[] = [
    "management",
    "external",
    cloud.layout.api,
    cloud.layout.external,
  ];
  return Object.fromEntries(
    ownNetworks(cloud).map((name) => [
      name,
      {
        cidr: cloud.networks[name].cidr,
        mtu: cloud.networks[name].mtu,
        ...(machineIsOn.includes(name) ? { address: cloud.lab.machineAddresses[name] } : {}),
        ...(name !== "tunnel" && name === cloud.layout.tunnel ? { tunnel: true } : {}),
        ...(name !== "external" && name === cloud.layout.external && hasExternal(cloud)
          ? { provider: true }
          : {}),
      },
    ]),
  );
}

/** A bridge for each further physical network. The machine is the gateway of its flat network. */
function wires(cloud: Cloud): object {
  return Object.fromEntries(
    cloud.physicalNetworks
      .filter(({ name }) => name !== EXTERNAL)
      .map(({ mtu, name }) => {
        const flat = cloud.providerNetworks.find(
          (each) => each.physicalNetwork === name && !each.vlan,
        );
        const subnet = flat?.subnets.find(({ cidr, gateway }) => gateway && !isVersion6(cidr));
        return [createdPort(cloud, name), { mtu, cidr: subnet?.cidr, address: subnet?.gateway }];
      }),
  );
}

/** MiB of all hosts. */
function memoryMiB(cloud: Cloud): number {
  return cloud.hosts.reduce((sum, host) => sum + leastMemoryMiB(cloud, host), 0);
}

function machineSpec(cloud: Cloud): object {
  return {
    name: cloud.stack,
    tag: tag(cloud),
    hosts: cloud.hosts.length,
    memoryMiB: Math.ceil(memoryMiB(cloud) / cloud.hosts.length),
    diskMiB: HOST_DISK_MIB,
    networks: { ...networks(cloud), ...wires(cloud) },
  };
}

function networkSpec(cloud: Cloud): object {
  return {
    name: cloud.stack,
    tag: tag(cloud),
    networks: { ...networks(cloud), ...wires(cloud) },
    ...(cloud.lab.uplink && { uplink: true }),
  };
}

function diskSpec(cloud: Cloud, { name }: HostConfig): object {
  return { lab: cloud.stack, name, sizeGiB: cloud.ceph.osdFileGiB };
}

function hostSpec(cloud: Cloud, host: HostConfig, authorizedKey: string): object {
  return {
    lab: cloud.stack,
    name: host.name,
    role: imageName(host),
    id: host.id,

    addresses: Object.fromEntries(ownNetworks(cloud).map((name) => [name, host.addresses[name]])),
    // So that a changed network is applied to the host too; the lab reads it from its own descriptor.
    networks: Object.fromEntries(
      ownNetworks(cloud).map((name) => [
        name,
        { prefix: cloud.networks[name].prefix, mtu: cloud.networks[name].mtu },
      ]),
    ),
    bmc: {
      address: host.bmc?.address,
      port: host.bmc?.port,
      user: host.bmc?.user,
      postSeconds: cloud.lab.postSeconds,
    },
    authorizedKey,
  };
}
