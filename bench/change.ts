import * as fs from "node:fs";
import * as path from "node:path";
import { program } from "../tools/program";
import { openHealthyLab, option } from "../test/support/lab";
import { ChangeTable, expectNoChange, pulumi } from "./watch";
import { ROOT } from "../components/util/paths";

/**
 * Change one option and change it back, while clients request tokens and lists from the APIs.
 *
 *   npm run bench:change -- [--stack dev] [--option nova.cpuAllocationRatio] [--value 5]
 */
async function main(): Promise<void> {
  const { stack, cloud } = await openHealthyLab();
  const name = option("option", "nova.cpuAllocationRatio");
  const value = option("value", "5");
  await expectNoChange(stack);
  const file = path.join(ROOT, `Pulumi.${stack}.yaml`);
  const original = fs.readFileSync(file, "utf8");
  const table = new ChangeTable(stack);
  try {
    await pulumi(stack, "config", "set", "--path", `${cloud.project}:${name}`, value);
    await table.up(`${name} to ${value}`);
  } finally {
    fs.writeFileSync(file, original);
  }
  await table.up("and back");
}

program(main);
