import { writeCredentials } from "../../components/access/credentials";
import { stackCloud } from "../project/stack";
import { announce } from "../terminal";

export function run(stack: string): void {
  const cloud = stackCloud(stack);
  announce(cloud);
  writeCredentials(cloud);
}
