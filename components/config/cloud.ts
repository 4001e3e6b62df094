import type * as pulumi from "@pulumi/pulumi";
import type { z } from "zod";
import type { Catalogue } from "./catalogue";
import type { Fix, Lock } from "./release";
import type { ConfigSchema, networkNames, roles, secretOptions, Settings } from "./schema";
import type { Interfaces } from "./install";
import type { Layout, PhysicalNetwork } from "./layout";
import type { UpdateRecord } from "./update-record";

/** What the rest of the program knows about a stack's configuration. */

export type Role = (typeof roles)[number];
export type NetworkName = (typeof networkNames)[number];

export interface Network {
  /** The network, such as `10.77.0.0/24`. */
  readonly cidr: string;
  readonly prefix: number;
  /** Bytes. */
  readonly mtu: number;
  readonly vlan?: number;
  readonly gateway?: string;
  readonly routes?: readonly { readonly to: string; readonly via: string }[];
}

/** A host's BMC, which fencing speaks to. */
export interface Bmc {
  readonly protocol: "ipmi" | "redfish";
  readonly address: string;
  /** UDP for IPMI, TCP for Redfish. */
  readonly port: number;
  readonly user: string;
  /** Cipher suite of IPMI. */
  readonly cipher: number;
  /** Its password is the secret `bmc-HOST`, not the one that all have. */
  readonly ownPassword: boolean;
  /** Certificates in PEM that Redfish is verified with. */
  readonly authority?: string;
  /** Or else the SHA-256 of its certificate, as `AB:CD:…`. */
  readonly fingerprint?: string;
}

/** How a host's SSH server is reached. */
export interface SshAccess {
  readonly address: string;
  /** TCP port. */
  readonly port: number;
  /** Any other than root uses `sudo`. */
  readonly user: string;
  /** As in known_hosts, without the name. Undefined where the host is given a key of the stack's own. */
  readonly hostKey?: string;
}

/** An interface that the host's own network configuration makes. */
export interface NicConfig {
  readonly name: string;
  readonly mac?: string;
  /** Ports of the bond that it is, or is a VLAN of. */
  readonly bond?: readonly string[];
}

/** `provider` is a port on the external network without an address. */
export type PortName = NetworkName | "provider";

export interface HostConfig {
  /** Without a domain. */
  readonly name: string;
  /** With the domain, if it was given one. */
  readonly fullName?: string;
  /** Unique; also Corosync's node id. */
  readonly id: number;
  /** In the order of `roles`. */
  readonly roles: readonly Role[];
  /** The roles that it gives up. Compute and storage stay in `roles`, because their steps empty the host. */
  readonly retired?: readonly Role[];
  /** What the host shares its fate with; the host's own name where none was given. */
  readonly failureDomain: string;
  /** Undefined in Nova's default zone. */
  readonly availabilityZone?: string;
  /** Names of its compute groups. */
  readonly groups?: readonly string[];
  /** A drained host runs no instances and gets none. An absent one is left out until it is back. */
  readonly state: Settings["hosts"][number]["state"];
  /** Starts at 1; raised by one for each reinstallation. */
  readonly rebuild: number;
  /** How many of those began with a backup. */
  readonly restores?: number;
  /** The number of its SSH host key and certificates. Default 1. */
  readonly keys?: number;
  readonly replacedDisks: number;
  /** By purpose. */
  readonly addresses: Readonly<Record<NetworkName, string>>;
  readonly ssh: SshAccess;
  /** Each controller has one, except a virtual machine. */
  readonly bmc?: Bmc;
  /** Those that are named; a backend that makes hosts names its own. */
  readonly ports: Readonly<Partial<Record<PortName, NicConfig>>>;
  /** Networks that it has an interface of its own for, although no role needs one. */
  readonly otherNetworks?: readonly NetworkName[];
  /** Its own and the common ones. */
  readonly interfaces?: Interfaces;
  readonly install?: DeepReadonly<NonNullable<Settings["hosts"][number]["install"]>>;
  /** Its interface for each physical network that it has. */
  readonly providerPorts: Readonly<Record<string, string>>;
  /** Whole disks for the store. None: a file, or what the backend makes. */
  readonly disks: readonly string[];
  /** Those of its disks that have a class or a database device. */
  readonly osds?: DeepReadonly<NonNullable<Settings["hosts"][number]["osds"]>>;
}

/** A machine that carries hosts as virtual machines. */
export interface Hypervisor extends DeepReadonly<
  Omit<Settings["libvirt"]["hypervisors"][number], "fence">
