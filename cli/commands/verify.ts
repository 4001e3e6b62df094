import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import * as readline from "node:readline";
import { OpenStack } from "../../components/access/openstack";
import { authorityFile } from "../../components/access/credentials";
import type { Stack } from "../project/open";
import { commonConf, tempestConf } from "../operations/tempest-conf";
import { hasCompute } from "../../components/core/catalogue";
import { cloudFolder, scriptPath } from "../../components/util/paths";
import { cleanUp } from "../operations/tempest-cleanup";
import { writePrivate } from "../../components/util/files";

/** Tempest's own environment "full". */
const FULL = "^(?!.*\\[.*\\bslow\\b.*\\])";

const FILES = scriptPath("tempest");
const EXCLUDE = path.join(FILES, "exclude.txt");
/** Builds the test image, and links a folder to it. */
const PROVIDE = scriptPath("guest/provide");

/** Options of `tempest run` that select tests. */
export function selection(regex?: string, full = false): string[] {
  if (full && regex !== undefined) throw new Error("expected a regex or --full, got both");
  return full ? ["--regex", FULL] : regex === undefined ? ["--smoke"] : ["--regex", regex];
}

interface Options {
  readonly cleanup?: boolean;
  readonly full?: boolean;
  readonly list?: boolean;
}

/** Returns 1 if a test failed. */
export async function run(
  stack: Stack,
  { cleanup, full, list }: Options,
  regex?: string,
): Promise<number> {
  const selected = selection(regex, full);
  if (cleanup && !list) {
    await cleanUp(await OpenStack.admin(stack.outputs()), hasCompute(stack.cloud()));
    return 0;
  }
  const programs = execFileSync(path.join(FILES, "install"), {
    encoding: "utf8",
    // The download can take minutes, and says so first.
    stdio: ["ignore", "pipe", "inherit"],
  }).trim();
  const folder = path.join(cloudFolder(stack.name), "tempest");
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (list) {
    const tests = listTests(programs, folder, [...selected, "--exclude-list", EXCLUDE]);
    console.log(tests.join("\n"));
    return 0;
  }
  const outputs = stack.outputs();
  const authority = authorityFile(outputs, stack.name);
  const cloud = stack.cloud();
  const conf = await tempestConf(cloud, outputs, authority);
  writePrivate(path.join(folder, "tempest.conf"), conf);
  // The dashboard's test ignores tempest's option.
  if (authority !== undefined) process.env.SSL_CERT_FILE = authority;
  // Scenarios upload the test image.
  if (hasCompute(cloud)) execFileSync(PROVIDE, [path.join(folder, "image")]);
  return runTests(programs, folder, selected);
}

/** How tempest's programs are started. */
function options(folder: string): { cwd: string; env: NodeJS.ProcessEnv } {
  return {
    cwd: folder,
    env: {
      ...process.env,
      no_proxy: "*",
      // Seconds for a single test.
      OS_TEST_TIMEOUT: "2400",
      PYTHONPATH: undefined,
      PYTHONUNBUFFERED: "1",
      TEMPEST_CONFIG_DIR: folder,
    },
  };
}

export function listTests(
  programs: string,
  folder: string,
  selected: readonly string[],
): readonly string[] {
  // Tempest writes it again, for the Python environment of today.
  fs.rmSync(path.join(folder, ".stestr.conf"), { force: true });
  if (!fs.existsSync(path.join(folder, ".stestr")))
    execFileSync(path.join(programs, "stestr"), ["init"], options(folder));
  const common = path.join(folder, "common.conf");
  fs.writeFileSync(common, commonConf());
  const list = ["run", "--config-file", common, "--list-tests", ...selected];
  const printed = execFileSync(path.join(programs, "tempest"), list, {
    ...options(folder),
    encoding: "utf8",
    maxBuffer: 1 << 26,
  });
  const tests = printed.split("\n").filter((line) => /^\w+\./.test(line));
  if (tests.length === 0) throw new Error("no such test. Fix: ./cloud verify --list --full");
  return tests.sort();
}

async function runTests(
  programs: string,
  folder: string,
  selected: readonly string[],
): Promise<number> {
  const tests = listTests(programs, folder, selected);
  const runLog = path.join(folder, "run.log");
  fs.rmSync(path.join(folder, "tempest.log"), { force: true });
  console.log(`${tests.length} tests, logs in ${path.relative(process.cwd(), folder)}`);

  const log = fs.openSync(runLog, "w");
  const concurrency = process.env.TEMPEST_CONCURRENCY ?? "2";
  const limits = ["--exclude-list", EXCLUDE, "--concurrency", concurrency];
  const tempest = spawn(path.join(programs, "tempest"), ["run", ...limits, ...selected], {
    ...options(folder),
    stdio: ["ignore", "pipe", log],
  });
  const ended = once(tempest, "close");
  for await (const line of readline.createInterface({ input: tempest.stdout! })) {
    fs.writeSync(log, `${line}\n`);
    if (/^\{\d+\} /.test(line)) console.log(line);
  }
  await ended;
  const [output, exclude] = [runLog, EXCLUDE].map((file) => fs.readFileSync(file, "utf8"));
  const { failed, text } = summary(tests, output!, exclude!);
  console.log(`\n${text}`);
  return failed > 0 ? 1 : 0;
}

/** What became of each test, by what `tempest run` printed. */
export function summary(
  tests: readonly string[],
  output: string,
  exclude: string,
): { failed: number; text: string } {
  const ends = new Map<string, End>();
  for (const block of output.split(/^(?=\{\d+\} )/m)) {
    const [, name = "", result = "", reason] =
      /^\{\d+\} (.+?)(?: \[[\d.]+s\])? \.\.\. (ok|FAILED|SKIPPED)(?:: (.*))?/.exec(block) ?? [];
    const error = /^Captured traceback:\n~+\n(?: .*\n)+(.*)/m.exec(block)?.[1];
    ends.set(name, { name, result, why: reason ?? error ?? "see run.log" });
  }
  const excluded = exclusions(exclude);
  const all = tests.map((test): End => {
    const name = test.replace(/\[.*?\]/, "");
    const why = excluded.find(({ pattern }) => pattern.test(test))?.reason;
    if (why !== undefined) return { name, result: "SKIPPED", why };
    // A class that is skipped, or fails, as a whole has one line.
    const end = ends.get(name) ?? ends.get(`setUpClass (${name.replace(/\.[^.]*$/, "")})`);
    return { result: "FAILED", why: "the run ended before it", ...end, name };
  });
  all.push(...[...ends.values()].filter(({ name }) => name.startsWith("tearDownClass ")));
  const of = (result: string): End[] => all.filter((end) => end.result === result);
  const [passed, failed, skipped] = [of("ok"), of("FAILED"), of("SKIPPED")];
  const lines = [...skipped, ...failed].map(({ name, result, why }) => `${result} ${name}: ${why}`);
  const count = `${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped`;
  return { failed: failed.length, text: [...lines, "", count].join("\n") };
}

interface End {
  readonly name: string;
  readonly result: string;
  readonly why: string;
}

/** The lines of exclude.txt, in stestr's format. */
export function exclusions(text: string): { pattern: RegExp; reason: string }[] {
  return [...text.matchAll(/^([^#\n]+) # (.+)$/gm)].map(([, pattern, reason]) => ({
    pattern: new RegExp(pattern!),
    reason: reason!,
  }));
}
