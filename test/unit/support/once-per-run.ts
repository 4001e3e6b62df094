import { createHash, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { deserialize, serialize } from "node:v8";

/**
 * Plain data that several test files need. The first file makes it, and the others read it from $TEST_SHARED.
 * tools/test makes that folder for each run, so nothing in it is older than the code. Without it, each call makes its own.
 */
export async function oncePerRun<T>(key: string, make: () => Promise<T>): Promise<T> {
  const folder = process.env.TEST_SHARED;
  if (folder === undefined) return make();
  const file = path.join(folder, createHash("sha256").update(key).digest("hex"));
  if (fs.existsSync(file)) return deserialize(fs.readFileSync(file)) as T;
  const value = await make();
  // Another file may be making or reading it right now.
  const unfinished = path.join(folder, randomUUID());
  fs.writeFileSync(unfinished, serialize(value));
  fs.renameSync(unfinished, file);
  return value;
}
