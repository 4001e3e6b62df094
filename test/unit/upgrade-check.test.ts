import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { PYTHON_PATH, scriptFile } from "../../components/core/document";
import { cinder } from "../../components/openstack/cinder/cinder";
import { migrationVariables, patchFiles } from "../../components/release/patches";
import { room, step } from "./support/runner";

const RULE = `+${"-".repeat(40)}+`;

/** As `cinder-status upgrade check` prints it. */
const table = (results: Record<string, string>): string =>
  Object.entries(results)
    .map(([title, result]) =>
      [`Check: ${title}`, `Result: ${result}`, "Details: Run cinder-manage,", "  then wait."]
        .map((line) => `| ${line.padEnd(38)} |\n`)
        .join(""),
    )
    .reduce((all, each) => `${all}${each}${RULE}\n`, `${RULE}\n`);

/** The step's error, if the check prints this and ends with this status. */
async function refusal(
  t: ExecutionContext,
  status: number,
  said: string,
  obsolete = cinder.upgrade!.obsoleteChecks!,
): Promise<string> {
  // There is no account and no database here.
  const script = `target=2026.1
    as() { param said; return ${status}; }
    once() { "$3"; }
    record() { :; }
    forget() { :; }
    ${scriptFile("release/stage.sh")}`;
  const params = { check: "status", commands: [], obsolete, said, stage: "check" };
  const host = room(t);
  const outcome = await host.apply(
    step({ params, script: `exec 2>${host.at("errors")}\n${script}` }),
  );
  t.is(host.read("errors"), "");
  return outcome.status === 0
    ? ""
    : /expected the upgrade check.*(?=; log)/.exec(outcome.stderr)![0];
}

test("a warning passes", async (t) => {
  t.is(await refusal(t, 1, table({ Drivers: "Warning", Policy: "Success" })), "");
});

test("a user's failed volume doesn't hold up an upgrade", async (t) => {
  const said = table({ "Service UUIDs": "Failure", Policy: "Success" });
  t.is(await refusal(t, 2, said), "");
  t.regex(await refusal(t, 2, said, []), /got: Check: Service UUIDs/);
});

test("any other failure is quoted whole, and alone", async (t) => {
  t.is(
    await refusal(
      t,
      2,
      table({ "Service UUIDs": "Failure", Drivers: "Failure", Policy: "Success" }),
    ),
    "expected the upgrade check of 2026.1 to pass, got: Check: Drivers Result: Failure Details: Run cinder-manage, then wait. Fix: correct that, or set release back",
  );
});

test("a check that crashes stops the upgrade", async (t) => {
  for (const status of [1, 2, 255])
    t.regex(await refusal(t, status, "Traceback\nKeyError: x"), /got: KeyError: x\. Fix/);
  t.regex(
    await refusal(t, 255, `${table({ "Service UUIDs": "Failure" })}KeyError: x`),
    /got: KeyError/,
  );
});

/** PyMySQL's cursor, where each statement ends with the error that it names. */
const CURSORS = `import types
class Cursor:
    connection = types.SimpleNamespace(DatabaseError=LookupError)
    def execute(self, query, args=None):
        if query != "DO 0":
            raise LookupError(*args)
        return 0
`;

test("a migration skips the changes of a schema that are there, and no other error", (t) => {
  const host = room(t);
  for (const { content, file } of patchFiles()) host.write(`host/${path.basename(file)}`, content);
  const variables = migrationVariables().map((each) => each.replace(PYTHON_PATH, host.at("host")));
  fs.mkdirSync(host.at("host/pymysql"));
  host.write("host/pymysql/cursors.py", CURSORS);
  const goesOn = (statement: string, ...error: unknown[]): boolean => {
    const call = `Cursor().execute(*${JSON.stringify([statement, error])})`;
    const script = `from pymysql.cursors import Cursor; ${call}`;
    const { status, stderr } = spawnSync("env", [...variables, "python3", "-Bc", script], {
      encoding: "utf8",
    });
    t.regex(stderr, status === 0 ? /^done before: / : /^LookupError/m);
    return status === 0;
  };
  t.true(goesOn("\nCREATE TABLE t (id INT)", 1050, "exists"));
  t.true(goesOn("ALTER TABLE t ADD COLUMN c INT", 1060, "Duplicate column name"));
  t.true(goesOn("ALTER TABLE t ADD FOREIGN KEY", 1005, `Can't create table (errno: 121 "Dup")`));
  t.false(goesOn("ALTER TABLE t ADD FOREIGN KEY", 1005, `Can't create table (errno: 150 "Bad")`));
  t.false(goesOn("ALTER TABLE t ADD UNIQUE (c)", 1062, "Duplicate entry"));
  t.false(goesOn("SELECT 1 FROM a, a", 1051, "Unknown table"));
});
