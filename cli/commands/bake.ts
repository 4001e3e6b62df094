import { imageSpecs } from "../../components/hosts/lab-image";
import { Secrets } from "../../components/secrets";
import { execute } from "../../components/util/process";
import type { Stack } from "../project/open";
import { scriptPath } from "../../components/util/paths";

/** Tests that ask the daemons' own parsers need the images, and no lab. */
export async function run(stack: Stack): Promise<number> {
  const cloud = stack.cloud();
  // Names and versions of secrets, never a value.
  const secrets = new Secrets(cloud, { seed: undefined, overrides: {} });
  for (const [name, environment] of imageSpecs(cloud, secrets)) {
    console.log(`image ${name}`);
    Object.assign(process.env, environment);
    if ((await execute(scriptPath("lab/lab"), ["image"])) !== 0) return 1;
  }
  return 0;
}
