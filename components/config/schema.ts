import { z } from "zod";
import { once } from "../util/once";
import { content } from "./content";
import { inTheLab } from "./lab-defaults";
import { type Catalogue, optionalServices, serviceBlocks, siteBlocks } from "./catalogue";
import { controllerSize } from "./controller-size";
import {
  address,
  addressOrName,
  aptSource,
  bondPorts,
  macAddress,
  stableDisk,
  dnsName,
  flag,
  groupName,
  hostKey,
  integer,
  label,
  text,
  addressRange,
  interfaceName,
  pemFile,
  plainName,
} from "./primitives";
import { commonInstall, commonInterfaces, hostInstall, hostInterfaces, routes } from "./install";
import { withPrefix } from "./network";
import { NEWEST_RELEASE, releaseName, RELEASES } from "./release";
import { acme, security } from "./security";
import { valueAt } from "./tree";

/**
 * Every option there is: its type, range, default, and where the number comes from. A default is for real servers;
 * lab-defaults.ts has what a lab sets differently.
 *
 * A service's own options are in the options.ts of its folder.
 *
 * Rules that need more than one value are in semantics.ts. `config.schema.json` is written from
 * here, and editors show the descriptions.
 */

export const roles = ["controller", "compute", "network", "storage", "volume", "witness"] as const;
export const networkNames = [
  "management",
  "tunnel",
  "storage",
  "external",
  "api",
  "replication",
  "migration",
] as const;

/** Options that are encrypted in the stack's file. */
export const secretOptions = [
  "seed",
  "nextSeed",
  "secrets",
  "sshPrivateKey",
  "tlsPrivateKey",
] as const;

export function isSecretOption(name: string): boolean {
  return (secretOptions as readonly string[]).includes(name);
}

const privateKey = (description: string) =>
  z
    .string()
    .regex(
      /^-----BEGIN (?!ENCRYPTED )[A-Z ]*PRIVATE KEY-----\n[\s\S]+\n-----END [A-Z ]*PRIVATE KEY-----\n?$/,
      {
        error: () =>
          "the value is not a private key; use the text of a file as ssh-keygen or openssl write it, without a passphrase",
      },
    )
    .describe(description);

const network = z
  .strictObject({
    cidr: z
      .string()
      .overwrite(withPrefix)
      .meta({ description: "The network. IPv4 only for now.", examples: ["10.77.0.0/24"] }),
    mtu: integer(1280, 9216, 1500).describe(
      "MTU in bytes. Tenant networks take theirs from the tunnel network when they are created, and keep it. Default 1500.",
    ),
    vlan: integer(1, 4094)
      .describe(
        "VLAN id that the precheck expects on the hosts' interfaces. An interface's name, such as bond0.110, makes it a VLAN.",
      )
      .optional(),
    gateway: address
      .describe("The network's router, if it has one. No host can have this address.")
      .optional(),
    routes: routes.optional(),
  })
  .meta({ examples: [{ cidr: "10.77.0.0/24" }] });

const sshUser = text(
  /^[a-z_][a-z0-9_-]{0,31}$/,
  "is not a user name",
  "set the account for SSH, such as root",
).describe(
  "SSH account for the deployment. Any account other than root needs `sudo` without a password. Default root.",
);

const port = (description: string) => integer(1, 65535).describe(description);

const bmcProtocol = (description: string) =>
  z.enum(["ipmi", "redfish"]).describe(`The BMC's protocol. ${description}`);

const cipher = (description: string) =>
  integer(1, 17).describe(`IPMI cipher suite, as \`ipmitool -C\` takes it. ${description}`);

export const portNames = [...networkNames, "provider"] as const;

/** An optional entry for each name. */
function each<Name extends string, T extends z.ZodType>(names: readonly Name[], entry: T) {
  return z.strictObject(
    Object.fromEntries(names.map((name) => [name, entry.optional()])) as Record<
      Name,
      z.ZodOptional<T>
    >,
  );
}

/** What is said of an interface of one host. */
const nic = z
  .strictObject({
    name: interfaceName,
    mac: macAddress
      .meta({
        description:
          "Its MAC address. The precheck uses it to confirm that this is the right server.",
        examples: ["52:54:00:12:34:56"],
      })
      .optional(),
    bond: bondPorts
      .meta({
        description: "Ports of its bond, if it has one. The precheck tests their links.",
        examples: [["eno1", "eno2"]],
      })
      .optional(),
  })
  .describe("An interface of the host. `up` does not change it.");

