import { type Cloud, hostsWith } from "../../config";
import {
  type Check,
  scriptFile,
  type StepContent,
  TURN_SECONDS,
  withParams,
} from "../../core/document";
import type { Host } from "../../hosts/host";
import { lines, secret, uuidFor } from "../../core/render";
import { type Service, type ServiceFiles, tcp } from "../../core/service";
import { CEPH_USERS, monitors, POOLS, storingHosts } from "../ceph-client/ceph-client";

/** Ceph works on this host, and no object lacks a copy. */
const check: Check = (cloud, host) => ({
  params: {
    disks: storingHosts(cloud.hosts).reduce((sum, { disks }) => sum + Math.max(1, disks.length), 0),
    monitor: monitors(cloud.hosts).some(({ name }) => name === host.name),
    state: host.state,
  },
  verify: "ceph/verify.sh",
});

/** Ceph on the storage hosts: a monitor, a manager and an OSD for each disk. */
export const ceph: Service = {
  name: "ceph",
  layer: "shared",
  roles: ["storage"],
  needsCompute: true,
  mode: "active/active",
  manager: "systemd",
  why: "every object is on several hosts (ceph.replicas). The monitors work with a majority, and one manager is active",
  whenItDies:
    "volumes wait until the monitors mark it down (ceph.heartbeatGraceSeconds). Then the other copies take over",
  health:
    "a majority of the monitors, every OSD of the host up, no placement group without its copies",
  memoryMiB: 700,
  packages: ["ceph-mgr", "ceph-mon", "ceph-osd"],
  units: [
    "ceph-crash.service",
    "ceph-mgr.target",
    "ceph-mon.target",
    "ceph-osd.target",
    "ceph.target",
    "lvm2-monitor.service",
  ],
  ports: [
    tcp(3300, "monitor"),
    tcp(6789, "monitor, for older clients"),
    { ...tcp(6800, "disks and managers, up to 7568"), last: 7568 },
  ],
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
      content: ({ host }) => ({
        files: { ...cephFiles(host), ...scriptFiles(), ...diskFiles(host) },
      }),
    },
    bootstrap: {
      // A monitor waits for a majority of them.
      afterAll: ["ceph.configure"],
      reads: ["ceph-client.configure"],
      content: ({ cloud, host }) => ({
        params: {
          ...sharedParams(cloud, host),
          failure_domain: cloud.ceph.failureDomain,
          hosts: hostsWith(cloud, "storage").map(({ name, failureDomain }) =>
            cloud.ceph.failureDomain === "rack" ? `${name} ${failureDomain}` : name,
          ),
          // It changes the CRUSH map.
          leader: hostsWith(cloud, "storage").find(({ state }) => state === "active")!.name,
          min_size: cloud.ceph.minReplicas,
          monitors: monitors(cloud.hosts).map((host) => `${host.name} ${host.addresses.storage}`),
          pg_num_min: cloud.ceph.placementGroups,
          pools: POOLS,
          size: cloud.ceph.replicas,
          users: Object.keys(CEPH_USERS),
        },
        // Ceph gets a rotated key under its new version.
        secrets: Object.keys(CEPH_USERS).map((user) => `ceph-${user}`),
        script: "ceph/bootstrap.sh",
        // A monitor whose configuration changed restarts when the others are healthy, as in a start step.
        timeout: TURN_SECONDS,
      }),
    },
    start: {
      // The data of a drained host may go to one that is new.
      last: ({ state }) => state === "drained",
      reads: ["ceph-client.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          ...sharedParams(cloud, host),
          hosts: hostsWith(cloud, "storage").map(({ name }) => name),
          // Only makes the step run again.
          ...(host.replacedDisks > 0 ? { replaced_disks: host.replacedDisks } : {}),
        }),
        script: "ceph/start.sh",
      }),
    },
  },
};

function sharedParams(cloud: Cloud, { disks }: Pick<Host, "disks">): StepContent["params"] {
  return {
    disks_here: disks,
    fsid: uuidFor(cloud, "ceph"),
  };
}

/** Functions of the steps bootstrap and start. */
function scriptFiles(): ServiceFiles {
  return Object.fromEntries(
    ["ceph/monitors.sh", "ceph/osds.sh", "ceph/racks.sh"].map((name) => [
      `/usr/local/lib/openstack-ha/${name}`,
      { content: scriptFile(name) },
    ]),
  );
}

/** udev rules that give the disks to the user ceph at each boot. */
function diskFiles({ disks }: Pick<Host, "disks">): ServiceFiles {
  if (disks.length === 0) return {};
  const rules = disks.map((device) => {
    const name = device.replace(/^\/dev\//, "");
    const match = name.includes("/") ? `SYMLINK=="${name}"` : `KERNEL=="${name}"`;
    return `SUBSYSTEM=="block", ENV{DEVTYPE}=="disk", ${match}, OWNER="ceph", GROUP="ceph", MODE="0660"`;
  });
  // After the rules that name disks (60-persistent-storage.rules).
  return { "/etc/udev/rules.d/90-openstack-ha-ceph.rules": { content: lines(...rules) } };
}

function cephFiles({ name }: Host): ServiceFiles {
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
        // Ceph would take the system's host name, which may have capitals.
        `Environment=CEPH_ARGS=--crush-location=root=default,host=${name}`,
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
          Object.entries(CEPH_USERS).map(([user, caps]) => [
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
