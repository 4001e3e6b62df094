import { needHostFiles, sshConfig } from "../../components/access/ssh";
import { execute } from "../../components/util/process";
import type { Stack } from "../project/open";

export async function run(
  stack: Stack,
  _: unknown,
  host: string,
  command: readonly string[],
): Promise<number> {
  if (/^(?:-s|--stack)/.test(command[0] ?? ""))
    throw new Error(`expected the stack before the host. Fix: ./cloud ssh -s STACK ${host}`);
  needHostFiles(stack.name);
  return await execute("ssh", ["-F", sshConfig(stack.name), host, ...command]);
}