const commonNic = nic.omit({ mac: true }).describe("An interface that has this name on all hosts.");

const failureDomain = label("failure domain").max(63).toLowerCase();

const osd = z.strictObject({
  disk: stableDisk.meta({
    description: "A whole, empty disk.",
    examples: ["/dev/disk/by-id/wwn-0x5000c500a1b2c3d4"],
  }),
  class: plainName(40)
    .describe("Its device class. Default: hdd or ssd, as Ceph detects it.")
    .optional(),
  database: stableDisk
    .describe(
      "An empty partition, logical volume or disk for this OSD's database alone. Default: on the disk.",
    )
    .optional(),
});

const host = z.strictObject({
  name: dnsName
    .refine((name) => !/^\d+\.[\d.]+$/.test(name), {
      error: "it is an address; write a name, such as ctl1",
    })

    .meta({
      description:
        "Host name, with or without a domain. The cloud uses the part before the first dot, in lower case, which must be unique.",
      examples: ["ctl1"],
    }),
  id: integer(2, 65534)
    .describe(
      "Number of the host, unique. Its address on each network is the network address plus this.",
    )
    .meta({ examples: [11] }),
  roles: z
    .array(z.enum(roles))
    .min(1)
    .meta({
      description: "What the host is for; a host can have several roles.",
      examples: [["controller"]],
    }),
  retired: z
    .array(z.enum(roles))
    .describe(
      "Those of its roles that it gives up, as `./cloud host retire` sets them. `up` moves their work and data to other hosts. Default none.",
    )
    .optional(),
  failureDomain: failureDomain
    .describe(
      "Hosts that can fail together have the same one: a rack, a room, a power feed. Default: the host alone.",
    )
    .optional(),
  availabilityZone: label("availability zone")
    .max(63)
    .describe(
      "Of a compute host. Users can choose a zone for a server. Default nova. With a witness, its room.",
    )
    .optional(),
  groups: z
    .array(groupName)
    .describe("Of a compute host: names from `computeGroups`. Default none.")
    .optional(),
  state: z
    .enum(["active", "drained", "absent"])
    .describe(
      "`drained` moves the servers (VMs) of a compute host, or the data of a storage host, to others and stops its services, so that you can remove it. A controller or network host gives up only its servers. `absent` leaves out a host that is away for repair. Default active.",
    )
    .default("active"),
  rebuild: integer(1, 1000, 1).describe(
    "`./cloud host replace` raises it, to reinstall a lost host. Default 1.",
  ),
  keys: integer(1, 1000)
    .describe(
      "The number of its SSH host key and certificates. `./cloud host replace` raises it, so that the former disk can't pose as the host. Default 1.",
    )
    .optional(),
  restores: integer(1, 1000)
    .describe(
      "`./cloud restore` raises it for the only controller: so many of its reinstallations kept the databases. Default none.",
    )
    .optional(),
  replacedDisks: integer(0, 100000, 0).describe(
    "`./cloud host replace-disk` raises it, so that `up` takes a new disk for an old one. Default 0.",
  ),
  addresses: each(
    networkNames,
    address.describe("The host's address, if it doesn't follow from the id."),
  )
    .describe("Addresses that do not follow from the id.")
    .prefault({}),
  ssh: z
    .strictObject({
      address: addressOrName
        .describe("Address or name of its SSH server. Default: its management address.")
        .optional(),
      port: port("TCP port of its SSH server. Default: that of inventory.ssh.").optional(),
      user: sshUser.describe("Default: that of inventory.ssh.").optional(),
      hostKey: hostKey.optional(),
    })
    .describe("How the host is reached. For backend inventory.")
    .optional(),
  bmc: z
    .strictObject({
      address: addressOrName.describe("Its address, or its name. With a name, fencing needs DNS."),
      protocol: bmcProtocol("Default: that of inventory.bmc.").optional(),
      port: port("Default: that of inventory.bmc.").optional(),
      user: z
        .string()
        .min(1)
        .max(16)
        .describe("Account that may switch the power. Default: that of inventory.bmc.")
        .optional(),
      cipher: cipher("Default: that of inventory.bmc.").optional(),
      fingerprint: text(
        /^[\dA-F]{2}(?::[\dA-F]{2}){31}$/,
        "is not a SHA-256 fingerprint",
        "remove it, and run ./cloud host trust",
        (given) =>
          given
            .toUpperCase()
            .replace(/^SHA256(?::| FINGERPRINT=)|[\s:]/g, "")
            .replace(/..(?=.)/g, "$&:"),
      )
        .meta({
          description:
            "For Redfish: the SHA-256 of its certificate, in place of inventory.bmc.authority. `./cloud host trust` sets it. Default none.",
          examples: [Array.from({ length: 32 }, () => "AB").join(":")],
        })
        .optional(),
      ownPassword: flag(false).describe(
        "Whether its password is the secret bmc-HOST instead of pacemaker-bmc. Default false.",
      ),
    })
    .describe("The host's BMC, with IPMI 2.0 or Redfish. For backend inventory.")
    .optional(),
  nics: each(portNames, nic)
    .describe("Its interfaces, where they are not those of inventory.nics. For backend inventory.")
    .optional(),
  interfaces: hostInterfaces.optional(),
  install: hostInstall.optional(),
  providerPorts: z
    .record(z.string(), interfaceName)
    .meta({
      description:
        "Its interfaces for `physicalNetworks`, by their names, where they differ from those of other hosts. For backend inventory.",
      examples: [{ trunk: "eno2" }],
    })
    .optional(),
  osds: z
    .array(osd)
    .describe(
      "Like `disks`, for those with a device class or a database device. For backend inventory.",
    )
    .optional(),
  disks: z
    .array(stableDisk)
    .meta({
      description:
        "Whole, empty disks of a storage host, for Ceph OSDs. With an empty list, the OSD uses a file of ceph.osdFileGiB. For backend inventory.",
      examples: [["/dev/disk/by-id/nvme-eui.0025385b01404e5a"]],
    })
    .optional(),
});

