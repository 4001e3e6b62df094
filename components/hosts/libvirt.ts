import { createHash } from "node:crypto";
import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
// @pulumi/libvirt, by its path: it is not on npm, so this package carries it.
import * as libvirt from "../../sdks/libvirt";
import {
  type Cloud,
  type HostConfig,
  type Hypervisor,
  type NetworkName,
  networkNames,
} from "../config";
import { HYPERVISOR_IS_ON } from "../config/libvirt";
import { versionInSeed } from "../secrets/versions";
import { readScript, scriptFile, sortedJson } from "../core/document";
import { base } from "./base/base";
import { virshFencing } from "./fencing";
import { connection, localCommand, NICS, SUITE, createdNics } from "./created";
import { asRebuilt, type BackendArgs, type Fencing, type Host } from "../core/host";
import type { Inputs } from "../core/state";
import { supervised } from "./supervisor";
import { scriptCommand } from "../util/paths";
import { needsWatchdog } from "../config/fencing";
import { createdPort, EXTERNAL, ownNetworks } from "../config/layout";

const GIB = 1024 ** 3;

/** Attempts to reach a host that boots for the first time, up to 5 s apart: 15 minutes, for one without KVM. */
const BOOT_ATTEMPTS = 180;
/** For those attempts, and as long for cloud-init. */
const BOOT_SECONDS = 1800;

/** Resources that the hosts on one hypervisor share. */
interface Ground {
  readonly hypervisor: Hypervisor;
  readonly provider: libvirt.Provider;
  readonly pool: libvirt.Pool;
  readonly base: libvirt.Volume;
  /** Deletes what is left in the pool, after all volumes are gone. */
  readonly sweep: pulumi.Resource;
  /** Empty where the network is a bridge that was there. */
  readonly networks: Readonly<Partial<Record<NetworkName, libvirt.Network>>>;
}

/**
 * Hosts as virtual machines, on one hypervisor or spread over several. After this they are hosts like any other: reached
 * over SSH, fenced through the hypervisor that they stand on.
 *
 * A changed option never recreates a host: the preview refuses what cannot be changed in place (see docs/libvirt.md). To
 * recreate a host, raise its `rebuild`.
 */
export class Libvirt extends pulumi.ComponentResource {
  readonly hosts: readonly Host[];

  constructor(
    name: string,
    private readonly args: BackendArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("openstack-ha:hosts:Libvirt", name, {}, opts);

    const { cloud } = args;
    const machine = localCommand(this, "libvirt-machine", { create: scriptCommand("vm/machine") });
    const image = this.image(machine);
    // A refusal comes before anything else is touched, so everything waits for every host's.
    const plans = new Map(cloud.hosts.map((host) => [host.name, this.plan(host, machine)]));
    const grounds = new Map(
      cloud.libvirt.hypervisors.map((hypervisor) => [
        hypervisor.name,
        this.ground(hypervisor, image, [...plans.values()]),
      ]),
    );
    this.hosts = cloud.hosts.map((host) =>
      this.host(host, grounds.get(hypervisorOf(cloud, host).name) as Ground),
    );
    this.registerOutputs({});
  }

  /** The path or URL of the image; built, where none is named. */
  private image(machine: pulumi.Resource): pulumi.Input<string> {
    const { image } = this.args.cloud.libvirt;
    if (image !== undefined) return image;
    const built = localCommand(this, "libvirt-image", {
      create: scriptCommand("vm/build"),
      environment: imageEnvironment(),
      dependsOn: [machine],
    });
    // There is no text if `--target` or `--exclude` leaves the build out.
    return built.stdout.apply((text: string | undefined) => text?.trim().split("\n").at(-1) ?? "");
  }

  private plan(host: HostConfig, machine: pulumi.Resource): pulumi.Resource {
    return localCommand(
      this,
      `libvirt-plan-${host.name}`,
      {
        // What the first run looks at is there later, and is ours.
        create: `${scriptCommand("vm/host")} plan`,
        update: "true",
        environment: { VM_SPEC: sortedJson(hostSpec(this.args, host)) },
        dependsOn: [machine],
      },
      { hooks: { beforeUpdate: [refuseLoss()] } },
    );
  }

