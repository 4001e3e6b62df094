import { onHost } from "../components/access/ssh";
import { program } from "../tools/program";
import { openHealthyLab, Table } from "../test/support/lab";

/**
 * Memory that the processes of each lab host use. Pages that several processes share are divided among them (PSS), so the
 * hosts add up.
 *
 *   npm run bench:memory -- [--stack dev]
 */

// A process can end while it is read.
const COMMAND =
  "cat /proc/[0-9]*/smaps_rollup 2>/dev/null | awk '/^Pss:/ { kib += $2 } END { print kib }'";

async function main(): Promise<void> {
  const lab = await openHealthyLab();
  const table = new Table(["host", "GiB"], [9]);
  let sum = 0;
  for (const host of lab.cloud.hosts) {
    const gib = Number(await onHost(lab.stack, host, COMMAND, { limitSeconds: 60 })) / 1024 ** 2;
    sum += gib;
    table.row(host.name, gib.toFixed(1));
  }
  table.row("all hosts", sum.toFixed(1));
}

program(main);
