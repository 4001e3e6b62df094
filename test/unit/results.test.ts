import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { PACKAGE } from "../../components/util/paths";
import { collect, type Outcome } from "../../components/util/process";
import { DECLARED, PAGE, pageWith } from "../results/page";
import { newestOf, read, SAVED, textOf } from "../results/results";
import { SUITES } from "../results/suites";
import { room } from "./support/runner";

// The results of scenarios and suites, and the page that shows them.

test("docs/tested.md has the saved results", (t) => {
  const [text, results] = [fs.readFileSync(PAGE, "utf8"), read(SAVED)];
  if (process.env.UPDATE === "1") fs.writeFileSync(PAGE, pageWith(text, results));
  t.is(fs.readFileSync(PAGE, "utf8"), pageWith(text, results), "it is stale: npm run snapshots");
  t.is(fs.readFileSync(SAVED, "utf8"), textOf(newestOf(results)));
  for (const { commit, kind, name } of results) {
    t.regex(commit, /^[0-9a-f]{8}$/);
    t.true(
      DECLARED.some((each) => each.kind === kind && each.name === name),
      name,
    );
  }
});

test("what a scenario or a suite covers exists", (t) => {
  const paths = DECLARED.flatMap(({ covers }) => covers);
  t.deepEqual(
    paths.filter((each) => !fs.existsSync(path.join(PACKAGE, each))),
    [],
  );
});

test("the declared suites have all test files", (t) => {
  const files = (...words: readonly string[]): Set<string> =>
    new Set(
      execFileSync(path.join(PACKAGE, "tools/test"), ["--list", ...words])
        .toString()
        .split("\n"),
    );
  t.deepEqual([...files("--all").difference(files(...Object.keys(SUITES)))], []);
});

test("a result belongs to a commit, changes no file of git, and ages with its code (slow)", async (t) => {
  const here = room(t);
  for (const each of ["components", "test/ava", "test/results", "test/scenarios/runner", "tools"])
    fs.cpSync(path.join(PACKAGE, each), here.at(each), { recursive: true });
  for (const each of [".gitignore", "docs/tested.md", "package.json", "tsconfig.json"])
    here.write(each, fs.readFileSync(path.join(PACKAGE, each), "utf8"));
  fs.symlinkSync(path.join(PACKAGE, "node_modules"), here.at("node_modules"));
  here.write("test/results/results.tsv", textOf([]));
  const git = (line: string): string =>
    execFileSync("git", `-c user.name=a -c user.email=a@example.org ${line}`.split(" "), {
      cwd: here.root,
    })
      .toString()
      .trim();
  const commit = (): string => {
    git("add --all");
    git("commit --quiet --no-gpg-sign --message=a");
    return git("rev-parse HEAD");
  };
  const results = async (line: string): Promise<string> =>
    (await collect(here.at("tools/results"), line.split(" ").filter(Boolean))).stdout;
  git("init --quiet");
  const began = commit();
  await results(`note guest ${began} 0 61 3 0 0`);
  await results(`note lab ${began} 0 61 3 0 1`);
  await results(`note fencing ${began} 1 61 3 0 0`);
  t.is(git("status --porcelain"), "");
  here.write("scripts/lab/new", "");
  await results(`note ssh ${began} 0 61 3 0 0`);
  commit();
  await results(`note storage ${began} 0 61 3 0 0`);

  const shown = await results("");
  t.regex(shown, /^suite +guest +passed {2}\S+ {2}\w+$/m);
  t.regex(shown, /^suite +lab +incomplete .* older than its code$/m);
  t.regex(shown, /^suite +fencing +failed/m);
  for (const name of ["ssh", "storage"])
    t.regex(shown, new RegExp(`^suite +${name} +no result`, "m"));
  await results("save");
  t.regex(
    fs.readFileSync(here.at("docs/tested.md"), "utf8"),
    new RegExp(`^\\| \`guest\` .* passed, \\S+, ${began.slice(0, 8)}, 2 min, `, "m"),
  );
  t.is(await results(""), shown);
});

test("a suite on virtual machines doesn't pass with a test that passed with other code (slow)", async (t) => {
  const here = room(t);
  const run = (): Promise<Outcome> =>
    collect("node_modules/.bin/ava", ["--tap", "test/fixtures/vm-stage.ts"], {
      cwd: PACKAGE,
      env: { ...process.env, STACK: "nomachines", SUITE_FOLDER: here.root },
    });
  t.is((await run()).status, 0);
  // As if the checkout had changed since.
  here.write("done/code.json", '["other"]');
  here.write("done/first.json", '[{"code": "other", "logs": []}]');
  const { status, stdout } = await run();
  t.is(status, 1);
  t.regex(stdout, /^ok \d - first # SKIP$[^]*^not ok \d - the suite has run with the same code/m);
});
