import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { temporaryFolder } from "./support/runner";

const UNTYPED = "def same(value):\n    return value\n";

/** Runs `tools/check python` in a repository that has only these files. old.py is exempt. */
async function check(
  t: ExecutionContext,
  files: Readonly<Record<string, string>>,
): Promise<{ status: number | null; text: string }> {
  const folder = temporaryFolder(t);
  for (const name of ["tools/check", "tools/python", "ruff.toml"])
    fs.cpSync(path.join(PACKAGE, name), path.join(folder, name), { recursive: true });
  fs.mkdirSync(path.join(folder, "test"));
  for (const [name, text] of Object.entries({
    "tools/python/exempt.txt": "old.py\n",
    "old.py": `import os\nx=1\n${UNTYPED}`,
    ...files,
  }))
    fs.writeFileSync(path.join(folder, name), text);
  execFileSync("git", ["init", "--quiet", folder]);
  const { status, stdout, stderr } = await collect(path.join(folder, "tools/check"), ["python"]);
  return { status, text: stdout + stderr };
}

test("Python: an exempt file and a test without types pass", async (t) => {
  const { status, text } = await check(t, { "test/new.py": UNTYPED });
  t.is(status, 0, text);
});

for (const [what, files, message] of [
  [
    "a new program without .py and types",
    { new: `#!/usr/bin/python3\n${UNTYPED}` },
    /new:2: .*no-untyped-def/,
  ],
  ["an unused import in a new test", { "test/new.py": "import os\n" }, /new\.py:1:8: .*unused/],
  ["an unformatted new test", { "test/new.py": "x=1\n" }, /^\+x = 1$/m],
  ["a syntax error in an exempt file", { "old.py": "def\n" }, /SyntaxError/],
  [
    "an exemption without a file",
    { "tools/python/exempt.txt": "old.py\ngone.py\n" },
    /gone\.py does not exist/,
  ],
] as const) {
  test(`Python: ${what} fails`, async (t) => {
    const { status, text } = await check(t, files);
    t.is(status, 1);
    t.regex(text, message);
  });
}
