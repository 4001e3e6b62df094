import { spawnSync } from "node:child_process";
import test from "ava";
import { scriptFile } from "../../components/core/document";
import { cinder } from "../../components/openstack/cinder/cinder";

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
function refusal(status: number, said: string, obsolete = cinder.upgrade!.obsoleteChecks!): string {
  const host = `declare -A PARAMS=([stage]=check [check]=status [commands]= [obsolete]=$2)
    STEP_SERVICE=cinder target=2026.1 printed=$1
    param() { printf %s "\${PARAMS[$1]}"; }
    as() { echo "$printed"; return ${status}; }
    fail() { echo -n "$1" >&2; exit 1; }
    once() { "$3"; }
    record() { :; }
    forget() { :; }
    ${scriptFile("release/stage.sh")}`;
  return spawnSync("bash", ["-euo", "pipefail", "-c", host, "step", said, obsolete.join("\n")], {
    encoding: "utf8",
  }).stderr;
}

test("a warning passes", (t) => {
  t.is(refusal(1, table({ Drivers: "Warning", Policy: "Success" })), "");
});

test("a user's failed volume doesn't hold up an upgrade", (t) => {
  const said = table({ "Service UUIDs": "Failure", Policy: "Success" });
  t.is(refusal(2, said), "");
  t.regex(refusal(2, said, []), /got: Check: Service UUIDs/);
});

test("any other failure is quoted whole, and alone", (t) => {
  t.is(
    refusal(2, table({ "Service UUIDs": "Failure", Drivers: "Failure", Policy: "Success" })),
    "expected the upgrade check of 2026.1 to pass, got: Check: Drivers Result: Failure Details: Run cinder-manage, then wait. Fix: correct that, or set release back",
  );
});

test("a check that crashes stops the upgrade", (t) => {
  for (const status of [1, 2, 255])
    t.regex(refusal(status, "Traceback\nKeyError: x"), /got: KeyError: x\. Fix/);
  t.regex(refusal(255, `${table({ "Service UUIDs": "Failure" })}KeyError: x`), /got: KeyError/);
});
