import { needHostFiles, sshConfig } from "../../components/access/ssh";
import { execute } from "../../components/util/process";

export async function run(
  stack: string,
  _: unknown,
  host: string,
  command: readonly string[],
): Promise<number> {
  if (/^(?:-s|--stack)/.test(command[0] ?? ""))
    throw new Error(`expected the stack before the host. Fix: ./cloud ssh -s STACK ${host}`);
  needHostFiles(stack);
  return await execute("ssh", ["-F", sshConfig(stack), host, ...command]);
}
