import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { parseArgs } from "node:util";
import { readStackFile } from "../../fixtures/config/fixtures";
import { cleanCommit } from "../../results/git";
import { isCurrentPass, newest, note } from "../../results/results";
import { chosen, described, FIRST, LAST, LISTS, SCENARIOS } from "./catalogue";
import { hostsMiB, neededMiB } from "./needs";
import { Project } from "./project";
import { runAll } from "./run";
import { Tap } from "./tap";

const HELP = `Run scenarios on one lab, which a site would build: the tarball in an empty folder, init, and plain pulumi up. Prints TAP.

  tools/scenarios --list                            the scenarios with their needs, and the lists of them
  tools/scenarios NAME...                           build the lab, run these scenarios or lists, and remove the lab
  tools/scenarios --keep [NAME...]                  the same, but keep the lab, and print its folder
  tools/scenarios --slow NAME...                    build it with lab.slowMachine, however fast this machine is at the moment
  tools/scenarios --resume NAME...                  leave out those that have passed, unless their code has changed since
  tools/scenarios --lab FOLDER NAME...              run them on a lab that was kept. The scenario destroy removes it
  tools/scenarios --lab FOLDER --install [NAME...]  first install this checkout's code there, and run pulumi up

Arguments after -- go to ava, such as --match or --fail-fast. Such a run leaves no result.
To run another command on a kept lab: test/scenarios/runner/project run FOLDER ./cloud status`;

const FLAG = { type: "boolean", default: false } as const;
const gib = (mib: number): string => `${(mib / 1024).toFixed(1)} GiB`;
/** The lab that `init` writes. */
const mibOf = (name: string): number =>
  neededMiB(readStackFile("Pulumi.dev.yaml"), SCENARIOS[name]!);

function list(): void {
  for (const [name, { hosts = [], services = [], shows }] of Object.entries(SCENARIOS))
    console.log(
      `${name.padEnd(17)}${shows} (${[gib(mibOf(name)), ...hosts, ...services].join(", ")})`,
    );
  console.log();
  for (const name of Object.keys(LISTS)) console.log(name.padEnd(17) + chosen([name]).join(" "));
}

/** Before anything is built, so that a list doesn't end after hours. */
function checkMemory(names: readonly string[], lab: Project): void {
  const [, free] = /^MemAvailable: +(\d+)/m.exec(fs.readFileSync("/proc/meminfo", "utf8"))!;
  const have = Number(free) / 1024 + (lab.exists ? hostsMiB(lab.options) : 0);
  const large = names.filter((name) => name !== LAST && mibOf(name) > have);
  if (large.length > 0)
    throw new Error(
      `memory: expected ${large.map((name) => `${gib(mibOf(name))} for ${name}`).join(", ")}, got ${gib(have)}. Fix: stop other programs, or choose other scenarios`,
    );
}

async function main(words: readonly string[]): Promise<number> {
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  const ava = words.slice(end + 1);
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    args: words.slice(0, end),
    options: {
      ...{ help: FLAG, install: FLAG, keep: FLAG, list: FLAG, resume: FLAG, slow: FLAG },
      lab: { type: "string" },
    },
  });
  if (values.help) console.log(HELP);
  if (values.list) list();
  if (values.help || values.list) return 0;
  const asked = chosen(positionals);
  if (asked.length === 0 && !values.keep && !values.install)
    throw new Error(
      "expected a scenario or a list, got none. Fix: tools/scenarios ci, or see tools/scenarios --list",
    );
  if (values.install && !values.lab)
    throw new Error("--install needs a lab. Fix: add --lab FOLDER");
  if (values.slow && values.lab) throw new Error("--slow is for a new lab. Fix: leave out --lab");

  const tap = new Tap(console.log);
  const fresh = path.join(os.tmpdir(), `openstack-ha-lab-${randomUUID().slice(0, 8)}`, "my-cloud");
  const lab = new Project(path.resolve(values.lab ?? fresh), tap, { ava, slow: values.slow });
  // The runner removes hosts, services and servers without asking, so it takes no other lab.
  if (values.lab && !lab.exists)
    throw new Error(
      `--lab: expected a lab of tools/scenarios, got ${values.lab}. Fix: name the folder that --keep printed`,
    );
  const hasPassed = (name: string): boolean =>
    values.resume && isCurrentPass(newest("scenario", name), described(name));
  const left = asked.filter((name) => name === LAST || !hasPassed(name));
  for (const name of asked) if (!left.includes(name)) console.log(`# ${name} has passed before`);
  const removes = !values.lab && !values.keep;
  const builds = !values.lab && (left.length > 0 || values.keep);
  const names = chosen([...left, ...(builds ? [FIRST] : []), ...(builds && removes ? [LAST] : [])]);
  checkMemory(names, lab);
  if (process.getuid!() !== 0) throw new Error("a lab needs root. Fix: run this with sudo");

  // This process stays, to remove the lab.
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, lab.interrupt.bind(lab));
  const commit = cleanCommit();
  try {
    if (values.install) await lab.install();
    const missed = await runAll(names, lab, {
      fail: (name, expected) => {
        tap.fail(name, expected);
      },
      result: (name, counts, seconds) => {
        console.log(`# ${name} took ${Math.round(seconds)} s`);
        if (lab.isInterrupted || ava.length > 0) return;
        if (commit !== undefined && commit === cleanCommit() && lab.hasCodeOf(commit))
          note("scenario", name, commit, counts, seconds);
        else
          console.log("# no result is kept: the checkout has changes, or the lab has other code");
      },
    });
    if (missed.length > 0) console.log(`# not run: ${missed.join(" ")}. Fix: add --resume`);
  } finally {
    if (removes) await lab.remove();
    else if (!names.includes(LAST))
      console.error(`The lab stays. To use it: tools/scenarios --lab ${lab.folder} NAME`);
  }
  tap.end();
  return tap.total.failed > 0 ? 1 : 0;
}

main(process.argv.slice(2)).then(
  (status) => (process.exitCode = status),
  (error: unknown) => {
    console.error(`error: ${(error as Error).message}`);
    process.exitCode = 2;
  },
);
