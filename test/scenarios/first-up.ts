import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { servicesOf } from "../../components/core/catalogue";
import { cloudFolder } from "../../components/util/paths";
import { CommandLines, initialState } from "../cloud/support/machine";
import { sleep } from "../support/lab";
import { site } from "./support/lab";
import { leaks } from "./support/leaks";

// Builds the lab: plain pulumi up is killed, resumes, and the next up changes nothing. Every new lab begins with it.

/** The hosts run by then, and their first steps are under way. */
const KILL_AFTER_RESOURCES = 60;

let commandLines: CommandLines;

test.before(() => {
  // For the scenario destroy.
  fs.writeFileSync("machine.json", JSON.stringify(initialState(site.stack)));
  commandLines = new CommandLines();
});

test.after.always(() => {
  commandLines.stop();
});

async function killedUp(): Promise<void> {
  const child = spawn("pulumi", ["up", "--yes"], {
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const ended = once(child, "exit");
  const signal = (name: NodeJS.Signals): boolean => process.kill(-child.pid!, name);
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (data: Buffer) => {
      site.console += data.toString();
      process.stderr.write(data);
    });
  for (;;) {
    await sleep(500);
    if ((child.exitCode ?? child.signalCode) !== null)
      throw new Error("pulumi up ended before it could be killed, see above");
    if ((site.console.match(/ created \(/g) ?? []).length < KILL_AFTER_RESOURCES) continue;
    // While Pulumi rewrites a state file, a kill leaves one that only ./cloud repairs.
    signal("SIGSTOP");
    if ((await site.pulumi("stack", "export")).status === 0) break;
    signal("SIGCONT");
  }
  signal("SIGKILL");
  await ended;
}

test.serial(
  "pulumi up goes on where it was killed, and ends with a cloud whose servers are reached, and keep what they write to a volume",
  async (t) => {
    await killedUp();
    t.log(`killed after ${Math.round(process.uptime())} s`);
    t.is((await site.pulumi("cancel", "--yes")).status, 0);
    t.is(await site.show("pulumi", "up", "--yes", "--skip-preview"), 0);
    commandLines.stop();
    const { cloud } = site.lab;
    const checks = cloud.hosts.flatMap((host) => servicesOf(cloud, host));
    t.true(site.console.includes(`all ${checks.length} checks passed`));
    t.true(site.console.includes("openstack-ha-first-two has read it"));
    t.log(`timeFactor is ${cloud.timeFactor}`);
  },
);

test.serial("only their owner can read the credentials", (t) => {
  for (const name of ["clouds.yaml", "openrc", "id_ed25519", "ssh_config"])
    t.is(fs.statSync(path.join(cloudFolder(site.stack), name)).mode & 0o777, 0o600, name);
});

test.serial("the next up changes nothing", async (t) => {
  t.is(await site.cloud("up", "--", "--expect-no-changes"), 0);
});

test.serial("no secret was on the console, or in a command line", (t) => {
  const seen = [...commandLines.seen].join("\n");
  t.log(`${commandLines.seen.size} command lines seen in ${commandLines.rounds} looks during up`);
  t.true(/mariadbd.*--wsrep/.test(seen), "it sees processes of the hosts");
  t.deepEqual(leaks({ "the console": site.console, "a command line": seen }), []);
});
