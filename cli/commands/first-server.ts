import { OpenStack } from "../../components/access/openstack";
import { firstServers } from "../../components/procedures/first-server";
import { Problem } from "../outcome";
import { stackCloud } from "../project/stack";
import { stackOutputs } from "../project/state";
import { announce } from "../terminal";

export async function run(stack: string): Promise<void> {
  const cloud = stackCloud(stack);
  announce(cloud);
  const outputs = stackOutputs(stack);
  await firstServers(cloud, () => OpenStack.admin(outputs), console.log).catch((error: unknown) => {
    throw new Problem((error as Error).message, { cause: error });
  });
}
