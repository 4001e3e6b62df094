import { execFileSync } from "node:child_process";
import * as path from "node:path";
import test from "ava";
import { capacityOf, lacksRoom, type Report, screen } from "../../cli/operations/capacity/screen";
import { readScript, scriptFile } from "../../components/core/document";
import { matchFile } from "./support/snapshots";

// The model of components/operations/capacity/job, Ceph's room to heal, and the screen. test/daemons has them beside Nova's scheduler.

const NO_ROOM = "no other host has room";

function of(name: string): unknown {
  const program = path.join(__dirname, "support/capacity.py");
  return JSON.parse(execFileSync("python3", [program, name], { encoding: "utf8" }));
}

test("servers are packed more tightly where they have to be", (t) => {
  t.deepEqual(of("packing"), {});
});

test("a higher priority goes first, and a running server before a stopped one", (t) => {
  t.deepEqual(of("priority"), { large: NO_ROOM, last: NO_ROOM });
});

test("what no room would restart is named, and isn't refused", (t) => {
  const barred = "its zone, flavor or group allows no other host";
  t.deepEqual(of("rules"), {
    admits: true,
    down: { "apart-a": barred, local: "its disk is on its host", zoned: barred },
  });
});

test("the reserve refuses only what leaves more servers without room", (t) => {
  t.deepEqual(of("reserve"), {
    "the last that fits": true,
    "one more": false,
    "one that grows": false,
    "one that shrinks": true,
    "too large for the other host": false,
    "on the only host": true,
    "while a host reboots": true,
    "while a person has disabled it": false,
    "beside a full group": true,
    "with one spare of four": true,
    "with two spare of four": false,
    "with two rooms": false,
  });
});

test("a flavor asks for dedicated processors, pages and devices", (t) => {
  const cell = { memory: 2048, pages: 2 ** 20, pinned: 2 };
  t.deepEqual(of("flavor"), {
    amounts: { DISK_GB: 11, MEMORY_MB: 4096, PCPU: 4, "PCI 10de:1": 2 },
    cells: [cell, cell],
  });
});

test("balancing ends on random loads, and breaks no rule", (t) => {
  t.deepEqual(of("balancing"), { faults: [], hasMoved: true });
});

test("balancing refills one empty host among many, with running servers", (t) => {
  t.deepEqual(of("returned"), { moves: 17, paused: 0, to: ["h20"] });
});

test("the screen names the servers that would stay down, as status does", (t) => {
  const { notices, report, why } = of("screen") as {
    notices: string[][];
    report: Report;
    why: unknown;
  };
  const capacity = capacityOf(
    report,
    [
      { kind: "room", topic: "memory for servers", text: "1 2 9" },
      { kind: "room", topic: "addresses of external", text: "5 100 0" },
      { kind: "healing", topic: "host a", text: "0.5 heals" },
      { kind: "healing", topic: "domain rack1", text: "- waits" },
    ],
    1,
  );
  matchFile(t, "capacity.txt", `${screen(capacity).join("\n")}\n`);
  t.true(lacksRoom(capacity, false));
  t.regex(notices.at(-1)!.join(" "), /^attention reserve after the loss of a, c, no host has room/);
  t.deepEqual(why, [
    { hosts: ["a", "b", "c"], why: "MEMORY_MB: needs 16384 MiB of memory, and gets at most 4096" },
    { hosts: ["d"], why: "ComputeFilter: disabled (fan)" },
  ]);
});

/** @param hosts Each as `RACK USED`, with one OSD of 100. */
function healing(hosts: readonly string[], layout: object): string[] {
  const parts = hosts.map((each) => each.split(" "));
  const nodes = parts.flatMap(([, used], id) => [
    { id: -2 - id, name: `h${id}`, type: "host", children: [id] },
    {
      id,
      type: "osd",
      device_class: "ssd",
      crush_weight: 1,
      kb: 100,
      kb_used: Number(used),
      utilization: Number(used),
    },
  ]);
  const domains = Object.fromEntries(parts.map(([rack], id) => [`h${id}`, rack]));
  const env = {
    ...process.env,
    LAYOUT: JSON.stringify({
      byClass: false,
      byDomain: false,
      domains,
      hostsInPlace: 1,
      places: 3,
      ...layout,
    }),
    TREE: JSON.stringify({ nodes, summary: { total_kb: 1, total_kb_used: 0 } }),
  };
  const script = `set -euo pipefail; STEP_HOST=h0 STEP_STATE=/nonexistent
    output() { echo "$1"; }; param() { [[ $1 != layout ]] || echo "$LAYOUT"; }
    socat() { cat >/dev/null; echo '1234{"state": "leader"}'; }; timeout() { echo "$TREE"; }
    ${scriptFile("lib/notices.sh")}${readScript("ceph/notices.sh")}`;
  return execFileSync("bash", ["-c", script], { encoding: "utf8", env })
    .split("\n")
    .filter((line) => /^healing\t(host h0|domain a)\t|restore its copies/.test(line))
    .map((line) => line.split("\t").slice(1).join(": "));
}

test("Ceph heals where the others have room, within a rack if each has one copy", (t) => {
  t.deepEqual(healing(["a 30", "b 30", "c 30"], {}), ["host h0: - waits"]);
  t.deepEqual(healing(["a 30", "b 30", "c 30", "d 30"], {}), ["host h0: 0.4 heals"]);
  const racks = ["a 48", "a 48", "b 32", "b 32", "b 32", "c 32", "c 32", "c 32"];
  t.deepEqual(healing(racks, { byDomain: true }), [
    "host h0: 0.96 short",
    "domain a: - waits",
    "capacity: Ceph has no room to restore its copies after the loss of h0 h1. Fix: add disks, or delete volumes",
  ]);
  const rooms = { byDomain: true, hostsInPlace: 2, places: 2 };
  t.deepEqual(healing(["a 30", "a 30", "b 30", "b 30"], rooms), [
    "host h0: - waits",
    "domain a: - waits",
  ]);
});
