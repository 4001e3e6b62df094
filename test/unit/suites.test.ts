import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { room, type Room } from "./support/runner";

// Which files tools/test runs, and which files tools/check looks at.

function listed(...words: readonly string[]): string[] {
  const text = execFileSync(path.join(PACKAGE, "tools/test"), ["--list", ...words]).toString();
  return text.trimEnd().split("\n");
}

function withTool(t: ExecutionContext, name: string): Room {
  const here = room(t);
  here.write(name, fs.readFileSync(path.join(PACKAGE, name), "utf8"), 0o755);
  return here;
}

test("CI runs every file of the fast and the full tier, of ssh and of checkers, but for the suites beyond-ci and import", (t) => {
  const [fast, full, ci] = [listed(), listed("--full"), listed("--ci")];
  t.true(fast.includes("test/engine/last-release.test.ts"));
  t.false(fast.includes("test/unit/step.test.ts"));
  t.true(full.includes("test/unit/step.test.ts"));
  t.deepEqual(
    [...new Set([...fast, ...full, ...listed("ssh", "checkers")]).difference(new Set(ci))].sort(),
    listed("beyond-ci", "import").sort(),
  );
});

for (const [what, { add, remove }, message] of [
  ["a file of no suite", { add: "test/new/a.test.ts" }, /new\/a\.test\.ts belongs to no suite/],
  ["a slow file that is gone", { remove: "test/unit/step.test.ts" }, /step\.test\.ts does not/],
  [
    "a long file that is gone",
    { remove: "test/ssh/batches.test.ts" },
    /batches\.test\.ts does not/,
  ],
  ["a suite without files", { remove: "test/commands" }, /suite commands has no test file/],
] satisfies [string, { add?: string; remove?: string }, RegExp][]) {
  test(`tools/test refuses ${what}`, async (t) => {
    const here = withTool(t, "tools/test");
    for (const file of [...listed("--all"), ...(add ? [add] : [])]) here.write(file, "");
    if (remove) fs.rmSync(here.at(remove), { recursive: true });
    const { status, stderr } = await collect(here.at("tools/test"), ["--list", "unit"]);
    t.is(status, 2);
    t.regex(stderr, message);
  });
}

test("tools/check --changed looks at new, edited and committed files, and at no others", async (t) => {
  const here = withTool(t, "tools/check");
  const git = (line: string): Buffer =>
    execFileSync("git", `-c user.name=a -c user.email=a@example.org ${line}`.split(" "), {
      cwd: here.root,
    });
  const commit = (): void => {
    git("add --all");
    git("commit --quiet --no-gpg-sign --message=a");
  };
  const check = (): ReturnType<typeof collect> =>
    collect(here.at("tools/check"), ["--changed", "shell"]);
  const wrong = "#!/bin/sh\necho $1\n";
  git("init --quiet --initial-branch=main");
  here.write("scripts/old.sh", wrong);
  here.write("scripts/edited.sh", "#!/bin/sh\n");
  commit();
  t.is((await check()).status, 0);

  git("checkout --quiet -b feature");
  here.write("scripts/committed.sh", wrong);
  commit();
  here.write("scripts/edited.sh", wrong);
  here.write("scripts/new.sh", wrong);
  const { status, stdout } = await check();
  t.is(status, 1);
  t.deepEqual(stdout.match(/(?<=^In scripts\/)\w+/gm)?.sort(), ["committed", "edited", "new"]);
});
