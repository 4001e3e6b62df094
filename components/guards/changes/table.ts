import { hasCompute } from "../../config/layout";
import { parseAddress } from "../../config/network";
import {
  also,
  changedOrRemoved,
  type Condition,
  guarded,
  harmless,
  lowered,
  type Meanings,
  needsConsent,
  refused,
  removed,
  restarts,
  switchedOff,
  WHOLE,
} from "./meaning";

/** What the change of each option means for a running cloud. A change that is missing here is refused, and fails a test. */

const HOSTS = "host-life.md";
const STORAGE = "storage.md";
const SECURITY = "security.md";
const NETWORKS = "networks.md";
const LIBVIRT = "libvirt.md";

const withServers = also(changedOrRemoved, "in a cloud with compute hosts", (_, { hosts }) =>
  hasCompute(hosts),
);

/** Options of OpenStack, MariaDB, Ceph or a volume driver that say where data is. */
const PLACE =
  /(?:^|_)(?:backends?|connection|datadir|dir|directory|driver|fsid|images_type|ip|path|pool|shares?|stores?|volume_group)$|^(?:backend_host|cluster|host)$/;

const namesPlace: Condition = {
  text: "for an option that says where data is, such as a pool, path or driver",
  holds: ({ name }) => PLACE.test(name.split(".").at(-1)!),
};

const narrows = (sign: 1 | -1): Condition => ({
  text: "to shrink the pool",
  holds: ({ was, now }, { hosts }) =>
    hasCompute(hosts) && sign * (parseAddress(String(now))! - parseAddress(String(was))!) > 0,
});

const unlessNone = (option: string, first: Condition): Condition =>
  also(first, "unless the stack says `none`", (_, __, { none }) => !none?.includes(option));

const unlessReplaced = also(removed, "except by `host replace-disk`", ({ name }, ...clouds) => {
  const [was, now] = clouds.map(({ hosts: all }) =>
    all.find((host) => name.startsWith(`hosts.${host.name}.`)),
  );
  return now!.replacedDisks <= was!.replacedDisks || now!.disks.length < was!.disks.length;
});

const BACKUPS_STAY = "existing backups of volumes stay where they are, and can't be restored";
const hasVolumeBackups: Condition = {
  text: "with the service cinder-backup",
  holds: (_, { services }) => services.includes("cinder-backup"),
};

const network: Meanings = {
  ...harmless("vlan"),
  ...restarts("mtu gateway"),
  routes: { ...harmless(WHOLE), ...harmless("to via") },
};

const hosts: Meanings = {
  ...guarded(WHOLE, HOSTS),
  ...guarded("name id roles retired state rebuild keys groups", HOSTS),
  ...refused("restores", "the cloud's networks and images would be created again", lowered),
  ...restarts("failureDomain availabilityZone providerPorts"),
  ...harmless("replacedDisks interfaces"),
  addresses: guarded("*", NETWORKS),
  ssh: harmless("address port user hostKey"),
  bmc: {
    ...needsConsent(
      WHOLE,
      "the host is no longer fenced, so its servers stay down when it dies",
      removed,
    ),
    ...needsConsent(
      "address",
      "with a wrong one, fencing switches off another machine",
      changedOrRemoved,
    ),
    ...guarded("fingerprint", "fencing.md"),
    ...restarts("protocol port user cipher ownPassword"),
  },
  nics: { "*": restarts("name mac bond") },
  install: harmless("serial disks kernelOptions"),
  ...needsConsent(
    "disks",
    "Ceph copies its data to the other disks, which need room for it, then erases it",
    unlessReplaced,
  ),
  // `disks` has their disks too.
  osds: { ...restarts(WHOLE), ...restarts("disk class"), ...guarded("database", STORAGE) },
};

