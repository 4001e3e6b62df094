import { optionalServices } from "../../../components/config/catalogue";
import { BUILT_IN } from "../../../components/services";
import { HOST_KEY, readStackFile, type Options } from "../../fixtures/config/fixtures";

/** The clouds whose files are kept as snapshots and shown to the daemons' own checkers. */
export interface SnapshotCloud {
  /** Also the folder of its snapshots. */
  readonly name: string;
  readonly stack: string;
  readonly options: Options;
}

/** The lab of five hosts as it is committed: three controllers that are network and storage hosts too, and two compute hosts. */
export const development: SnapshotCloud = {
  name: "development",
  stack: "dev",
  options: readStackFile("Pulumi.five.yaml"),
};

const OLDER = { release: "2025.1", security: { tls: "off" } };

/** The same lab with Debian's own daemons and without TLS, for the images that tests enter. */
export const older: SnapshotCloud = {
  ...development,
  options: { ...development.options, ...OLDER },
};

/** Controllers and nothing else: an identity service. */
export const alone: SnapshotCloud = {
  name: "controllers-alone",
  stack: "controllers",
  options: { ...readStackFile("Pulumi.controllers.yaml"), ...OLDER },
};

/** Five controllers, hosts of every mixture of roles, and another value than the default for every option there is. */
export const five: SnapshotCloud = {
  name: "five-controllers",
  stack: "north-5",
  options: {
    release: "2025.1",
    region: "Region.North_2",
    backend: "lab",
    timeFactor: 2,
    networks: {
      management: { cidr: "172.20.0.0/22", mtu: 9000, vlan: 20, gateway: "172.20.3.254" },
      tunnel: { cidr: "172.20.4.0/22", mtu: 9000, vlan: 21 },
      storage: { cidr: "172.20.8.0/22", mtu: 8000, vlan: 22 },
      external: { cidr: "198.51.100.0/24", mtu: 1400, vlan: 23, gateway: "198.51.100.254" },
    },
    vips: { internal: "172.20.0.250", public: "198.51.100.250" },
    tls: {
      certificate: "test/fixtures/tls/five.pem",
      authority: "test/fixtures/tls/five.pem",
      name: "cloud.north.example",
      acme: { email: "ops@north.example" },
    },
    hosts: [
      { name: "alpha", id: 11, roles: ["controller"], failureDomain: "room-a" },
      { name: "bravo-2", id: 12, roles: ["controller", "network"], failureDomain: "room-b" },
      { name: "charlie", id: 13, roles: ["controller", "storage"], failureDomain: "room-a" },
      { name: "delta", id: 14, roles: ["controller", "storage"], failureDomain: "room-b" },
      {
        name: "echo",
        id: 15,
        roles: ["controller", "network", "storage"],
        failureDomain: "room-c",
        addresses: {
          management: "172.20.1.5",
          tunnel: "172.20.5.5",
          storage: "172.20.9.5",
          external: "198.51.100.55",
        },
      },
      {
        name: "foxtrot",
        id: 21,
        roles: ["compute"],
        failureDomain: "room-c",
        availabilityZone: "North",
        groups: ["fast", "gpu"],
      },
      {
        name: "golf",
        id: 22,
        roles: ["compute", "network", "storage"],
        failureDomain: "room-d",
        replacedDisks: 1,
      },
    ],
    lab: { slowMachine: true, machineId: 2, bmcOffset: 200, postSeconds: 7, uplink: true },
    octavia: {
      amphora: true,
      defaultProvider: "amphora",
      vcpus: 2,
      memoryMiB: 2048,
      imageVersion: 3,
    },
    corosync: { token: 4000 },
    pacemaker: {
      stonithAction: "off",
      monitorSeconds: 7,
      dcDeadtimeSeconds: 5,
      systemdSeconds: 45,
    },
    fencing: {
      answerSeconds: 12,
      powerSeconds: 40,
      powerWaitSeconds: 4,
      silenceSeconds: 6,
      watchdogDevice: "/dev/watchdog1",
      watchdogSeconds: 25,
    },
    haproxy: {
      interMs: 1250,
      fall: 3,
      rise: 4,
      serverTimeout: "95s",
      maxconn: 2500,
    },
    galera: {
      bufferPoolMiB: 512,
      maxConnections: 4000,
      gcacheMiB: 256,
      applierThreads: 4,
      joinTimeoutSeconds: 900,
    },
    database: { poolSize: 7, poolOverflow: 20 },
    rabbitmq: {
      memoryHighWatermarkMiB: 768,
      netTickSeconds: 20,
      schedulers: 2,
    },
    memcached: {
      memoryMiB: 128,
      maxConnections: 2048,
    },
    keystone: {
      processes: 3,
      threads: 2,
      fernet: { version: 7, maxActiveKeys: 4 },
      passwordHashRounds: 10,
    },
    batches: { percent: 50 },
    controllerSize: { cpus: 16, memoryGiB: 64 },
    timeouts: { short: false },
    designate: { nameserver: "ns.north.example" },
    glance: { stagingGiB: 50, webDownload: true },
    workers: { apiProcesses: 3, apiThreads: 6, rpc: 2 },
    ceph: {
      replicas: 4,
      minReplicas: 3,
      placementGroups: 32,
      failureDomain: "rack",
      fastFailover: false,
      osdFileGiB: 40,
      osdMemoryMiB: 1536,
      heartbeatSeconds: 3,
      monitorLeaseSeconds: 4,
      heartbeatGraceSeconds: 12,
      adjustHeartbeatGrace: true,
      monitorFreePercent: 20,
    },
    nova: {
      virtType: "kvm",
      cpuAllocationRatio: 2.5,
      reservedHostMemoryMiB: 1024,
      minApiProcesses: 4,
      reservedHostCpus: 2,
    },
    computeGroups: [
      {
        name: "fast",
        exclusive: true,
        cpuModel: "EPYC-Milan",
        dedicatedCpus: "8-31",
        sharedCpus: "2-7",
        hugePages: { sizeMiB: 2, count: 4096 },
      },
      {
        name: "gpu",
        properties: { cuda: true },
        pciDevices: [
          {
            alias: "a100",
            id: "10de:20b5",
            type: "pf",
            addresses: ["0000:3b:00.0", "0000:d8:00.0"],
          },
          { alias: "l4", id: "10de:27b8" },
        ],
      },
    ],
    instanceHa: { silentSeconds: 45 },
    neutron: {
      domain: "servers.north.example",
      datapath: "kernel",
      nameservers: ["10.9.3.5"],
      ovnElectionMs: 5000,
      ipv6Pool: "2001:db8:100::/48",
    },
    firewall: {
      operators: ["172.20.0.0/16", "172.20.64.0/24", "2001:db8:8::/64"],
      trusted: ["198.51.100.100"],
      shareClients: ["198.51.100.128/28"],
    },
    security: {
      tls: "required",
      certificatesUntil: "2098-06",
      lockoutFailures: 5,
      lockoutMinutes: 60,
      failuresPerMinute: 12,
      scratchPercent: 10,
      connectionsPerPort: 50000,
      generation: 2,
    },
    horizon: { processes: 2, threads: 3, sessionMinutes: 90 },
    housekeeping: { keepDeletedDays: 400, logFileMiB: 20 },
    time: { enabled: true, servers: ["ntp.north.example", "172.20.3.254"] },
    logs: {
      server: "logs.north.example",
      port: 7514,
      authority: "test/fixtures/tls/five.pem",
      queueMiB: 64,
    },
    updates: {
      snapshot: "20261201T080000Z",
      record: "test/fixtures/config/update.yaml",
      sources: ["deb http://mirror.north.example/{snapshot} trixie main"],
    },
    backup: {
      repository: "sftp:vault@vault.north.example:/srv/cloud",
      hostKey: HOST_KEY,
      everyHours: 6,
      keepDays: 30,
      keepWeeks: 52,
    },
    audit: { keepDays: 730, keepMiB: 4096 },
    capacity: { spareHosts: 2, balance: true },
    undelete: { keepHours: 72, fullPercent: 60 },
    serverBackups: {
      repository: "sftp:vault@vault.north.example:/srv/servers",
      hostKey: HOST_KEY,
      policies: {
        nightly: { at: "02:30", default: true },
        often: { at: ["06:00", "18:00"], keep: { daily: 14, weekly: 8, monthly: 6, yearly: 3 } },
      },
      readMiB: 500,
    },
    monitoring: {
      enabled: true,
      scrapers: ["172.20.70.5"],
      keepDays: 90,
      keepGiB: 40,
      receivers: [
        {
          name: "team",
          type: "email",
          to: ["ops@north.example"],
          from: "cloud@north.example",
          server: "mail.north.example:25",
          hello: "cloud.north.example",
          tls: false,
        },
        {
          name: "on-call",
          type: "webhook",
          severity: "critical",
          url: "https://pager.north.example/alerts",
        },
      ],
    },
    services: [...optionalServices(BUILT_IN)],
    config: {
      "nova.conf": { libvirt: { hw_disk_discard: "unmap" } },
      "controller/ceph.conf": { global: { debug_ms: 0 } },
    },
    content: {
      debianImage: true,
      presets: ["scs"],
      images: [
        {
          name: "Ubuntu 24.04",
          source: "images/noble.img",
          checksum: "5e".repeat(32),
          minDiskGiB: 4,
          minRamMiB: 512,
          properties: {
            image_build_date: "2026-01-01",
            image_original_user: "ubuntu",
            os_distro: "ubuntu",
            os_version: "24.04",
          },
        },
      ],
      enabled: false,
      testImage: false,
      flavors: [
        {
          name: "s1.large",
          vcpus: 4,
          ramMiB: 8192,
          diskGiB: 80,
          group: "fast",
          extraSpecs: { "hw:cpu_policy": "dedicated" },
        },
      ],
      floatingPool: { start: "198.51.100.100", end: "198.51.100.199" },
      quotas: {
        instances: 11,
        cores: 22,
        ramMiB: 33000,
        volumes: 44,
        gigabytes: 55,
        floatingips: 6,
      },
    },
    secretVersions: { "keystone-db": 2, "pacemaker-bmc": 3, "ssh-host-golf": 2 },
  },
};

export const clouds: readonly SnapshotCloud[] = [development, alone, five];
