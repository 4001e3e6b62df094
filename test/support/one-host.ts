import { optionsOf } from "../fixtures/config/fixtures";
import { committed } from "../cloud/support/scratch";
import { Site } from "../sites/support/site";
import type { Lab } from "./lab";

/** The lab `laptop`, beside another lab of this process. */
export class OneHost extends Site {
  private readonly backendUrl = process.env.PULUMI_BACKEND_URL;

  constructor(stack: string, prefix: string, osdFileGiB: number) {
    super(stack, {
      ...optionsOf(committed(prefix, "laptop", "10.78.")),
      ceph: { osdFileGiB },
      lab: { slowMachine: true },
    });
  }

  /** Random data for a whole volume. An emulated server would need an hour. */
  async fill(volume: string, gib: number): Promise<void> {
    for (let i = 0; i < gib; i++) await this.write([volume], 256, 4, 4, 1024 * i);
  }

  /** Writes so many random pieces to each volume. The other numbers are MiB. */
  async write(
    volumes: readonly string[],
    count: number,
    apart: number,
    size = 1,
    from = 0,
  ): Promise<void> {
    await this.on(
      "one",
      "python3 -",
      `import os, rados, rbd
from concurrent.futures import ThreadPoolExecutor
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("volumes") as pool, ThreadPoolExecutor(8) as pieces, ThreadPoolExecutor(8) as volumes:
    def write(id):
        with rbd.Image(pool, f"volume-{id}") as image:
            list(pieces.map(lambda i: image.write(os.urandom(${size} << 20), (${from} + i * ${apart}) << 20), range(${count})))
    list(volumes.map(write, ${JSON.stringify(volumes)}))`,
    );
  }

  /** Its state is read through this process's environment. */
  override get lab(): Lab {
    const other = process.env.PULUMI_BACKEND_URL;
    process.env.PULUMI_BACKEND_URL = this.backendUrl;
    try {
      return super.lab;
    } finally {
      process.env.PULUMI_BACKEND_URL = other;
    }
  }
}
