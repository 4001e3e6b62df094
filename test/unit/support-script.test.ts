import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { scriptPath } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { temporaryFolder } from "./support/runner";

// What `./cloud support` runs on a host. The scenario drill reads a whole archive.

test("a command that makes its output non-blocking cuts off no later file", async (t) => {
  const folder = temporaryFolder(t);
  const programs = {
    chronyc: "python3 -c 'import os; os.set_blocking(2, False)'",
    journalctl: `python3 -c 'import os; print("blocking:", os.get_blocking(1))'`,
  };
  for (const [name, text] of Object.entries(programs))
    fs.writeFileSync(path.join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const { stdout } = await collect("bash", [scriptPath("support.sh"), "1"], {
    env: { MARK: "==", PATH: `${folder}:${process.env.PATH!}` },
  });
  t.regex(stdout, /^\$ chronyc tracking$[^]*^== journal\.txt\nblocking: True$/m);
});
