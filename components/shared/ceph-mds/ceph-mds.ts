import { leavesCeph } from "../../config/storage";
import { type Check, withParams } from "../../core/document";
import type { Service } from "../../core/service";
import { restoredParam } from "../ceph/restored";

export const FILE_SYSTEM = "shares";
/** In the order of `ceph fs new`. */
export const FILE_POOLS: readonly string[] = ["shares-metadata", "shares-data"];

const check: Check = (_, host) => ({
  params: { file_system: FILE_SYSTEM, leaves: leavesCeph(host) },
  verify: "ceph-mds/verify.sh",
});

/** CephFS for Manila's shares. */
export const cephMds: Service = {
  name: "ceph-mds",
  layer: "shared",
  roles: ["storage"],
  needsCompute: true,
  rare: true,
  when: ({ services }) => services.includes("manila"),
  mode: "active/passive",
  manager: "systemd",
  why: "one metadata server of CephFS is active, and Ceph's monitors choose it",
  whenItDies: "shares wait until one on another host has taken over",
  health: "it runs, and the file system has an active one",
  memoryMiB: 100,
  operations: { update: { units: ["ceph-mds@*.service"] } },
  // Its cache of 4 GiB, and half of that on top.
  reserve: ({ backend }) => ({ memoryMiB: backend === "lab" ? 100 : 6144, cpus: 1 }),
  packages: ["ceph-mds"],
  ports: [],
  watched: { "ceph-mds@*.service": { seconds: 30 } },
  impacts: [
    {
      files: ["/etc/ceph/ceph.conf"],
      how: "restarts",
      what: "Ceph's metadata server",
      turns: true,
      notice: "shares wait for seconds",
      apiCallsMayFail: false,
      serversPause: true,
    },
  ],
  check,
  needs: ["ceph"],
  stages: {
    start: {
      reads: ["ceph-client.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { pools: FILE_POOLS, ...restoredParam(cloud, host) }),
        script: "ceph-mds/start.sh",
      }),
    },
  },
};