const inventory = z
  .strictObject({
    file: text(
      /^[^\0]+\.ya?ml$/,
      "is not the name of a YAML file",
      "write its path from the project's folder, such as inventory/production.yaml",
    )
      .meta({
        description:
          "YAML file with `hosts` and the other options of this block, which you then leave out of the stack's file.",
        examples: ["inventory/production.yaml"],
      })
      .optional(),
    ssh: z
      .strictObject({
        user: sshUser.default("root"),
        port: port("TCP port of the hosts' SSH servers. Default 22.").default(22),
        bastion: z
          .strictObject({
            address: z
              .string()
              .min(1)
              .meta({
                description: "Its address or name.",
                examples: ["bastion.example.org"],
              }),
            port: port("TCP port. Default 22.").default(22),
            user: sshUser.describe("Its SSH account. Default root.").default("root"),
            hostKey,
          })
          .describe("An SSH jump host for all hosts, with the same key.")
          .optional(),
      })
      .describe("How hosts are reached.")
      .prefault({}),
    bmc: z
      .strictObject({
        user: z
          .string()
          .min(1)
          .max(16)
          .describe("Account that may switch the power. Default admin.")
          .default("admin"),
        protocol: bmcProtocol("Default ipmi.").default("ipmi"),
        port: port("Default 623 (UDP) for IPMI, 443 (TCP) for Redfish.").optional(),
        cipher: cipher("Default 17. For older BMCs that refuse it, set 3.").default(17),
        authority: pemFile(
          "For Redfish: PEM file with the CA of the BMCs, or with their self-signed certificates. Default: each has a bmc.fingerprint.",
        ).optional(),
      })
      .describe("Settings of all BMCs.")
      .prefault({}),
    nics: each(portNames, commonNic)
      .describe("Interfaces that have the same name on all hosts.")
      .prefault({}),
    interfaces: commonInterfaces.optional(),
    nameservers: z
      .array(address)
      .max(3)
      .describe("Name servers of the hosts, for `host install` and `host network`. Default none.")
      .optional(),
    install: commonInstall.optional(),
    confinesGuests: flag(true).describe(
      "Whether libvirt can isolate servers (VMs) with cgroups and namespaces. Default true. Set false if the hosts are containers.",
    ),
  })
  .describe("Bare metal and other existing servers; only for backend inventory.");

