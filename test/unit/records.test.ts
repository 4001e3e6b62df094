import test from "ava";
import { compare } from "../../cli/operations/records/compare";
import type { Domain, Findings, Server, Stored, Volume } from "../../cli/operations/records/look";
import { differenceLines } from "../../cli/operations/records/repair";
import { BACKEND } from "../../components/config/backends";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";

// What a restore finds, when users went on after the backup.

const cloud = parsedCloud(development.options, "dev");

const idOf = (letter: string): string => `${letter.repeat(8)}-0000-0000-0000-000000000000`;
const [A, B, C, D] = [idOf("a"), idOf("b"), idOf("c"), idOf("d")];

const server = (id: string, more: Partial<Server> = {}): Server => ({
  id,
  hasDisk: true,
  host: "cmp1",
  isBusy: false,
  isDeleted: false,
  state: "active",
  ...more,
});
const volume = (id: string, more: Partial<Volume> = {}): Volume => ({
  id,
  backend: BACKEND,
  isBusy: false,
  isDeleted: false,
  isHeld: false,
  nameId: id,
  sizeGiB: 10,
  status: "available",
  ...more,
});
const domain = (id: string, host: string, ...volumes: string[]): Domain => ({
  id,
  host,
  project: "theirs",
  runs: true,
  disks: volumes.map((each) => ({
    bus: "virtio",
    device: "vdb",
    image: `volumes/volume-${each}`,
    volume: each,
  })),
});
const data = (id: string, sizeGiB = 10): Stored => ({
  pool: "volumes",
  image: `volume-${id}`,
  size: sizeGiB * 2 ** 30,
});
const disk = (id: string): Stored => ({ pool: "vms", image: `${id}_disk`, size: 2 ** 30 });

/** The records say that server A has volume C. */
const attached = (isRoot = false): Partial<Findings> => ({
  attachments: [{ id: "1", server: A, status: "attached", volume: C }],
  mappings: [{ attachment: "1", isRoot, server: A, volume: C }],
  servers: [server(A, { hasDisk: !isRoot })],
  volumes: [volume(C, { status: "in-use" })],
});

/** The printed lines with letters for ids, and each title cut to its first word. */
function found(findings: Partial<Findings>): string[] {
  const differences = compare(cloud, {
    administrators: [{ id: "admin" }],
    attachments: [],
    domains: [],
    images: [],
    mappings: [],
    projects: [
      { id: "admins", isAdmins: true },
      { id: "theirs", isAdmins: false },
    ],
    servers: [],
    silent: new Map(),
    snapshots: [],
    stored: [],
    volumes: [],
    ...findings,
  });
  return differenceLines(differences)
    .slice(0, -1)
    .map((line) => (line.startsWith(" ") ? line.trim() : line.split(" ")[0]!))
    .map((line) => line.replace(/(\w)\1{7}[0-]{28}/g, (_, letter: string) => letter.toUpperCase()));
}

test("records that agree give no line, also with the header of an encrypted volume", (t) => {
  t.deepEqual(
    found({ ...attached(), domains: [domain(A, "cmp1", C)], stored: [disk(A), data(C, 10.01)] }),
    [],
  );
});

test("what is younger, moved or deleted is listed", (t) => {
  t.deepEqual(
    found({
      domains: [domain(A, "cmp2"), domain(B, "cmp2")],
      servers: [server(A), server(D, { host: "cmp3" })],
      silent: new Map([["cmp3", "no route"]]),
      stored: [disk(A), disk(B)],
      volumes: [volume(C)],
    }),
    [
      "Records",
      "server A is on cmp2, not on cmp1",
      "Younger",
      "server B (cmp2, pool vms)",
      "Deleted",
      "volume C",
      "Not",
      "cmp3: no route",
    ],
  );
});

test("a volume that has grown gets its size", (t) => {
  t.deepEqual(found({ stored: [data(C, 100)], volumes: [volume(C)] }), [
    "Records",
    "volume C has 100 GiB, not 10",
  ]);
});

test("a volume that went to another server is detached first", (t) => {
  const domains = [domain(A, "cmp1"), domain(B, "cmp1", C)];
  t.deepEqual(
    found({ ...attached(), domains, servers: [server(A), server(B)], stored: [data(C)] }),
    ["Records", "server A no longer has volume C", "server B has volume C as vdb on cmp1"],
  );
});

test("a shelved server that boots from a volume doesn't count as deleted", (t) => {
  t.deepEqual(found({ ...attached(true), stored: [data(C)] }), [
    "Records",
    "server A is on no host, and gets the state stopped",
  ]);
});

test("the volume of a deleted server doesn't count as deleted while Ceph has it", (t) => {
  t.deepEqual(found({ ...attached(), stored: [data(C)] }).slice(2), ["Deleted", "server A"]);
});

test("no server counts as deleted while a host is silent", (t) => {
  t.deepEqual(found({ servers: [server(A)], silent: new Map([["cmp2", "no route"]]) }), [
    "Not",
    "cmp2: no route",
  ]);
});

test("a volume of another backend doesn't count as deleted", (t) => {
  t.deepEqual(found({ volumes: [volume(C, { backend: "nfs" })] }), []);
});

test("a younger server's volume goes to its project, and is held until that server stops", (t) => {
  const young = domain(B, "cmp2", C);
  t.deepEqual(found({ domains: [young], stored: [data(C), data(D)] }).slice(1, 4), [
    "volume C is younger than the backup, and becomes one of the project theirs",
    "volume D is younger than the backup, and becomes one of the project admin",
    "volume C gets the status maintenance while server B runs",
  ]);
  const held = { stored: [data(C)], volumes: [volume(C, { isHeld: true, status: "maintenance" })] };
  t.deepEqual(found({ ...held, domains: [young] }), ["Younger", "server B (cmp2)"]);
  t.is(found({ ...held, domains: [{ ...young, runs: false }] })[1], "volume C is available again");
});

test("a server that runs twice gets no repair", (t) => {
  t.deepEqual(found({ domains: [domain(A, "cmp1"), domain(A, "cmp2")], servers: [server(A)] }), [
    "Running",
    "server A (cmp1, cmp2)",
  ]);
});