> {
  /** How its SSH server is reached from the hosts. */
  readonly fence: SshAccess;
}

/** How the public VIP is offered by TLS. Certificates are texts in PEM. */
export interface TlsOptions {
  readonly certificate: string;
  /** Undefined where clients know who signed it. */
  readonly authority?: string;
  /** What clients call the public VIP: a name, or its address. */
  readonly name: string;
  readonly acme?: DeepReadonly<NonNullable<Settings["tls"]>["acme"]>;
}

/** Options that are as they were given, or have the schema's default. */
type PlainOptions = Omit<
  Settings,
  | (typeof secretOptions)[number]
  | "networks"
  | "physicalNetworks"
  | "tls"
  | "hosts"
  | "inventory"
  | "libvirt"
>;

/** Everything that decides the plan: known before anything runs, without a secret, sorted, frozen. */
export interface Cloud extends Configuration {
  readonly catalogue: Catalogue;
}

/** The part of it that is data, as the state keeps it and commands print it. */
export interface Configuration extends DeepReadonly<PlainOptions> {
  readonly project: string;
  readonly stack: string;
  /** The options for which the stack says `none`. */
  readonly none?: readonly string[];
  readonly layout: Layout;
  readonly physicalNetworks: readonly PhysicalNetwork[];
  /** By purpose: several can be one network. */
  readonly networks: Readonly<Record<NetworkName, Network>>;
  /** Undefined: in clear. */
  readonly tls?: TlsOptions;
  /** What `updates.record` says. */
  readonly update?: UpdateRecord;
  /** What `updates.lock` says. */
  readonly lock?: Lock;
  /** What `updates.patches` has. */
  readonly fixes?: readonly Fix[];
  /** By id. */
  readonly hosts: readonly HostConfig[];
  readonly lab: DeepReadonly<Settings["lab"]> & {
    /** The machine's own address on each network. */
    readonly machineAddresses: Readonly<Record<NetworkName, string>>;
  };
  readonly inventory: {
    /** A host that all others are reached through. */
    readonly bastion?: SshAccess;
    readonly confinesGuests: boolean;
    readonly nameservers?: readonly string[];
    readonly install?: DeepReadonly<NonNullable<Settings["inventory"]["install"]>>;
  };
  readonly libvirt: DeepReadonly<Omit<Settings["libvirt"], "hypervisors">> & {
    readonly hypervisors: readonly Hypervisor[];
  };
  readonly ceph: DeepReadonly<Complete<Settings["ceph"], "deviceClass" | "external">>;
  readonly nova: DeepReadonly<Complete<Settings["nova"], "reservedHostCpus">>;
  readonly content: DeepReadonly<Complete<Settings["content"]>>;
}

/** What components/secrets/index.ts works from. Both are secret and are never part of `Cloud`. */
export interface SecretInputs {
  /** Undefined where none is set: allowed in a preview only. */
  readonly seed: pulumi.Output<string> | undefined;
  readonly nextSeed?: pulumi.Output<string> | undefined;
  /** Passwords and keys set by hand, by name. */
  readonly overrides: Readonly<Record<string, pulumi.Output<string>>>;
}

/** What was left out has been filled in. */
type Complete<T, Except extends keyof T = never> = Pick<T, Except> & {
  [K in Exclude<keyof T, Except>]-?: Exclude<T[K], undefined>;
};

type DeepReadonly<T> = T extends object ? { readonly [K in keyof T]: DeepReadonly<T[K]> } : T;

/** Names that a configuration is read under. */
export interface Names {
  /** Also the namespace of the keys. */
  readonly project: string;
  readonly stack: string;
}

/** A stack's secret options, in clear text. */
export interface StackSecrets {
  readonly seed?: string;
  readonly nextSeed?: string;
  readonly sshPrivateKey?: string;
  readonly tlsPrivateKey?: string;
  readonly secrets?: Readonly<Record<string, string>>;
}

/** The options of docs/options.md, as arguments. Secrets stay in the stack file, where Pulumi encrypts them. */
export type CloudOptions = DeepReadonly<
  Omit<Written, (typeof secretOptions)[number] | "backup" | "monitoring"> & {
    backup?: Written["backup"] | "none";
    monitoring?: Omit<Monitoring, "receivers"> & { receivers?: Monitoring["receivers"] | "none" };
  }
>;

type Written = z.input<ConfigSchema>;
type Monitoring = NonNullable<Written["monitoring"]>;
