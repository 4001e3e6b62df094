import { OpenStack } from "../../components/access/openstack";
import { firstServers } from "../../components/procedures/first-server";
import { Problem } from "../outcome";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

export async function run(stack: Stack): Promise<void> {
  const cloud = stack.cloud();
  announce(cloud);
  const outputs = stack.outputs();
  await firstServers(cloud, () => OpenStack.admin(outputs), console.log).catch((error: unknown) => {
    throw new Problem((error as Error).message, { cause: error });
  });
}
