import { z } from "zod";
import { cephUser, flag, integer, label, plainName, text } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

/** The next one that is not less. */
function powerOfTwo(count: number): number {
  return 2 ** Math.ceil(Math.log2(count));
}

const pool = (what: string, name: string) =>
  label("pool name").describe(`Pool of ${what}. Default ${name}.`).default(name);
const user = (what: string, name: string) =>
  cephUser
    .describe(`User for ${what}. Its key is the secret ceph-${name}. Default ${name}.`)
    .default(name);

const external = z.strictObject({
  fsid: text(
    /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/,
    "is not the id of a Ceph cluster",
    "copy what `ceph fsid` prints",
    (id) => id.toLowerCase(),
  ).meta({
    description: "What `ceph fsid` prints.",
    examples: ["0b6e7a52-3c1d-4f0e-9a57-2d8c4e6f1a30"],
  }),
  monitors: z
    .array(
      text(
        /^[A-Za-z0-9][A-Za-z0-9.-]*(?::\d{1,5})?$/,
        "is not a monitor",
        "write its IPv4 address or its name, and a port only if it is unusual",
      ),
    )
    .min(1)
    .meta({ description: "Addresses or names of its monitors.", examples: [["10.20.2.41"]] }),
  pools: z
    .strictObject({
      images: pool("images", "images"),
      vms: pool("the servers' own disks", "vms"),
      volumes: pool("volumes", "volumes"),
    })
    .describe("They have to exist.")
    .prefault({}),
  users: z
    .strictObject({
      cinder: user("volumes", "cinder"),
      glance: user("Glance", "glance"),
      nova: cephUser
        .describe(
          "Another user for the servers' own disks. Its key is the secret ceph-nova. Default: Cinder's.",
        )
        .optional(),
    })
    .describe("They have to exist.")
    .prefault({}),
});

const tier = z.strictObject({
  name: plainName(40).meta({ description: "Also that of its volume type.", examples: ["fast"] }),
  deviceClass: plainName(40)
    .describe("Class of the OSDs that store it. Default: its name.")
    .optional(),
  pool: label("pool name").describe("Its pool. Default volumes-NAME.").optional(),
});

const ceph = z
  .strictObject({
    enabled: flag(true).describe("Whether the cloud uses Ceph. Default true."),
    external: external
      .describe(
        "An existing cluster, instead of hosts with the role storage. The cloud doesn't administer it.",
      )
      .optional(),
    deviceClass: plainName(40)
      .meta({
        description:
          "Class of the OSDs for images, the servers' disks and the volume type ceph. A change makes Ceph move data. Default: all OSDs.",
        examples: ["ssd"],
      })
      .optional(),
    tiers: z
      .array(tier)
      .describe("Further volume types, each with its own pool. Default none.")
      .default([]),
    replicas: integer(1, 5, 3).describe(
      "Copies of each object, each on another host. Default 3. Without highAvailability, at most one for each storage host.",
    ),
    minReplicas: integer(1, 4, 2).describe(
      "Copies that Ceph needs to accept a write (min_size). Default 2: one host can fail.",
    ),
    failureDomain: z
      .enum(["host", "rack"])
      .describe(
        "With `rack`, each copy is in another `hosts[].failureDomain`. A change makes Ceph move most of its data. Default host.",
      )
      .default("host"),
    placementGroups: integer(1, 4096)
      .describe(
        "Fewest placement groups of each pool of images, servers and volumes, a power of two. Ceph adds more as the pools fill. Default 16.",
      )
      .refine((count) => count === powerOfTwo(count), {
        error: ({ input }) =>
          `${String(input)} is not a power of two; use ${powerOfTwo(Number(input))}`,
      })
      .default(16),
    osdFileGiB: integer(4, 65536, 20).describe(
      "GiB of the file that an OSD uses instead of a disk. The file is sparse. Default 20.",
    ),
    osdMemoryMiB: integer(896, 262144, 2048).describe(
      "Memory target of an OSD in MiB (osd_memory_target). Default 2048 (Ceph's own: 4096; its least: 896).",
    ),
    heartbeatSeconds: integer(1, 30)
      .describe(
        "Seconds between two heartbeats of an OSD. Default: 6 (Ceph's own), or a third of heartbeatGraceSeconds if that is less.",
      )
      .optional(),
    monitorLeaseSeconds: integer(1, 30, 5).describe(
      "Lease of the monitors in seconds (mon_lease). A lost one is noticed after twice that. Default 5 (Ceph's own).",
    ),
    heartbeatGraceSeconds: integer(3, 120, 20).describe(
      "Seconds of silence until Ceph marks an OSD down and uses the other copies. Default 20 (Ceph's own): a busy disk can be silent for 10 s.",
    ),
    encrypt: flag(false).describe(
      "Whether new OSDs are encrypted with LUKS. Default false, and true on bare metal with `safeDefaults`.",
    ),
    fastFailover: flag(false).describe(
      "Whether OSDs and clients give up on a silent peer or monitor sooner than Ceph's own settings do. Default false.",
    ),
    monitorFreePercent: integer(1, 90, 30).describe(
      "Percent of free space on a monitor's root disk below which Ceph warns. Default 30 (Ceph's own).",
    ),
    adjustHeartbeatGrace: flag(true).describe(
      "Whether an OSD that was slow before gets more time than heartbeatGraceSeconds. Default true (Ceph's own).",
    ),
  })
  .describe("Ceph, which stores images, volumes and the disks of servers (VMs).");

export const options = {
  blocks: { ceph: ceph.prefault({}) },
  secrets: {
    "ceph-admin": { kind: "cephx", meaning: "Ceph's administrator", fixed: true },
    "ceph-cinder": {
      kind: "cephx",
      meaning: "volumes and servers' disks in Ceph",
      // Running servers keep the old key.
      fixed: true,
    },
    "ceph-disks": { kind: "keyfile", meaning: "key of encrypted OSDs", length: 64, fixed: true },
    "ceph-glance": { kind: "cephx", meaning: "images in Ceph" },
    "ceph-nova": {
      kind: "cephx",
      meaning: "servers' disks in an existing Ceph, with ceph.external.users.nova",
      fixed: true,
    },
    "ceph-mon": {
      kind: "cephx",
      meaning: "key that Ceph's monitors know each other by",
      // The monitors restart for it, and running servers have to find them again while their own key still works.
      early: true,
      fixed: true,
    },
  },
} satisfies ServiceOptions;
