import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { cephOf, copyToCeph, openImage } from "../cli/import/target/ceph";
import { converted, rawDisk } from "../test/import/support/world";
import { openHealthyLab } from "../test/support/lab";

/** The proven copy of `./cloud import` beside plain `qemu-img convert` on the compute host, into the lab's Ceph. */

const [SIZE_MIB, DATA_MIB] = [8192, 1024];
const ROUNDS = 3;

async function timed(work: () => unknown): Promise<number> {
  const began = Date.now();
  await work();
  return (Date.now() - began) / 1000;
}

async function main(folder: string): Promise<void> {
  const ceph = (await cephOf((await openHealthyLab()).cloud))!;
  const onHost = (command: string, input: "ignore" | number = "ignore"): void => {
    execFileSync("ssh", ["-F", ceph.sshConfig, ceph.host.name, command], {
      stdio: [input, "ignore", "inherit"],
    });
  };
  // Runs of 64 MiB, spread over the disk.
  const used = Array.from(
    { length: DATA_MIB },
    (_, i) => (i % 64) + (Math.floor(i / 64) * 64 * SIZE_MIB) / DATA_MIB,
  );
  const file = converted(
    rawDisk(path.join(folder, "raw"), SIZE_MIB, used),
    path.join(folder, "disk"),
    "qcow2",
  );
  fs.rmSync(path.join(folder, "raw"));
  const [source, target] = [
    "/var/tmp/bench-import",
    `rbd:volumes/bench-import:id=${ceph.user}:conf=${ceph.conf}`,
  ];
  onHost(`cat >${source}`, fs.openSync(file, "r"));
  const fresh = async (copy: () => unknown): Promise<number> => {
    onHost(`sync; qemu-img create -f raw ${target} ${SIZE_MIB}M`);
    try {
      return await timed(copy);
    } finally {
      onHost("rbd --id cinder rm --no-progress volumes/bench-import");
    }
  };
  for (let round = 1; round <= ROUNDS; round++) {
    const login = await timed(() => {
      onHost("true");
    });
    const plain =
      (await fresh(() => {
        onHost(`qemu-img convert -n --target-is-zero -t none -O raw ${source} ${target}`);
      })) - login;
    const ours = await fresh(() =>
      copyToCeph(
        { file, format: "qcow2" },
        () => openImage(ceph, "volumes", "bench-import"),
        "all",
      ),
    );
    const speed = (seconds: number): string => `${Math.round(DATA_MIB / seconds)} MiB/s`;
    console.log(
      `round ${round}: qemu-img ${speed(plain)}, import ${speed(ours)}, ${Math.round((100 * plain) / ours)} %`,
    );
  }
  onHost(`rm ${source}`);
}

const folder = fs.mkdtempSync("/var/tmp/bench-import-");
void main(folder).finally(() => {
  fs.rmSync(folder, { recursive: true });
});
