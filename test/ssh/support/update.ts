import * as fs from "node:fs";
import * as path from "node:path";
import { type Project, REPOSITORY } from "../../engine/support/engine";

/** Gives the project a record as `./cloud update` writes it. Returns the option `updates` for it. */
export function recordedUpdate(project: Project, stack: string) {
  const record = `updates/${stack}.yaml`;
  fs.cpSync(
    path.join(REPOSITORY, "test/fixtures/config/update.yaml"),
    path.join(project.work, record),
  );
  return { snapshot: "20261201T080000Z", record };
}
