import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { isWitness, spreadOver } from "../../config/rooms";
import {
  type Check,
  scriptFile,
  type StepContent,
  TURN_SECONDS,
  withParams,
} from "../../core/document";
import type { Task } from "../../core/jobs";
import type { Host } from "../../core/host";
import { lines, secret, uuidFor } from "../../util/render";
import {
  encrypted,
  type InCeph,
  inClear,
  type Service,
  type ServiceFiles,
  tcp,
} from "../../core/service";
import { LOOPBACK } from "../../core/ports";
import { usesTls } from "../../core/tls-stages";
import { monitors, storingHosts } from "../ceph-client/ceph-client";
import { leavesCeph } from "../../config/storage";
import { capabilities, clusterOf } from "../ceph-client/cluster";
import { operatorOptions } from "../../core/options";
import { cephDevices } from "../../config/hosts";
import { luksFiles, luksScripts, luksSecrets } from "./luks";
import { operations, purgedPools } from "./operations";
import { restoredParam } from "./restored";

const MSGR2 = encrypted("msgr2 secure, a key of Ceph");

/** Ceph works on this host, and no object lacks a copy. */
const CLIENT = "ceph/client.sh";

const check: Check = (cloud, host) => ({
  params: {
    disks: storingHosts(cloud.hosts).reduce((sum, { disks }) => sum + Math.max(1, disks.length), 0),
    monitor: monitors(cloud.hosts).some(({ name }) => name === host.name),
    state: isWitness(host) ? "witness" : leavesCeph(host) ? "drained" : "active",
  },
  verify: [CLIENT, "ceph/verify.sh"],
});

const hasOsds = (_: Cloud, host: Host): boolean => !isWitness(host);

