import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { copyAll, copyChanges } from "../../cli/operations/blocks/copy";
import type { Extent } from "../../cli/operations/blocks/disk";
import { batches, lengthOf, merged, without } from "../../cli/operations/blocks/extents";
import { catchUp } from "../../cli/operations/blocks/follow";
import { BlockHost, serve } from "../../cli/operations/blocks/host";
import { MIB, rawDisk, scratch } from "./support/world";

// Copies between disks, block by block.

test("extents are joined, subtracted and grouped as their bytes would be", (t) => {
  const bytesOf = (extents: readonly Extent[]): Set<number> =>
    new Set(extents.flatMap(([at, length]) => Array.from({ length }, (_, i) => at + i)));
  // Each bit is a byte.
  const extentsOf = (bits: number): Extent[] =>
    [6, 5, 4, 3, 2, 1, 0].flatMap((at): Extent[] => (bits & (1 << at) ? [[at, 1]] : []));
  for (let a = 0; a < 128; a++) {
    const first = merged(extentsOf(a));
    const groups = [...batches(first, 3, 2)];
    t.deepEqual(merged(groups.flat()), first);
    t.true(groups.every((each) => lengthOf(each) <= 3 && each.length <= 2));
    for (let b = 0; b < 128; b++)
      if (
        bytesOf(without(first, merged(extentsOf(b)))).symmetricDifference(
          bytesOf(extentsOf(a & ~b)),
        ).size > 0
      )
        t.fail(`${a} without ${b}`);
  }
});

async function here(t: ExecutionContext): Promise<BlockHost> {
  const host = await BlockHost.connect("here", serve());
  t.teardown(() => host.close());
  return host;
}

test("a copy keeps what is right, and replaces all else, also in holes and after the end", async (t) => {
  const [at, host] = [scratch(t), await here(t)];
  fs.truncateSync(rawDisk(at("from"), 40, [0, 8, 16, 39]), 40 * MIB - 700);
  rawDisk(at("to"), 48, [8, 24, 39, 44]);
  const [from, to] = [await host.file(at("from")), await host.file(at("to"), true)];
  await copyAll(from, to);
  const expected = Buffer.concat([fs.readFileSync(at("from"))], 48 * MIB);
  t.true(fs.readFileSync(at("to")).equals(expected));
  t.like(await copyAll(from, to), { sent: 0 });
});

test("a copy fails if the other side has something else than was sent", async (t) => {
  const [at, host] = [scratch(t), await here(t)];
  const from = await host.file(rawDisk(at("from"), 8));
  const to = await host.file(rawDisk(at("to"), 8, []), true);
  const forgetful = { ...to, write: () => Promise.resolve() };
  const message = /^the copy differs from its source after byte 0: expected the checksum/;
  await t.throwsAsync(copyAll(from, forgetful), { message });
  await t.throwsAsync(copyChanges(from, forgetful, [[0, 4096]]), { message });
});

test("rounds end when little changes, or when they no longer get shorter", async (t) => {
  async function rounds(...mib: number[]): Promise<number> {
    let count = 0;
    await catchUp(() => Promise.resolve(MIB * mib[count++]!));
    return count;
  }
  t.is(await rounds(10), 1);
  t.is(await rounds(9000, 800, 100, 10), 4);
  t.is(await rounds(9000, 800, 790), 3);
});

test("a host runs its last commands when the connection ends, and its failures have its name", async (t) => {
  const at = scratch(t);
  const host = await BlockHost.connect("here", [
    "sh",
    "-c",
    'echo welcome; exec "$@"',
    "sh",
    ...serve(),
  ]);
  await host.atEnd(["touch", at("ended")]);
  await t.throwsAsync(host.file(at("ended")), { message: /^here: .*No such file/ });
  await host.close();
  t.true(fs.existsSync(at("ended")));
  await t.throwsAsync(BlockHost.connect("there", ["sh", "-c", "echo no entry >&2; exit 255"]), {
    message: "there: no entry",
  });
});
