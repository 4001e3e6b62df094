import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { PACKAGE } from "../components/util/paths";
import { World } from "../test/ssh/support/world";
import { option, Table } from "../test/support/lab";
import { LargeSite } from "../test/support/large";
import { checkOut } from "../test/support/release";
import { program } from "../tools/program";
import { largest, measured } from "./usage";

/**
 * First previews of large clouds, and a changed option on 50 hosts. Those are SSH servers with the real step runner, which writes the
 * files and runs no script. It needs root, and no lab.
 *
 *   npm run bench:scale -- [--hosts 5,50,500] [--only preview|up] [--against COMMIT]
 */

const LIGHT_HOSTS = 50;

type Measure = (what: string, site: LargeSite, line: readonly string[]) => Promise<void>;

async function preview(hosts: number, checkout: string, measure: Measure): Promise<void> {
  const site = new LargeSite(hosts, checkout);
  try {
    await measure("first preview", site, ["./cloud", "preview"]);
  } finally {
    site.close();
  }
}

async function change(hosts: number, checkout: string, measure: Measure): Promise<void> {
  const site = new LargeSite(hosts, checkout);
  const world = await World.open(site, site.cloud, { runner: true });
  // nsenter leaves the working directory.
  const up = [...world.enter, "env", "-C", site.work, "./cloud", "up", "--yes", "--skip-precheck"];
  try {
    await measure("first up", site, up);
    site.set("nova.cpuAllocationRatio", "8");
    await measure("up of an option", site, up);
    await measure("up without a change", site, up);
  } finally {
    world.close();
    site.close();
  }
}

async function main(): Promise<void> {
  const [against, only] = [option("against", ""), option("only", "")];
  const sizes = (usual: string): number[] => option("hosts", usual).split(",").map(Number);
  const other = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-against-"));
  try {
    if (against) checkOut(against, other);
    const versions = [...(against ? [[against, other] as const] : []), ["this", PACKAGE] as const];
    const table = new Table(
      ["what", "hosts", "version", "s", "GiB", "CPU seconds"],
      [19, 5, 8, 5, 4],
    );
    const runs = [
      // The first run of a version compiles it.
      ...[4, ...(only === "up" ? [] : sizes("5,50,500"))].map((hosts) => [preview, hosts] as const),
      ...(only === "preview" ? [] : only ? sizes(`${LIGHT_HOSTS}`) : [LIGHT_HOSTS]).map(
        (hosts) => [change, hosts] as const,
      ),
    ];
    for (const [i, [run, hosts]] of runs.entries())
      for (const [version, checkout] of versions)
        await run(hosts, checkout, async (what, { options }, line) => {
          const { cpu, gib, seconds } = await measured(line, options);
          if (i > 0)
            table.row(what, hosts, version, seconds.toFixed(1), gib.toFixed(1), largest(cpu));
        });
  } finally {
    fs.rmSync(other, { recursive: true });
  }
}

program(main);