/** Ceph on the storage hosts: a monitor, a manager and an OSD for each disk. The witness has only a monitor. */
export const ceph: Service = {
  name: "ceph",
  layer: "shared",
  roles: ["storage", "witness"],
  needsCompute: true,
  when: ({ ceph }) => ceph.enabled && !ceph.external,
  mode: "active/active",
  manager: "systemd",
  why: "every object is on several hosts (ceph.replicas). The monitors work with a majority, and one manager is active",
  whenItDies:
    "volumes wait until the monitors mark it down (ceph.heartbeatGraceSeconds). Then the other copies take over",
  health:
    "a majority of the monitors, every OSD of the host up, no placement group without its copies",
  memoryMiB: 700,
  operations,
  afterFencing: "ceph/fenced.sh",
  reserve: ({ ceph }, { disks }) => {
    const osds = Math.max(1, disks.length);
    // An OSD exceeds its target while it recovers. The rest is for monitor and manager.
    return { memoryMiB: 500 + 1.25 * osds * ceph.osdMemoryMiB, cpus: osds };
  },
  packages: ["ceph-mgr", "ceph-mon", "ceph-osd"],
  extraPackages: ({ cloud }) => (cloud?.ceph.encrypt ? ["cryptsetup-bin"] : []),
  units: [
    "ceph-crash.service",
    "ceph-mgr.target",
    "ceph-mon.target",
    "ceph-osd.target",
    "ceph.target",
    "lvm2-monitor.service",
  ],
  ports: [
    tcp(3300, "monitor", MSGR2),
    tcp(
      6789,
      "monitor, for older clients",
      inClear(
        "Nova puts this port in each server's XML. A client needs a key, and moves to 3300 once it has the list of monitors",
      ),
    ),
    { ...tcp(6800, "disks and managers, up to 7568", MSGR2), last: 7568 },
  ].map((port) => ({ ...port, from: ["controller", "compute", "storage", "witness"] })),
  impacts: [
    {
      stage: "bootstrap",
      files: ["/etc/ceph/ceph.conf"],
      how: "restarts",
      what: "Ceph's monitor",
      turns: true,
      notice: "nobody, while a majority is left",
      apiCallsMayFail: false,
    },
    {
      files: ["/etc/ceph/ceph.conf"],
      how: "restarts",
      what: "Ceph's manager and OSD",
      turns: true,
      notice: "writes to its objects wait for seconds, until the other copies take over",
      apiCallsMayFail: false,
      serversPause: true,
    },
  ],
  watched: {
    "ceph-mgr@*.service": { seconds: 30 },
    "ceph-mon@*.service": { seconds: 15 },
    "ceph-osd@*.service": { seconds: 15 },
  },
  check,
  stages: {
    configure: {
      after: ["ceph-client.configure"],
      content: ({ cloud, host, services }) => ({
        files: {
          ...cephFiles(cloud, host, services),
          ...scriptFiles(),
          ...diskFiles(host),
          ...luksFiles(cloud),
        },
      }),
    },
    bootstrap: {
      // A monitor waits for a majority of them.
      afterAll: ["ceph.configure"],
      after: ["restore.bootstrap"],
      reads: ["ceph-client.configure"],
      content: ({ cloud, host, services }) => ({
        params: {
          ...sharedParams(cloud, host),
          failure_domain: spreadOver(cloud),
          hosts: hostsWith(cloud, "storage").map(({ name, failureDomain }) =>
            cloud.ceph.failureDomain === "rack" ? `${name} ${failureDomain}` : name,
          ),
          leader: leader(cloud),
          min_size: cloud.ceph.minReplicas,
          monitors: monitorLines(cloud),
          pg_num_min: cloud.ceph.placementGroups,
          pools: poolClasses(cloud, services).map(([pool]) => pool),
          service_pools: services.flatMap(({ inCeph }) => (inCeph ? servicePools(inCeph) : [])),
          size: cloud.ceph.replicas,
          users: Object.keys(users(cloud, services)),
        },
        // Ceph gets a rotated key under its new version.
        secrets: Object.keys(users(cloud, services))
          .map((user) => `ceph-${user}`)
          .concat("ceph-admin", "ceph-mon", luksSecrets(cloud)),
        script: [
          CLIENT,
          ...luksScripts(cloud),
          ...(cloud.security.rotation ? ["ceph/own-keys.sh"] : []),
          "ceph/bootstrap.sh",
        ],
        // A monitor whose configuration changed restarts when the others are healthy, as in a start step.
        timeout: TURN_SECONDS,
      }),
    },
    start: {
      // The data of a drained host may go to one that is new.
      last: leavesCeph,
      on: hasOsds,
      reads: ["ceph-client.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          ...sharedParams(cloud, host),
          hosts: hostsWith(cloud, "storage").map(({ name }) => name),
          ...restoredParam(cloud, host),
          // Only makes the step run again.
          ...(host.replacedDisks > 0 ? { replaced_disks: host.replacedDisks } : {}),
        }),
        script: [...luksScripts(cloud), "ceph/start.sh"],
      }),
    },
    // A rule for a device class needs the OSDs of all hosts.
    verify: {
      on: hasOsds,
      afterAll: ["ceph.start"],
      content: ({ cloud, host, services }) => ({
        params: {
          classes: cloud.ceph.deviceClass
            ? poolClasses(cloud, services).map((each) => each.join(" "))
            : [],
          failure_domain: spreadOver(cloud),
          leads: leader(cloud) === host.name,
          metrics_address: usesTls(cloud) ? LOOPBACK : "",
          metrics: cloud.monitoring.enabled,
          purged: purgedPools(cloud),
          size: cloud.ceph.replicas,
        },
        script: [CLIENT, "ceph/classes.sh"],
      }),
    },
  },
};

const monitorLines = ({ hosts }: Cloud): string[] =>
  monitors(hosts).map((host) => `${host.name} ${host.addresses.storage}`);

/** Packs the maps of a host's OSDs into a file, for a restore. */
export function offerTask(cloud: Cloud, host: HostConfig, file: string): Task {
  return {
    service: "ceph",
    stage: "offer",
    scripts: [...luksScripts(cloud), "ceph/osds.sh", "ceph/monitors.sh", "ceph/offer.sh"],
    params: { ...sharedParams(cloud, host), file, monitors: monitorLines(cloud) },
    timeout: TURN_SECONDS,
  };
}

/** It changes the CRUSH map. */
function leader({ hosts }: Cloud): string {
  return storingHosts(hosts).find(({ state }) => state !== "absent")!.name;
}

/** With application and fewest placement groups. They are many, and an OSD takes only 250 groups. CephFS itself sets 16. */
const servicePools = ({ application, pools }: InCeph): string[] =>
  pools.map((pool) => `${pool} ${application} ${application === "cephfs" ? 16 : 8}`);

/** What each of Ceph's users may do. */
function users(
  cloud: Cloud,
  services: readonly Service[],
): Record<string, Readonly<Record<string, string>>> {
  const more = services.flatMap(({ inCeph, name }) =>
    inCeph ? [[name, inCeph.capabilities] as const] : [],
  );
  return { ...capabilities(cloud), ...Object.fromEntries(more) };
}