const ceph: Meanings = {
  ...guarded("enabled", STORAGE),
  ...guarded("encrypt", SECURITY),
  external: {
    ...guarded(WHOLE, STORAGE),
    ...guarded("fsid", STORAGE),
    ...needsConsent("monitors", "attached volumes know the monitors by their addresses", removed),
    pools: guarded("images vms volumes", STORAGE),
    users: { ...guarded("cinder nova", STORAGE), ...restarts("glance") },
  },
  ...needsConsent(
    "deviceClass",
    "Ceph moves all data to the OSDs of that class, which need room for it",
  ),
  tiers: {
    ...needsConsent(WHOLE, "its volumes can no longer be attached or deleted", removed),
    ...guarded("name pool", STORAGE),
    ...needsConsent(
      "deviceClass",
      "Ceph moves the tier's data to the OSDs of that class, which need room for it",
    ),
  },
  ...needsConsent("replicas", "Ceph deletes a copy of all data", lowered),
  ...needsConsent("minReplicas", "Ceph confirms writes that fewer hosts have", lowered),
  ...needsConsent(
    "failureDomain",
    "Ceph moves most of its data, and one rack can then hold all copies",
    {
      text: "from `rack` to `host`",
      holds: ({ was }) => was === "rack",
    },
  ),
  ...needsConsent("osdFileGiB", "an OSD in a file may have more data than that", lowered),
  ...harmless("placementGroups"),
  ...restarts(`osdMemoryMiB heartbeatSeconds monitorLeaseSeconds heartbeatGraceSeconds fastFailover
    monitorFreePercent adjustHeartbeatGrace`),
};