  private ground(
    hypervisor: Hypervisor,
    image: pulumi.Input<string>,
    plans: pulumi.Resource[],
  ): Ground {
    const { cloud } = this.args;
    const { name, uri } = hypervisor;
    const provider = new libvirt.Provider(`libvirt-${name}`, { uri }, { parent: this });
    const opts = { parent: this, provider, dependsOn: plans };
    const pool = new libvirt.Pool(
      `libvirt-pool-${name}`,
      {
        name: cloud.stack,
        type: "dir",
        target: { path: `${cloud.libvirt.pool}/${cloud.stack}` },
      },
      opts,
    );
    const sweep = localCommand(this, `libvirt-sweep-${name}`, {
      create: "true",
      delete: `${scriptCommand("vm/host")} sweep`,
      environment: { VM_SPEC: sortedJson({ uri, pool: cloud.stack }) },
      dependsOn: [pool],
    });
    const key = digest(cloud.libvirt.image ?? sortedJson(imageSpec()) + scriptFile("vm/build"));
    const base = new libvirt.Volume(
      `libvirt-base-${name}-${key}`,
      { name: `base-${key}.qcow2`, pool: pool.name, source: image },
      // Where the file was when it was sent says nothing about the volume. Disks of earlier hosts stand on it, so a
      // newer image leaves it; the sweep takes it away in the end.
      { ...opts, dependsOn: [sweep], ignoreChanges: ["source"], retainOnDelete: true },
    );
    const networks = Object.fromEntries(
      ownNetworks(cloud)
        .filter((network) => hypervisor.bridges[network] === undefined)
        .map((network) => [
          network,
          new libvirt.Network(
            `libvirt-network-${name}-${network}`,
            networkArgs(cloud, network),
            opts,
          ),
        ]),
    );
    return { hypervisor, provider, pool, base, sweep, networks };
  }

  private host(host: HostConfig, ground: Ground): Host {
    const { cloud } = this.args;
    const { hypervisor, provider, pool, base } = ground;
    const spec = hostSpec(this.args, host);
    // A host that is rebuilt has another first disk, and other settings for its first boot, under other names.
    const suffix = spec.rebuild === 1 ? host.name : `${host.name}-${spec.rebuild}`;
    const opts = { parent: this, provider };
    // Sizes change in place, by scripts/vm/host: to the provider each would be another disk.
    const disk = { ...opts, dependsOn: [ground.sweep], ignoreChanges: ["size", "baseVolumeId"] };
    const root = new libvirt.Volume(
      `libvirt-root-${suffix}`,
      {
        name: `root-${suffix}.qcow2`,
        pool: pool.name,
        baseVolumeId: base.id,
        size: (spec.disksGiB.vda as number) * GIB,
      },
      disk,
    );
    const store =
      spec.disksGiB.sda === undefined
        ? undefined
        : new libvirt.Volume(
            `libvirt-store-${host.name}`,
            {
              name: `store-${host.name}.qcow2`,
              pool: pool.name,
              format: "qcow2",
              size: spec.disksGiB.sda * GIB,
            },
            disk,
          );
    const seed = new libvirt.CloudInitDisk(
      `libvirt-seed-${suffix}`,
      {
        name: `seed-${suffix}.iso`,
        pool: pool.name,
        metaData: sortedJson({
          "instance-id": `${cloud.stack}-${suffix}`,
          "local-hostname": host.name,
        }),
        networkConfig: sortedJson(spec.network),
        userData: this.userData(host),
      },
      // Only a first boot reads it. The plan says when it would have to change; see `loss`.
      {
        ...opts,
        dependsOn: [ground.sweep],
        ignoreChanges: ["metaData", "networkConfig", "userData"],
      },
    );
    const domain = new libvirt.Domain(
      `libvirt-domain-${host.name}`,
      {
        name: spec.domain,
        type: spec.type,
        ...(hypervisor.kvm ? { cpu: { mode: "host-passthrough" } } : {}),
        vcpu: spec.vcpus,
        memory: spec.memoryMiB,
        autostart: true,
        cloudinit: seed.id,
        disks: [
          { volumeId: root.id },
          ...(store ? [{ volumeId: store.id, scsi: true, wwn: wwn(cloud, host) }] : []),
        ],
        networkInterfaces: ports(cloud, host).map(({ bridge, network, mac }) => {
          const own = network && ground.networks[network];
          return own ? { networkId: own.id, mac } : { bridge: bridge!, mac };
        }),
        consoles: [{ type: "pty", targetPort: "0", targetType: "serial" }],
        // Without this the provider asks for spice, which few have; a socket is for root alone.
        graphics: { type: "vnc", listenType: "socket", autoport: true },
      },
      // Changed disks alone do not replace the domain; `rebuild` does. The old one goes first, because the name is unique.
      {
        ...opts,
        deleteBeforeReplace: true,
        ignoreChanges: ["memory", "vcpu"],
        ...asRebuilt(host),
      },
    );
    const size = localCommand(
      this,
      `libvirt-size-${host.name}`,
      {
        create: `${scriptCommand("vm/host")} size`,
        environment: { VM_SPEC: sortedJson({ ...sizeSpec(spec), ...watchdogSpec(cloud, host) }) },
        dependsOn: [domain],
      },
      { deletedWith: domain },
    );
    const access = connection(this.args, host);
    const work = {
      name: `libvirt-boot-${host.name}`,
      seconds: BOOT_SECONDS * cloud.timeFactor,
      usesRunner: false,
      awaitsBoot: true,
    };
    const boot = new command.remote.Command(
      work.name,
      {
        connection: { ...access, dialErrorLimit: BOOT_ATTEMPTS },
        create: "sh -s",
        stdin: `# ${spec.disksGiB.vda} GiB, built ${spec.rebuild} times\n${readScript("vm/boot.sh")}`,
        addPreviousOutputInEnv: false,
      },
      supervised({ name: host.name, connection: access }, work, {
        parent: this,
        dependsOn: [size],
        deletedWith: domain,
        replaceWith: [domain],
      }),
    );
    return {
      ...host,
      nics: createdNics(cloud),
      confinesGuests: true,
      disks: store ? [`/dev/disk/by-id/wwn-0x${wwn(cloud, host)}`] : [],
      up: [boot],
      machine: domain,
      connection: access,
      fencing: hypervisorFencing(cloud, host),
    };
  }

