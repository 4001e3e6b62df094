import * as fs from "node:fs";
import test from "ava";
import { cloudFolder } from "../../components/util/paths";
import { machineState, type Residue } from "../cloud/support/machine";
import { run } from "../support/lab";
import { site } from "./support/lab";

// Removes the lab, and finds nothing of it on the machine. Every run without --keep and --lab ends with it.

test.serial("destroy leaves nothing but the cache", async (t) => {
  t.is(await site.cloud("destroy"), 0);
  t.false(fs.existsSync(cloudFolder(site.stack)));
  const now = machineState(site.stack);
  const disks = await run("losetup", ["--all"], 60);
  t.deepEqual(
    [...Object.values(now).flat(), ...disks.split("\n")].filter((line) =>
      new RegExp(`(osha-|/labs/)${site.stack}\\b`).test(line),
    ),
    [],
  );
  // Only the scenario first-up notes how the machine was before the lab.
  if (fs.existsSync("machine.json"))
    t.deepEqual(now, JSON.parse(fs.readFileSync("machine.json", "utf8")) as Residue);
});