const size = (roleName: string, vcpus: number, memoryMiB: number, diskGiB: number) =>
  z
    .strictObject({
      vcpus: integer(1, 256, vcpus).describe(`Processors. Default ${vcpus}.`),
      memoryMiB: integer(512, 16777216, memoryMiB).describe(`MiB of memory. Default ${memoryMiB}.`),
      diskGiB: integer(3, 65536, diskGiB).describe(`GiB of the root disk. Default ${diskGiB}.`),
    })
    .describe(`What the role ${roleName} needs.`)
    .prefault({});

const hypervisor = z.strictObject({
  name: label("hypervisor name")
    .toLowerCase()
    .max(15)
    .meta({ description: "Unique; resources are named after it.", examples: ["hv1"] }),
  uri: text(
    /^qemu(?:\+(?:ssh|tls|tcp|unix))?:\/\/[^\s]*\/system(?:\?\S*)?$/,
    "is not the URI of a libvirt with QEMU",
    "use one such as qemu:///system or qemu+ssh://root@hv1.example.org/system",
  ).meta({
    description:
      "URI of its libvirt. For ssh, use a key without a passphrase, and add the server to known_hosts. `?keyfile=` and `?knownhosts=` name other files.",
    examples: ["qemu+ssh://root@hv1.example.org/system"],
  }),
  kvm: flag(true).describe(
    "Whether the hypervisor has KVM. Default true. Without KVM, QEMU emulates the processor, about ten times slower.",
  ),
  failureDomains: z
    .array(failureDomain)
    .describe("Failure domains whose hosts it runs. A single hypervisor runs all. Default none.")
    .default([]),
  bridges: each(networkNames, interfaceName)
    .describe(
      "The hypervisor's bridge for each network. If you leave one out, libvirt creates a network for this hypervisor's hosts only.",
    )
    .prefault({}),
  providerBridges: z
    .record(z.string(), interfaceName)
    .describe("The hypervisor's bridge for each of `physicalNetworks`, by its name.")
    .default({}),
  fence: z
    .strictObject({
      address: z
        .string()
        .min(1)
        .describe(
          "Where the hosts reach its SSH server. Default: the machine in the uri, else its address on the management network.",
        )
        .optional(),
      port: port("TCP port. Default 22.").default(22),
      user: sshUser
        .describe("Account that the controllers run `virsh` with. Default root.")
        .default("root"),
      hostKey: hostKey.optional(),
    })
    .describe("How hosts on it are fenced (fence_virsh), with the key libvirt-fence.")
    .prefault({}),
});

const libvirt = z
  .strictObject({
    image: z
      .string()
      .min(1)
      .meta({
        description:
          "Path or URL of a Debian 13 disk image with cloud-init, qcow2 or raw, that boots from BIOS. Give each version its own path. Default: `up` builds one.",
        examples: [
          "https://cloud.debian.org/images/cloud/trixie/latest/debian-13-genericcloud-amd64.qcow2",
        ],
      })
      .optional(),
    hypervisors: z
      .array(hypervisor)
      .min(1)
      .meta({
        description: "Where the hosts stand; `local` is this machine. Default: local.",
        examples: [[{ name: "hv1", uri: "qemu+ssh://root@hv1.example.org/system" }]],
      })
      .prefault([{ name: "local", uri: "qemu:///system" }]),
    pool: text(
      /^\/[A-Za-z0-9_./-]+[A-Za-z0-9_-]$/,
      "is not the path of a folder",
      "write an absolute path, such as /var/lib/libvirt/images",
    )
      .describe("Folder for the disks on each hypervisor. Default /var/lib/libvirt/images.")
      .default("/var/lib/libvirt/images"),
    sizes: z
      .strictObject({
        controller: size("controller", 4, 8192, 40),
        compute: size("compute", 4, 4096, 40),
        network: size("network", 2, 1024, 20),
        storage: size("storage", 2, 4096, 20),
        volume: size("volume", 2, 2048, 20),
        witness: size("witness", 2, 3072, 20),
      })
      .describe(
        "A host with several roles gets the sum of their memoryMiB, and the largest vcpus and diskGiB.",
      )
      .prefault({}),
    storeDiskGiB: integer(4, 65536, 50).describe(
      "GiB of a storage host's Ceph disk, thin-provisioned. Default 50.",
    ),
    aptSources: z
      .array(aptSource)
      .meta({
        description: "Package sources of new and replaced hosts, instead of those in the image.",
        examples: [["deb http://mirror.example.org/debian trixie main"]],
      })
      .default([]),
    nameservers: z
      .array(address)
      .describe("Name servers of the hosts, where a network has a gateway. Default none.")
      .default([]),
  })
  .describe("Virtual machines; only for backend libvirt.");

