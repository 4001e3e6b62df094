import { writeCredentials } from "../../components/access/credentials";
import { stackCloud } from "../project/stack";
import { announce } from "../terminal";
import { stackOutputs } from "../project/state";

export function run(stack: string): void {
  const cloud = stackCloud(stack);
  announce(cloud);
  console.log(writeCredentials(cloud, stackOutputs(stack)));
}
