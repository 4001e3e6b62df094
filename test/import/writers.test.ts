import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { checkUnused } from "../../cli/import/disk";
import { rawDisk, scratch } from "./support/world";

// A disk on this machine isn't copied while something can write to it.

const check = (file: string): string[] => checkUnused({ file, format: "raw" });

/** As Proxmox's QEMU opens a disk. */
async function withoutLock(t: ExecutionContext, file: string, ...options: readonly string[]) {
  const driver = fs.statSync(file).isBlockDevice() ? "host_device" : "file";
  const image = `driver=${driver},filename=${file},locking=off`;
  const vm = spawn("qemu-io", [...options, "--image-opts", image]);
  t.teardown(() => vm.kill());
  await once(vm.stdout, "data");
  return async (): Promise<void> => {
    vm.stdin.end();
    await once(vm, "exit");
  };
}

const WRITER = { message: /: qemu-io \(process \d+\) has it open for writing\. Fix: / };

test("a writer without a lock is found under any name of the file, and a reader is none", async (t) => {
  const at = scratch(t);
  const raw = rawDisk(at("web.raw"), 1);
  fs.linkSync(raw, at("other"));
  await withoutLock(t, raw, "-r");
  const stop = await withoutLock(t, at("other"));
  t.throws(() => check(raw), WRITER);
  await stop();
  t.notThrows(() => check(raw));
});

// Only root can create a block device.
if (process.getuid!() === 0 && fs.existsSync("/dev/loop-control"))
  test("a device's writer and its exclusive user are found, and the device of a file", async (t) => {
    const raw = rawDisk(scratch(t)("web.raw"), 1);
    const device = execFileSync("losetup", ["--find", "--show", raw], { encoding: "utf8" }).trim();
    t.teardown(() => void execFileSync("losetup", ["--detach", device]));
    t.throws(() => check(raw), { message: new RegExp(`${device} can write to it`) });
    const stop = await withoutLock(t, device);
    t.throws(() => check(device), WRITER);
    await stop();
    const claim = fs.openSync(device, fs.constants.O_EXCL);
    t.throws(() => check(device), { message: /it is mounted, or a part of another device/ });
    fs.closeSync(claim);
    t.true(check(device).includes(`whether another machine writes to ${device} (a device)`));
  });