  /** Secret, because it holds the host's SSH key. Anyone who can read the storage pool has the key, too. */
  private userData(host: HostConfig): pulumi.Output<string> {
    const { cloud, secrets } = this.args;
    const key = `ssh-host-${host.name}` as const;
    return pulumi
      .all([secrets.value(key), secrets.publicKey(key), secrets.publicKey("ssh-deployer")])
      .apply(
        ([hostKey, hostPublicKey, deployer]) =>
          `#cloud-config\n${sortedJson({
            ...aptConfig(cloud),
            disable_root: false,
            ssh_authorized_keys: [deployer],
            ssh_deletekeys: true,
            ssh_keys: { ed25519_private: hostKey, ed25519_public: hostPublicKey },
            ssh_pwauth: false,
            users: [],
          })}`,
      );
  }
}

/** For cloud-init. Debian's images have their sources in debian.sources, and ours in sources.list. */
function aptConfig({ libvirt: { aptSources } }: Cloud): object {
  if (aptSources.length === 0) return {};
  return {
    apt: { preserve_sources_list: true },
    write_files: [
      { path: "/etc/apt/sources.list", content: `${aptSources.join("\n")}\n` },
      { path: "/etc/apt/sources.list.d/debian.sources", content: "" },
    ],
  };
}

/** The hypervisor that a host runs on. config/ has checked that there is one. */
export function hypervisorOf(cloud: Cloud, host: Pick<HostConfig, "failureDomain">): Hypervisor {
  const { hypervisors } = cloud.libvirt;
  return (hypervisors.find(({ failureDomains }) => failureDomains.includes(host.failureDomain)) ??
    hypervisors[0]) as Hypervisor;
}

/** What is planned of a host, for scripts/vm/host and for reviewers. */
export type HostSpec = ReturnType<typeof hostSpec>;

export function hypervisorFencing(cloud: Cloud, host: HostConfig): Fencing {
  return virshFencing(cloud, hypervisorOf(cloud, host), hostSpec({ cloud }, host).domain);
}

export function hostSpec({ cloud }: { cloud: Cloud }, host: HostConfig) {
  const { sizes, storeDiskGiB, pool } = cloud.libvirt;
  const { name, uri, kvm } = hypervisorOf(cloud, host);
  const roleSizes = host.roles.map((role) => sizes[role]);
  const most = (key: "vcpus" | "diskGiB"): number =>
    Math.max(...roleSizes.map((each) => each[key]));
  /** By the name that the hypervisor has for the disk. */
  const disksGiB: Readonly<Record<string, number>> = {
    vda: most("diskGiB"),
    ...(host.roles.includes("storage") ? { sda: storeDiskGiB } : {}),
  };
  return {
    uri,
    hypervisor: name,
    pool: `${pool}/${cloud.stack}`,
    domain: `${cloud.stack}-${host.name}`,
    type: kvm ? "kvm" : "qemu",
    vcpus: most("vcpus"),
    memoryMiB: roleSizes.reduce((sum, each) => sum + each.memoryMiB, 0),
    disksGiB,
    rebuild: host.rebuild,
    // What its ports are on: a bridge, or a network that is made.
    networks: Object.fromEntries(
      ports(cloud, host).map(({ bridge, network, nic }) => [
        network ?? nic,
        bridge ?? madeNetwork(cloud, network!),
      ]),
    ) as Record<string, string>,
    network: networkConfig(cloud, host),
    // Versions of the keys that a first boot is given.
    keys: Object.fromEntries(
      ["ssh-deployer", `ssh-host-${host.name}`].map((key) => [key, versionInSeed(cloud, key)]),
    ),
  };
}

