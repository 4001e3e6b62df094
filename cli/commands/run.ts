import { execute } from "../../components/util/process";

export function run(
  _: unknown,
  __: unknown,
  [program, ...args]: readonly [string, ...string[]],
): Promise<number> {
  return execute(program, args);
}
