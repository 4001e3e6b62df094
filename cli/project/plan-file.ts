import * as fs from "node:fs";
import { buffer } from "node:stream/consumers";
import { parsePlan, type Plan } from "../../plan/plan";
import { decodeText } from "../../components/config/text-file";

/** The plan of `--plan FILE`; `-` is standard input. */
export async function readPlan(file: string): Promise<Plan> {
  const refusal = (what: string, cause: unknown): Error =>
    new Error(`--plan ${file}: ${what}. Fix: write it with pulumi preview --json --show-sames`, {
      cause,
    });
  const bytes = await buffer(file === "-" ? process.stdin : fs.createReadStream(file)).catch(
    (error: unknown) => {
      throw refusal((error as Error).message, error);
    },
  );
  const content = decodeText(bytes, `--plan ${file}`);
  try {
    return parsePlan(content);
  } catch (error) {
    // Its message quotes the file, which may be one with secrets.
    throw refusal("expected a plan, got other text", error);
  }
}
