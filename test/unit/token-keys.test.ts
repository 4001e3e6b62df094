import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { keyRepository } from "../../components/secrets";
import { room } from "./support/runner";

const PROGRAM = path.join(__dirname, "../../components/openstack/keystone/token_keys.py");

/** Each call is a run of the program, and returns the keys, the primary one first. */
function controller(t: ExecutionContext, isReleased = false) {
  const here = room(t);
  const put = (folder: string, version: number) => {
    fs.rmSync(here.at(folder), { force: true, recursive: true });
    for (const { file, secret } of keyRepository("key", version, 3))
      here.write(`${folder}/${file}`, secret);
  };
  if (isReleased) put("host", 1);
  return (week: number, version = 1, ...flags: string[]) => {
    put("roots", version);
    const args = [
      ...["roots", "host", "state.json"].map((name) => here.at(name)),
      `--now=${(3000 + week) * 7 * 86400}`,
      ...flags,
    ];
    execFileSync(PROGRAM, args);
    execFileSync(PROGRAM, [...args, "--check"]);
    return fs
      .readdirSync(here.at("host"))
      .sort((a, b) => Number(b) - Number(a))
      .map((name) => here.read(`host/${name}`));
  };
}

test("a week's key is accepted from the week before until two weeks after, also by a new controller", (t) => {
  const old = controller(t);
  const weeks = [0, 1, 2, 3, 4, 5].map((week) => old(week));
  const [key = ""] = controller(t)(2);
  t.is(weeks[2]![0], key);
  t.is(Buffer.from(key, "base64url").length, 32);
  t.deepEqual(
    weeks.map((keys) => keys.includes(key)),
    [false, true, true, true, true, false],
  );
  t.false(weeks.flat().includes("key-1"));
});

test("tokens survive one new version, in any order of the hosts, and not two", (t) => {
  const run = controller(t);
  const [first, second, third] = [run(0), run(0, 2), run(0, 3)];
  t.true(first.includes(second[0]!) && second.includes(first[0]!));
  t.false(third.includes(first[0]!));
});

test("a released cloud keeps its key until all controllers have the weekly ones, and its tokens stay valid", (t) => {
  const run = controller(t, true);
  const [staged, used] = [run(0), run(0, 1, "--use")];
  t.is(staged[0], "key-1");
  t.is(used[0], controller(t)(0)[0]);
  t.deepEqual(new Set(staged.toSorted()), new Set(used.toSorted()));
  t.deepEqual(
    [run(2), run(3)].map((keys) => keys.includes("key-1")),
    [true, false],
  );
});