const lab = z
  .strictObject({
    machineId: integer(1, 254, 1).describe(
      "Number of the machine that runs the lab; its address on each network is the network address plus this. Default 1.",
    ),
    postSeconds: integer(0, 600, 20).describe(
      "Seconds that a host waits after its BMC switches it on, like a real server's firmware. Default 20.",
    ),
    slowMachine: flag(false).describe(
      "Whether the lab checks less often and waits longer, which leaves more of slow processors. If it is left out, a new lab measures its machine and keeps the result. Default false in older labs.",
    ),
    serverTimers: flag(false).describe(
      "Whether the lab waits as long for a silent host or daemon as real servers do, whatever `lab.slowMachine` says. Its failovers then take as long as theirs. Default false.",
    ),
    uplink: flag(false).describe(
      "Whether servers (VMs) reach other networks through this machine, by NAT. They also need `neutron.nameservers`. Default false.",
    ),
    bmcOffset: integer(1, 65534, 100).describe(
      "A host's BMC answers on the host's management address plus this. Default 100.",
    ),
  })
  .describe("The lab on this machine; only for backend lab.");

const timeouts = z
  .strictObject({
    short: flag(false).describe(
      "Whether HAProxy, Galera, RabbitMQ, caches, gateways, TCP and the watchdog give up within seconds. A slow switch or disk then causes a failover. Default false.",
    ),
  })
  .describe("Time limits that have no option of their own.");

const batches = z
  .strictObject({
    percent: integer(1, 100, 20).describe(
      "Share of the hosts that change at once, after one compute host has passed its checks. Controllers and Ceph's daemons always restart one at a time. Default 20.",
    ),
  })
  .describe("How a change reaches the hosts that are no controllers.");

const firewall = z
  .strictObject({
    operators: z
      .array(addressRange)
      .describe(
        "Who reaches SSH and the internal APIs, besides the hosts. Include the machine that runs Pulumi. Without any, all but the cloud's servers (VMs).",
      )
      .default([]),
    shareClients: z
      .array(addressRange)
      .meta({
        description:
          "Addresses that reach Ceph's ports and no others, to mount Manila's shares. With a share's key, they can take over all of Ceph. Default none.",
        examples: [["203.0.113.128/25"]],
      })
      .default([]),
    trusted: z
      .array(addressRange)
      .describe("Who reaches every port, like a host. Default none.")
      .default([]),
  })
  .describe("The firewall of every host.");

const workers = z
  .strictObject({
    apiProcesses: integer(1, 64, 2).describe(
      "Processes of each API on each controller, 110 to 200 MB each; Keystone has its own option. Default 2: with one, a slow request holds up the health check behind it.",
    ),
    apiThreads: integer(1, 64, 4).describe(
      "Threads of each process of Placement, Cinder, Barbican and Heat. Default 4.",
    ),
    rpc: integer(1, 64, 1).describe(
      "Workers of each service that takes its work from the message bus. Default 1.",
    ),
  })
  .describe("How many processes serve the OpenStack services.");

const configValue = z.union([z.string(), z.number(), z.boolean()]);

/** Shortest seed taken: 32 characters of base64 are 192 bits. */
export const minimumSeedLength = 32;

const extensions = z
  .array(text(/^[^\0]+$/, "is not the path of a module", "write one such as ./site/audit.ts"))
  .meta({
    description:
      "Modules with the site's own steps, services and rules: paths from the project's folder, or names of packages. Default none.",
    examples: [["./site/audit.ts"]],
  });

/** Without an extension that has options, `site` stays out of the configuration. */
function site(catalogue: Catalogue): z.ZodOptional<z.ZodRecord<z.ZodString, z.ZodUnknown>> {
  const blocks = siteBlocks(catalogue);
  const description = "The options of the `extensions`, by the names that these give them.";
  const schema =
    Object.keys(blocks).length > 0
      ? z.strictObject(blocks).describe(description).prefault({})
      : z.record(z.string(), z.unknown()).describe(description).optional();
  return schema as never;
}

