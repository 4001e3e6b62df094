import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { writePrivate, writeWhole } from "../../components/util/files";
import { temporaryFolder } from "./support/runner";

// What a write keeps, and what an interruption leaves.

const NODE = ["--require", require.resolve("tsx/cjs"), "-e"];
const FILES = `const files = require(${JSON.stringify(require.resolve("../../components/util/files"))});`;
const read = (file: string): string => fs.readFileSync(file, "utf8");

test("a user's file keeps its mode, owner and links", (t) => {
  const folder = temporaryFolder(t);
  const [file, hard, soft] = ["file", "hard", "soft"].map((name) => path.join(folder, name)) as [
    string,
    string,
    string,
  ];
  fs.writeFileSync(file, "first");
  fs.chmodSync(file, 0o664);
  if (process.getuid!() === 0) fs.chownSync(file, 1234, 2345);
  const { gid, mode, uid } = fs.statSync(file);
  fs.symlinkSync("file", soft);
  writeWhole(soft, "second");
  t.is(read(file), "second");
  fs.linkSync(file, hard);
  for (const text of ["a longer text", "short"]) {
    writeWhole(soft, text);
    t.is(read(hard), text);
  }
  t.like(fs.statSync(file), { gid, mode, uid, nlink: 2 });
  t.deepEqual(fs.readdirSync(folder), ["file", "hard", "soft"]);
});

test("a secret is never in a file that others could open", (t) => {
  const file = path.join(temporaryFolder(t), "key");
  fs.writeFileSync(file, "former", { mode: 0o644 });
  const opened = fs.openSync(file, "r");
  writePrivate(file, "secret");
  t.is(fs.readFileSync(opened, "utf8"), "former");
  t.is(read(file), "secret");
  t.is(fs.statSync(file).mode & 0o777, 0o600);
});

test("a write that runs out of room changes nothing, and leaves nothing", (t) => {
  for (const write of ["writeWhole", "writePrivate"]) {
    const cwd = temporaryFolder(t);
    fs.writeFileSync(path.join(cwd, "file"), "former");
    const script = `${FILES} files.${write}("file", "x".repeat(2 ** 21))`;
    const { stderr } = spawnSync(
      "bash",
      ["-c", 'ulimit -f 1024; exec "$@"', "sh", process.execPath, ...NODE, script],
      { cwd, encoding: "utf8" },
    );
    t.regex(stderr, /cannot write file \(EFBIG: file too large\)\. Fix/);
    t.is(read(path.join(cwd, "file")), "former");
    t.deepEqual(fs.readdirSync(cwd), ["file"]);
  }
});

for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const)
  test(`${signal} removes a command's private folder, and still ends it`, async (t) => {
    const script = `${FILES} files.discardAtSignals(); console.log(files.privateFolder("test")); setInterval(() => 0, 1000)`;
    const child = spawn(process.execPath, [...NODE, script]);
    const folder = String(await once(child.stdout, "data")).trim();
    t.is(fs.statSync(folder).mode & 0o777, 0o700);
    child.kill(signal);
    t.deepEqual(await once(child, "exit"), [null, signal]);
    t.false(fs.existsSync(folder));
  });
