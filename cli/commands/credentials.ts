import { writeCredentials } from "../../components/access/credentials";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

export function run(stack: Stack): void {
  const cloud = stack.cloud();
  announce(cloud);
  console.log(writeCredentials(cloud, stack.outputs()));
}