const schemaOf = (catalogue: Catalogue) =>
  z.strictObject({
    release: releaseName
      .describe(
        `OpenStack's release: ${RELEASES.join(" or ")}. To change it upgrades the cloud, or takes an upgrade back. If it is left out, a new cloud gets ${NEWEST_RELEASE} and keeps it. Default ${NEWEST_RELEASE}.`,
      )
      .default(NEWEST_RELEASE),
    finalRelease: releaseName
      .describe(
        "Declares the upgrade to this release final, which ends the way back. Default: none.",
      )
      .optional(),
    region: text(
      /^[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,62})$/,
      "is not a valid region name",
      "use letters, digits, dots, hyphens and underscores, 63 at most",
    )
      .describe("Region that the endpoints are registered in. Default RegionOne.")
      .default("RegionOne"),
    backend: z
      .enum(["lab", "libvirt", "inventory"])
      .describe(
        "Where the hosts come from: `lab` creates containers on this machine, `libvirt` creates virtual machines, `inventory` uses bare metal. Default lab.",
      )
      .default("lab"),
    safeDefaults: flag(false).describe(
      "Outside a lab: whether the cloud has monitoring and encrypted OSDs by default, and needs backups, a receiver of alerts, TLS, `firewall.operators` and a passphrase of your own (docs/policies.md). If it is left out, a new cloud gets true and keeps it. Default false in older clouds.",
    ),
    consent: z
      .array(
        text(
          /^(?:remove|set|delete|replace) \S/,
          "is not a consent",
          "copy it from the refusal, such as: remove services.heat",
          (entry) => entry.trim().replace(/^\w+\s+/, (verb) => `${verb.trim().toLowerCase()} `),
        ),
      )
      .meta({
        description:
          "Changes that lose something, and that you want all the same. The refusal names the entry (docs/changes.md). Default none.",
        examples: [["remove services.heat", "set ceph.replicas to 2"]],
      })
      .optional(),
    acceptedRisks: z
      .array(z.string().trim().min(1))
      .meta({
        description:
          "Advisory rules that the site knowingly breaks, so that nothing warns of them again (docs/policies.md). Default none.",
        examples: [["controllers-spread"]],
      })
      .optional(),
    highAvailability: flag(true).describe(
      "Whether the cloud must survive the loss of any host. With false, one host can have all roles. Default true.",
    ),
    timeFactor: integer(1, 100, 1).describe(
      "For slow hosts, such as emulated ones: steps, starts and requests may take so many times as long, and checks for hung services run less often. It also stretches instanceHa.silentSeconds, but Pacemaker and Galera notice a dead controller as soon as without it. Default 1.",
    ),
    networks: z
      .strictObject({
        management: network.describe("APIs, database, message bus, cluster traffic."),
        tunnel: network
          .describe("Traffic between servers (VMs) on different hosts. Default: management.")
          .optional(),
        storage: network
          .describe("Traffic to Ceph and other storage. Default: management.")
          .optional(),
        external: network
          .describe(
            "Floating addresses, on the port `provider` of the network hosts. Default: only those of providerNetworks.",
          )
          .optional(),
        api: network.describe("For the public VIP, if it is on no other network.").optional(),
        replication: network.describe("Traffic between Ceph's OSDs. Default: storage.").optional(),
        migration: network
          .describe("Live migration between compute hosts. Default: management.")
          .optional(),
      })
      .meta({
        description:
          "The hosts' networks. A host needs those of its roles. Two with the same cidr are one network.",
        examples: [{ management: { cidr: "10.77.0.0/24" } }],
      }),
    vips: z
      .strictObject({
        internal: address.describe("Address of the APIs on the management network."),
        public: address.meta({
          description:
            "Address of the APIs for users, on any of the networks. It can be the internal one.",
          examples: ["10.77.3.10"],
        }),
      })
      .meta({
        description: "Addresses that move to a healthy controller.",
        examples: [{ internal: "10.77.0.10", public: "10.77.3.10" }],
      }),
    tls: z
      .strictObject({
        certificate: pemFile(
          "PEM file with the public VIP's certificate and its intermediates, relative to the project's folder.",
        ),
        authority: pemFile(
          "PEM file with the CA's certificate, if clients do not trust that CA yet.",
        ).optional(),
        name: dnsName
          .meta({
            description:
              "DNS name of the public VIP, which the certificate must contain. Default: the VIP's address.",
            examples: ["cloud.example.org"],
          })
          .optional(),
        acme: acme.optional(),
      })
      .meta({
        description: "TLS for the public APIs, terminated by HAProxy. Default: plain HTTP.",
        examples: [{ certificate: "tls/production.pem", name: "cloud.example.org" }],
      })
      .optional(),
    hosts: z.array(host).meta({
      description:
        "The hosts: an odd number of controllers, at least three for high availability, or an even number with a witness, and others with further roles.",
      examples: [[{ name: "ctl1", roles: ["controller"], id: 11 }]],
    }),
    lab: lab.prefault({}),
    inventory: inventory.prefault({}),
    libvirt: libvirt.prefault({}),
    ...serviceBlocks(catalogue),
    controllerSize: controllerSize.optional(),
    workers: workers.prefault({}),
    batches: batches.prefault({}),
    timeouts: timeouts.prefault({}),
    firewall: firewall.prefault({}),
    security: security.prefault({}),
    services: z
      .array(z.enum(optionalServices(catalogue)))
      .describe(
        `Optional services: ${optionalServices(catalogue)
          .map((name) => `${name} (${catalogue.options[name]!.optional!})`)
          .join(", ")}.`,
      )
      .default([]),
    extensions: extensions.optional(),
    site: site(catalogue),
    config: z
      .record(z.string(), z.record(z.string(), z.record(z.string(), configValue)))
      .describe(
        "Any option of OpenStack, MariaDB or Ceph, such as {nova.conf: {libvirt: {cpu_mode: custom}}}. It overrides what the deployment sets.",
      )
      .default({}),
    content: content.prefault({}),
    secretVersions: z
      .record(z.string(), integer(1, 1000000).describe("Number of the secret's current version."))
      .describe("Version of a derived secret, by name; add 1 to rotate it. Default 1 for each.")
      .default({}),
    seed: z
      .string()
      .min(minimumSeedLength)
      .describe("The secret that all passwords and keys are derived from.")
      .optional(),
    nextSeed: z
      .string()
      .min(minimumSeedLength)
      .describe("The seed that `./cloud secret rotate --all` moves the cloud to.")
      .optional(),
    sshPrivateKey: privateKey(
      "The key that hosts are reached with. Default: one derived from the seed.",
    ).optional(),
    tlsPrivateKey: privateKey(
      "The key of `tls.certificate`. Default: one derived from the seed.",
    ).optional(),
    secrets: z
      .record(z.string(), z.string())
      .describe("Passwords to use instead of the derived ones, by name.")
      .default({}),
  });

