import * as fs from "node:fs";
import type { ExecutionContext } from "ava";
import { site } from "./lab";

/** For scenarios that replace the site's own program. */

export const up = (): Promise<number | null> =>
  site.show("pulumi", "up", "--yes", "--skip-preview", "--stack", site.stack);

/** The end of the test brings the former program back, and `up` removes what the new one has created. */
export function replaceProgram(t: ExecutionContext, text: string, creates: string): void {
  const former = fs.readFileSync("index.ts", "utf8");
  t.teardown(async () => {
    fs.writeFileSync("index.ts", former);
    if ((await up()) !== 0) throw new Error(`up didn't remove ${creates}, see above`);
  });
  fs.writeFileSync("index.ts", text);
}