/** The part of the plan that is made so in place. A rebuilt host is measured again. */
function sizeSpec({ uri, domain, vcpus, memoryMiB, disksGiB, rebuild }: HostSpec): object {
  return { uri, domain, vcpus, memoryMiB, disksGiB, rebuild };
}

/** SBD needs a watchdog device, which the provider can't declare. */
function watchdogSpec(cloud: Cloud, host: HostConfig): object {
  return needsWatchdog(cloud, host) ? { watchdog: true } : {};
}

/**
 * Why a host cannot get from one plan to the next without losing what it holds; undefined where it can.
 *
 * What is not named here is either made so in place (larger disks, memory, processors) or a first boot's matter, which
 * a rebuild brings with it.
 */
export function loss(host: string, before: HostSpec, next: HostSpec): string | undefined {
  const rebuilt = next.rebuild !== before.rebuild;
  const text = (value: unknown): string => (typeof value === "string" ? value : sortedJson(value));
  const changed = (key: keyof HostSpec): boolean => text(before[key]) !== text(next[key]);
  const stays = (["hypervisor", "uri", "pool"] as const).find(changed);
  if (stays) {
    return `host ${host}: its ${stays} can't change from ${before[stays]} to ${next[stays]}, because its disks stay where they are. Fix: undo the change, or remove the host and add it again`;
  }
  const network = networkNames.find((each) => before.networks[each] !== next.networks[each]);
  if (network && [before, next].some(({ networks }) => networks[network]?.startsWith(MADE))) {
    return `host ${host}: the ${network} network can't change from ${before.networks[network] ?? "none"} to ${next.networks[network] ?? "none"}, because libvirt sets that only when it creates the network. Fix: undo the change, or run ./cloud destroy, then ./cloud up`;
  }
  const smaller = Object.entries(before.disksGiB).find(
    ([disk, gib]) => (next.disksGiB[disk] ?? 0) < gib && !(rebuilt && disk === "vda"),
  );
  if (smaller) {
    const [disk, gib] = smaller;
    return `host ${host}: its disk ${disk} can't shrink from ${gib} to ${next.disksGiB[disk] ?? 0} GiB, because data would be lost. Fix: undo the change`;
  }
  const added = Object.keys(next.disksGiB).find((disk) => !(disk in before.disksGiB));
  const first =
    added === undefined
      ? (["networks", "network", "keys", "type"] as const).find(changed)
      : undefined;
  if (!rebuilt && (added !== undefined || first !== undefined)) {
    const what = added === undefined ? FIRST_BOOT[first!] : `a disk ${added}`;
    return `host ${host}: changing ${what} needs a reinstallation. Fix: set its rebuild to ${next.rebuild + 1}, which empties the root disk`;
  }
  return undefined;
}

const FIRST_BOOT = {
  networks: "the bridges of its interfaces",
  network: "its interfaces or addresses",
  keys: "its SSH keys",
  type: "its type of processor",
};

let refusal: pulumi.ResourceHook | undefined;

/** Refuse, in the preview too, what `loss` finds. Made on first use, because it speaks to the engine. */
function refuseLoss(): pulumi.ResourceHook {
  refusal ??= new pulumi.ResourceHook(
    "openstack-ha-libvirt-refuse-loss",
    ({ name, oldInputs, newInputs }) => {
      const reason = machineLoss(name, oldInputs, newInputs);
      if (reason !== undefined) throw new pulumi.RunError(reason);
    },
    { onDryRun: true },
  );
  return refusal;
}

/** `loss` for the former and the next inputs of a resource. Undefined also for one that is no host's plan. */
export function machineLoss(name: string, before?: Inputs, next?: Inputs): string | undefined {
  const [, host] = /^libvirt-plan-(.+)/.exec(name) ?? [];
  return host === undefined ? undefined : loss(host, specOf(before), specOf(next));
}

function specOf(inputs: Inputs | undefined): HostSpec {
  const { VM_SPEC } = inputs?.environment as { VM_SPEC: string };
  return JSON.parse(VM_SPEC) as HostSpec;
}