export type ConfigSchema = ReturnType<typeof schemaOf>;

export const configSchema = once(schemaOf);

/** The host entry by itself, so that one bad host does not hide mistakes in the others. */
export const hostSchema = host;

/** The configuration with its defaults filled in, before any rule was checked. */
export type Settings = z.output<ConfigSchema>;
export type HostSettings = z.output<typeof host>;

/** The schema as JSON Schema (2020-12), of what a person writes. */
export const jsonSchema = once(jsonSchemaOf);

function jsonSchemaOf(catalogue: Catalogue): JsonSchema {
  const schema = z.toJSONSchema(configSchema(catalogue), { io: "input" }) as JsonSchema;
  for (const [block, { properties = {} }] of Object.entries(schema.properties ?? {})) {
    for (const [name, option] of Object.entries(properties)) {
      Object.assign(option, {
        description: `${option.description ?? ""}${inTheLab(`${block}.${name}`)}`,
      });
    }
  }
  return schema;
}

/** The part of JSON Schema that z.toJSONSchema uses here. */
export interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly examples?: readonly unknown[];
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly additionalProperties?: boolean | JsonSchema;
  readonly [keyword: string]: unknown;
}

export function keysOf(node: JsonSchema | undefined): string[] {
  return Object.keys(node?.properties ?? {});
}

export function schemaAt(schema: JsonSchema, path: readonly PropertyKey[]): JsonSchema | undefined {
  return path.reduce<JsonSchema | undefined>((node, part) => {
    if (typeof part === "number") {
      return node?.items;
    }
    const inner = node?.additionalProperties;
    return (
      (valueAt(node?.properties, [String(part)]) as JsonSchema | undefined) ??
      (typeof inner === "object" ? inner : undefined)
    );
  }, schema);
}