function poolClasses(
  cloud: Cloud,
  services: readonly Service[] = [],
): [pool: string, deviceClass: string | undefined][] {
  const { pools, tiers } = clusterOf(cloud);
  const usual = [
    ...Object.values(pools),
    ...services.flatMap(({ inCeph }) => inCeph?.pools ?? []),
  ].map((pool) => ({ pool, deviceClass: cloud.ceph.deviceClass }));
  return [...usual, ...tiers].map(({ deviceClass, pool }) => [pool, deviceClass]);
}

function sharedParams(
  cloud: Cloud,
  { disks, osds = [] }: Pick<Host, "disks" | "osds">,
): StepContent["params"] {
  return {
    disks_here: disks,
    osds: osds.map((osd) => `${osd.disk} ${osd.class ?? "-"} ${osd.database ?? "-"}`),
    fsid: uuidFor(cloud, "ceph"),
  };
}

/** Functions of the steps bootstrap and start. */
function scriptFiles(): ServiceFiles {
  return Object.fromEntries(
    ["ceph/monitors.sh", "ceph/osds.sh", "ceph/racks.sh", "ceph/restore.sh", "ceph/trash.sh"].map(
      (name) => [`/usr/local/lib/openstack-ha/${name}`, { content: scriptFile(name) }],
    ),
  );
}

/** udev rules that give the disks to the user ceph at each boot. */
function diskFiles({ disks, osds = [] }: Host): ServiceFiles {
  if (disks.length === 0) return {};
  const rules = cephDevices({ disks, osds }).map((device) => {
    const name = device.replace(/^\/dev\//, "");
    const match = name.includes("/") ? `SYMLINK=="${name}"` : `KERNEL=="${name}"`;
    return `SUBSYSTEM=="block", ${disks.includes(device) ? 'ENV{DEVTYPE}=="disk", ' : ""}${match}, OWNER="ceph", GROUP="ceph", MODE="0660"`;
  });
  // After the rules that name disks (60-persistent-storage.rules).
  return { "/etc/udev/rules.d/90-openstack-ha-ceph.rules": { content: lines(...rules) } };
}

/** Ceph would take the system's host name, which may have capitals. A location in `config` stays. */
function crushLocation(cloud: Cloud, host: Host): string[] {
  const isSet = /crush.location/.test(JSON.stringify(operatorOptions(cloud, host, "ceph.conf")));
  return isSet ? [] : [`Environment=CEPH_ARGS=--crush-location=root=default,host=${host.name}`];
}

function cephFiles(cloud: Cloud, host: Host, services: readonly Service[]): ServiceFiles {
  const all = { mds: "allow *", mgr: "allow *", mon: "allow *", osd: "allow *" };
  const administrator = { "client.admin": entity("ceph-admin", all) };
  return {
    // For all units whose names begin with "ceph-". Debian's give up after three or five failures in half an hour.
    "/etc/systemd/system/ceph-.service.d/openstack-ha.conf": {
      content: lines("[Unit]", "StartLimitIntervalSec=0"),
    },
    // In place of that one, which has its name. An OSD whose network comes and goes ends without an error.
    "/etc/systemd/system/ceph-osd@.service.d/openstack-ha.conf": {
      content: lines(
        "[Unit]",
        "StartLimitIntervalSec=0",
        "",
        "[Service]",
        ...crushLocation(cloud, host),
        "Restart=always",
        // An OSD that keeps failing has to stay down until Ceph marks it out: 10 minutes, or up to 20 if it was slow before.
        "RestartSteps=4",
        "RestartMaxDelaySec=30min",
      ),
    },
    "/usr/share/ceph/mgr/bcrypt.py": {
      content: lines(
        "# The manager's Python can't load the real bcrypt, without which most modules fail. Only the dashboard would use it.",
      ),
    },
    "/etc/ceph/ceph.client.admin.keyring": { content: administrator, mode: "0600" },
    // What a new monitor starts with, and what the keys of the users are compared with.
    "/etc/ceph/ceph.mon.keyring": {
      content: {
        "mon.": entity("ceph-mon", { mon: "allow *" }),
        ...administrator,
        ...Object.fromEntries(
          Object.entries(users(cloud, services)).map(([user, caps]) => [
            `client.${user}`,
            entity(`ceph-${user}`, caps),
          ]),
        ),
      },
      mode: "0600",
      owner: "ceph",
      group: "ceph",
    },
  };
}

function entity(name: string, caps: Readonly<Record<string, string>>): Record<string, string> {
  return {
    key: secret(name),
    ...Object.fromEntries(
      Object.entries(caps).map(([daemon, cap]) => [`caps ${daemon}`, `"${cap}"`]),
    ),
  };
}