// prettier-ignore
export const MEANINGS: Meanings = {
  ...refused("backend", "the hosts and their disks belong to the backend that the cloud began with"),
  ...refused("region", "clients and the services' own records name the region"),
  ...guarded("release finalRelease", "releases.md"),
  ...restarts("highAvailability timeFactor site"),
  ...needsConsent("safeDefaults", "the cloud may lose its alerts, and the rules for new clouds no longer apply", switchedOff),
  ...harmless("consent acceptedRisks"),
  networks: {
    management: { ...network, ...refused("cidr", "the clusters know their members by address") },
    tunnel: {
      ...network,
      ...refused("cidr", "servers would lose each other until all hosts have changed", withServers),
      ...needsConsent("mtu", "existing tenant networks keep their MTU, and lose their large packets", lowered),
    },
    storage: { ...network, ...guarded("cidr", NETWORKS) },
    external: {
      ...network,
      ...refused("cidr", "routers and floating IPs have their addresses from it", also(withServers, "", (_, { physicalNetworks }) => physicalNetworks.some(({ name }) => name === "external"))),
      ...needsConsent("gateway", "all routers change their way outside", withServers),
    },
    "*": { ...network, ...restarts("cidr") },
  },
  vips: needsConsent("internal public", "API calls fail during `up`, and clients have to learn the new address"),
  tls: {
    ...needsConsent(WHOLE, "passwords and tokens cross the network in clear text", removed),
    ...restarts("certificate authority name"),
    acme: { ...needsConsent(WHOLE, "nothing renews the certificate", removed), ...restarts("email directory dns variables") },
  },
  hosts,
  lab: restarts("machineId postSeconds slowMachine serverTimers uplink bmcOffset"),
  // Most of these act through `hosts`.
  inventory: {
    ...harmless("file interfaces nameservers"),
    ...restarts("confinesGuests"),
    ssh: { ...harmless("user port"), bastion: harmless("address port user hostKey") },
    bmc: restarts("user protocol port cipher authority"),
    nics: { "*": restarts("name bond") },
    install: harmless("aptSources console kernelOptions"),
  },
  libvirt: {
    ...harmless("image aptSources"),
    ...guarded("pool storeDiskGiB nameservers", LIBVIRT),
    hypervisors: {
      ...needsConsent(WHOLE, "its storage pool is deleted, with all disks in it", removed),
      ...guarded("name uri kvm failureDomains providerBridges", LIBVIRT),
      bridges: guarded("*", LIBVIRT),
      fence: restarts("address port user hostKey"),
    },
    sizes: { "*": { ...restarts("vcpus memoryMiB"), ...guarded("diskGiB", LIBVIRT) } },
  },
  corosync: restarts("token"),
  pacemaker: harmless("stonithAction monitorSeconds systemdSeconds dcDeadtimeSeconds"),
  fencing: restarts("method answerSeconds powerSeconds powerWaitSeconds silenceSeconds watchdogDevice watchdogSeconds"),
  haproxy: restarts("interMs fall rise serverTimeout maxconn"),
  galera: { ...restarts("bufferPoolMiB maxConnections gcacheMiB applierThreads"), ...harmless("joinTimeoutSeconds") },
  database: restarts("poolSize poolOverflow"),
  rabbitmq: restarts("memoryHighWatermarkMiB netTickSeconds schedulers"),
  memcached: restarts("memoryMiB maxConnections"),
  keystone: {
    ...restarts("processes threads passwordHashRounds"),
    fernet: { ...needsConsent("version", "tokens of retired keys are valid again, and newer ones aren't", lowered), ...restarts("maxActiveKeys") },
  },
  ldap: {
    ...needsConsent(WHOLE, "its users can no longer log in", removed),
    ...guarded("domain", "login.md"),
    ...restarts("urls startTls authority bindDn users groups schema options"),
  },
  openid: {
    ...needsConsent(WHOLE, "its users can no longer log in", removed),
    ...guarded("name", "login.md"),
    ...needsConsent("issuer nameClaim", "other people may get the roles of today's users"),
    ...restarts("title authority clientId cliClientId scopes membershipHours groupsClaim"),
  },
  ceph,
  glance: { ...guarded("folder", STORAGE), ...restarts("stagingGiB webDownload") },
  nova: { ...guarded("disks", STORAGE), ...restarts("virtType minApiProcesses cpuAllocationRatio reservedHostCpus reservedHostMemoryMiB") },
  neutron: {
    ...restarts("datapath nameservers domain distributedFloatingIps ovnElectionMs"),
    ...needsConsent("ipv6Pool", "projects have their subnets from it", changedOrRemoved),
  },
  physicalNetworks: { ...guarded(WHOLE, NETWORKS), ...guarded("name", NETWORKS), ...restarts("interface mtu onCompute tenantVlans") },
  providerNetworks: {
    ...needsConsent(WHOLE, "Neutron deletes the network", removed),
    ...guarded("name physicalNetwork vlan", NETWORKS),
    ...needsConsent("external shared", "other projects gain or lose the network"),
    subnets: {
      ...needsConsent(WHOLE, "Neutron deletes the subnet", removed),
      ...needsConsent("cidr gateway ipv6Mode", "its servers lose their addresses or their way outside"),
      ...harmless("nameservers"),
      pool: harmless("start end"),
    },
  },
  volumeBackends: {
    ...needsConsent(WHOLE, "its volumes can no longer be attached or deleted", removed),
    ...needsConsent("name driver", "Cinder may no longer find its volumes"),
    ...needsConsent("options", "Cinder may no longer find its volumes", namesPlace),
    ...restarts("secrets packages pythonPackages multipath units"),
  },
  volumeBackups: {
    ceph: { ...needsConsent("pool", BACKUPS_STAY, hasVolumeBackups), ...restarts("user") },
    nfs: { ...needsConsent("share", BACKUPS_STAY, hasVolumeBackups), ...restarts("options") },
    s3: { ...needsConsent("url bucket", BACKUPS_STAY, hasVolumeBackups), ...restarts("accessKey") },
  },
  octavia: {
    ...needsConsent("amphora", "load balancers with amphorae can no longer be changed or repaired", switchedOff),
    ...restarts("defaultProvider vcpus memoryMiB imageVersion"),
  },
  designate: harmless("nameserver"),
  horizon: restarts("processes threads sessionMinutes"),
  computeGroups: {
    ...restarts(WHOLE),
    ...guarded("disks", STORAGE),
    ...restarts("name exclusive properties cpuModel dedicatedCpus sharedCpus"),
    hugePages: restarts("sizeMiB count"),
    pciDevices: { ...restarts(WHOLE), ...restarts("alias id type addresses") },
  },
  instanceHa: restarts("enabled silentSeconds"),
  housekeeping: { ...needsConsent("keepDeletedDays", "the databases forget older records tonight", lowered), ...harmless("logFileMiB") },
  time: restarts("enabled servers"),
  logs: restarts("server port tls authority queueMiB"),
  updates: restarts("snapshot record lock patches sources"),
  backup: {
    ...needsConsent(WHOLE, "the cloud takes no more backups", unlessNone("backup", removed)),
    ...needsConsent("keepDays keepWeeks", "older backups are deleted tonight", lowered),
    ...harmless("repository hostKey accessKey authority everyHours"),
    restore: { ...guarded(WHOLE, "backup.md"), ...guarded("id rebuild", "backup.md") },
  },
  audit: {
    ...needsConsent("enabled", "the cloud no longer records who changes what", switchedOff),
    ...needsConsent("keepDays keepMiB", "older records are deleted", lowered),
  },
  capacity: restarts("spareHosts balance"),
  undelete: needsConsent("keepHours fullPercent", "deleted disks go earlier", lowered),
  serverBackups: {
    ...needsConsent(WHOLE, "servers and volumes get no more backups", removed),
    ...harmless("repository hostKey accessKey authority readMiB"),
    policies: {
      "*": {
        ...needsConsent(WHOLE, "its servers and volumes get the default policy, or no backups", removed),
        ...needsConsent("default", "servers and volumes that choose no policy get another one, or no backups", switchedOff),
        ...harmless("at"),
        keep: needsConsent("daily weekly monthly yearly", "older backups are deleted tonight", lowered),
      },
    },
  },
  secondSite: {
    ...needsConsent(WHOLE, "no server is copied any more, and none can fail over", removed),
    ...restarts("address everyMinutes sendMiB"),
    servers: { ...needsConsent(WHOLE, "the second site deletes its copies after a day", removed), ...restarts("project domain name") },
  },
  monitoring: {
    ...needsConsent("enabled prometheus", "the cloud sends no more alerts", unlessNone("monitoring.receivers", switchedOff)),
    ...needsConsent("keepDays keepGiB", "Prometheus deletes older metrics", lowered),
    ...harmless("scrapers"),
    receivers: {
      ...needsConsent(WHOLE, "no person gets alerts", unlessNone("monitoring.receivers", also(removed, "if it is the last one", (_, __, { monitoring }) => monitoring.receivers.length === 0))),
      ...restarts("name type severity url to from server user hello tls"),
    },
  },
  controllerSize: restarts("cpus memoryGiB"),
  workers: restarts("apiProcesses apiThreads rpc"),
  batches: harmless("percent"),
  timeouts: restarts("short"),
  firewall: {
    ...needsConsent("operators", "everybody with a route reaches SSH and the internal APIs", also(removed, "if it is the last one", (_, __, { firewall }) => firewall.operators.length === 0)),
    ...needsConsent("shareClients", "whatever has a key of Ceph there can read all volumes", {
      text: "to add an address",
      holds: ({ was }) => was === undefined,
    }),
    ...harmless("trusted"),
  },
  security: {
    ...guarded("tls generation rotation", SECURITY),
    ...restarts("certificatesUntil authority lockoutFailures lockoutMinutes failuresPerMinute scratchPercent connectionsPerPort"),
  },
  ...needsConsent("services", "the service stops, and users no longer reach what they have in it. Without barbican, encrypted volumes can't be attached", removed),
  ...needsConsent("extensions", "its services stop, and its steps are undone", removed),
  ...needsConsent("config", "the service may no longer find its data", namesPlace),
  content: {
    ...needsConsent("enabled", "the external network, the volume types, the images and the project demo are deleted", also(switchedOff, "", (_, { hosts: all }) => hasCompute(all))),
    ...harmless("testImage debianImage presets"),
    images: {
      ...needsConsent(WHOLE, "Glance deletes the image, and its servers can't be rebuilt from it", removed),
      ...needsConsent("name checksum", "Glance deletes the former image, and its servers can't be rebuilt from it"),
      ...harmless("source minDiskGiB minRamMiB properties"),
    },
    flavors: { ...harmless(WHOLE), ...harmless("name vcpus ramMiB diskGiB group extraSpecs") },
    floatingPool: {
      ...needsConsent("start", "floating IPs in use may be outside of it", narrows(1)),
      ...needsConsent("end", "floating IPs in use may be outside of it", narrows(-1)),
    },
    quotas: harmless("instances cores ramMiB volumes gigabytes floatingips"),
  },
  ...needsConsent("secretVersions", "a password or key that was rotated is valid again", also(lowered, "", (_, before, after) => before.security.generation === after.security.generation)),
  // The guards of the seed compare these, which the state's configuration doesn't have.
  ...guarded("seed nextSeed secrets", "state.md"),
  ...restarts("sshPrivateKey tlsPrivateKey"),
};
