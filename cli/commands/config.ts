import { spawnSync } from "node:child_process";
import { execute, STDERR } from "../../components/core/process";

interface Options {
  readonly json?: boolean;
  readonly secret?: boolean;
}

export async function run(
  stack: string,
  { json, secret }: Options,
  verb: "get" | "set",
  option?: string,
  value?: string,
): Promise<number> {
  // The first command on a new stack can be this one.
  if (spawnSync("pulumi", ["stack", "--show-name", "--stack", stack]).status !== 0) {
    const status = await execute("pulumi", ["stack", "init", stack, "--no-select"], STDERR);
    if (status !== 0) return status;
  }
  const flags = ["--stack", stack, ...(json ? ["--json"] : []), ...(secret ? ["--secret"] : [])];
  // Pulumi takes whole numbers for numbers, and decimals for text.
  if (!secret && /^-?\d+\.\d+$/.test(value ?? "")) flags.push("--type", "float");
  if (option === undefined) return await execute("pulumi", ["config", ...flags]);
  const values = value === undefined ? [] : [value];
  return await execute("pulumi", ["config", verb, ...flags, "--path", "--", option, ...values]);
}