interface Port {
  readonly nic: string;
  /** Undefined for a further physical network. */
  readonly network?: NetworkName;
  /** Of the hypervisor. Undefined where libvirt creates the network. */
  readonly bridge: string | undefined;
  readonly mtu: number;
  readonly address?: string;
  readonly mac: string;
}

/** The interfaces of a host, in order. Those of physical networks come last, and have no address. */
function ports(cloud: Cloud, host: HostConfig): Port[] {
  const { bridges, providerBridges } = hypervisorOf(cloud, host);
  const on = (network: NetworkName): Pick<Port, "bridge" | "mtu" | "network"> => ({
    network,
    bridge: bridges[network],
    mtu: cloud.networks[network].mtu,
  });
  return [
    ...ownNetworks(cloud).map((network) => ({
      ...on(network),
      nic: NICS[network],
      address: `${host.addresses[network]}/${cloud.networks[network].prefix}`,
    })),
    ...cloud.physicalNetworks.map(({ mtu, name }) => ({
      ...(name === EXTERNAL ? on(cloud.layout.external) : { bridge: providerBridges[name], mtu }),
      nic: createdPort(cloud, name),
    })),
  ].map((port, i) => ({ ...port, mac: mac(cloud, host, i) }));
}

/**
 * Locally administered: the stack's hash, the host's number, the port's. Two stacks on one bridge would have to share
 * 16 bits of a hash to collide.
 */
function mac(cloud: Pick<Cloud, "stack">, host: Pick<HostConfig, "id">, port: number): string {
  const hash = createHash("sha256").update(cloud.stack).digest();
  return [0x52, hash[0]!, hash[1]!, host.id >> 8, host.id & 255, port]
    .map((byte) => byte.toString(16).padStart(2, "0"))
    .join(":");
}

/** World Wide Name of a host's Ceph disk. The leading 3 marks it as locally assigned. */
function wwn(cloud: Pick<Cloud, "stack">, host: Pick<HostConfig, "name">): string {
  return `3${createHash("sha256").update(`${cloud.stack}/${host.name}/store`).digest("hex").slice(0, 15)}`;
}

/** cloud-init's network configuration, version 2. */
function networkConfig(cloud: Cloud, host: HostConfig): object {
  const gateway = networkWithGateway(cloud);
  return {
    version: 2,
    ethernets: Object.fromEntries(
      ports(cloud, host).map(({ address, mtu, nic, mac: macaddress }) => [
        nic,
        {
          match: { macaddress },
          "set-name": nic,
          mtu,
          dhcp4: false,
          "accept-ra": false,
          ...(address ? { addresses: [address] } : { optional: true }),
          ...(nic === NICS[gateway ?? "management"] && gateway
            ? {
                routes: [{ to: "0.0.0.0/0", via: cloud.networks[gateway].gateway }],
                nameservers: { addresses: [...cloud.libvirt.nameservers] },
              }
            : {}),
        },
      ]),
    ),
  };
}

/** Where the way out is; the external network's comes first. */
function networkWithGateway(cloud: Cloud): NetworkName | undefined {
  return ([cloud.layout.external, cloud.layout.api, "management"] as const).find(
    (name) => cloud.networks[name].gateway !== undefined,
  );
}

const MADE = "a network of its own";

function madeNetwork(cloud: Cloud, name: NetworkName): string {
  const { addresses, bridge, mode, mtu } = networkArgs(cloud, name);
  return `${MADE} (${[bridge, mode, `MTU ${mtu}`, ...(addresses ?? [])].join(", ")})`;
}

/** In plain values, because the plan shows them too. */
function networkArgs(cloud: Cloud, name: NetworkName) {
  const { cidr, mtu, gateway } = cloud.networks[name];
  const tag = createHash("sha256").update(cloud.stack).digest("hex").slice(0, 4);
  return {
    name: `${cloud.stack}-${name}`,
    bridge: `osha${tag}-${NICS[name]}`,
    mtu,
    autostart: true,
    dhcp: { enabled: false },
    // The hypervisor has the network's first address, and is the way out if the plan says that this is the gateway.
    mode: gateway === undefined ? "none" : "nat",
    ...(HYPERVISOR_IS_ON.includes(name) ? { addresses: [cidr] } : {}),
  };
}

/** What `scripts/vm/build` is told of the image. */
export function imageEnvironment(): { readonly VM_SPEC: string } {
  return { VM_SPEC: sortedJson(imageSpec()) };
}

/** With AppArmor, like the images of Debian. And with what every host needs first, so that a host without a package source gets through its first steps. */
function imageSpec(): object {
  return { suite: SUITE, packages: ["apparmor", ...base.packages] };
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}
