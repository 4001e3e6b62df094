import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import test from "ava";
import { Follower } from "../../cli/operations/blocks/follow";
import { BlockHost, serve } from "../../cli/operations/blocks/host";
import { startCeph } from "./support/real-ceph";
import { MIB, rawDisk, scratch } from "./support/world";

// Against a real Ceph.

test("a clone is followed with its parent's data, its writes and its discards", async (t) => {
  const [at, conf] = [scratch(t), await startCeph(t)];
  const rbd = (words: string): Buffer =>
    execFileSync("rbd", ["-c", conf, ...words.split(" ")], { maxBuffer: 100 * MIB, stdio: "pipe" });
  rbd(`import ${rawDisk(at("base"), 32, [0, 9, 10, 20, 31])} vms/base`);
  rbd("snap create vms/base@snap");
  rbd("clone --rbd-default-clone-format 2 vms/base@snap vms/disk");
  rbd("create --size 32M vms/copy");
  const host = await BlockHost.connect("here", ["env", "PATH=/usr/bin", ...serve()]);
  const place = (image: string) => ({ conf, pool: "vms", image });
  const [server, copy] = [await host.image(place("disk")), await host.image(place("copy"))];
  t.deepEqual(
    [await host.isWatched(place("disk")), await host.isWatched(place("base"))],
    [true, false],
  );
  const follower = new Follower(await host.rbd(place("disk")), "test-", () =>
    Promise.resolve([copy]),
  );
  const isEqual = (): boolean => rbd("export vms/copy -").equals(rbd("export vms/disk -"));

  await follower.round();
  t.true(rbd("export vms/copy -").equals(fs.readFileSync(at("base"))));
  await server.write([[28 * MIB + 4096, 4096]], Buffer.alloc(4096, 1));
  await server.write([[8 * MIB, 4 * MIB]], Buffer.alloc(4 * MIB));
  await server.write([[20 * MIB + 8192, 8192]], Buffer.alloc(8192));
  t.false(isEqual());
  t.true((await follower.round()).sent < 16 * MIB);
  t.true(isEqual());
  t.like(await follower.round(), { sent: 0 });

  await host.close();
  t.is(rbd("snap ls vms/disk").toString(), "");
});
