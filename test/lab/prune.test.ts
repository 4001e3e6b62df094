import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { scriptPath } from "../../components/util/paths";
import { temporaryFolder } from "../unit/support/runner";
import { output } from "./support/tiny-lab";

// A cache of empty folders. lab.test.ts prunes real images below real hosts.

const LAB = scriptPath("lab/lab");

function place(t: ExecutionContext): { cwd: string; env: NodeJS.ProcessEnv } {
  const cwd = temporaryFolder(t);
  return {
    cwd,
    env: { ...process.env, OPENSTACK_HA_CACHE: `${cwd}/cache`, OPENSTACK_HA_STATE: `${cwd}/state` },
  };
}

/** The host names the cache through a link. */
const IMAGES = `mkdir -p state/labs/x/hosts/h cache/images/.pruned/left
ln -s cache link
echo "$PWD/link//images/role/used/layer:$PWD/link/images/base/used/root" >state/labs/x/hosts/h/lower
cd cache/images
for key in used old new; do mkdir -p base/$key/root role/$key/layer; echo $key >role/$key/base; done
ln -s new role/current`;

test("prune keeps the current images and those of hosts, with their bases", async (t) => {
  const at = place(t);
  await output("bash", ["-ec", IMAGES], at);
  t.regex(await output(LAB, ["prune"], at), /^deleted: 2 of the image layers/);
  t.is(
    await output("bash", ["-O", "dotglob", "-ec", "cd cache/images; echo */*"], at),
    "base/new base/used role/current role/new role/used",
  );
  t.is(await output(LAB, ["prune"], at), "unchanged");
});

test("prune needs no cache, and takes no argument", async (t) => {
  const at = place(t);
  t.is(await output(LAB, ["prune"], at), "unchanged");
  t.deepEqual(fs.readdirSync(at.cwd), []);
  await t.throwsAsync(output(LAB, ["prune", "dev"], at), { message: /usage: lab prune/ });
});

test("prune waits for a command that uses the images", async (t) => {
  const at = place(t);
  await output("bash", ["-ec", IMAGES], at);
  const holder = spawn(
    "bash",
    ["-ec", '. "$0/lib.sh"; . "$0/image.sh"; hold_images; echo; cat', path.dirname(LAB)],
    at,
  );
  await once(holder.stdout, "data");
  const prune = spawn(LAB, ["prune"], at);
  const ended = once(prune, "exit");
  t.regex(String(await Promise.race([once(prune.stderr, "data"), ended])), /waiting for another/);
  const old = path.join(at.cwd, "cache/images/role/old");
  t.true(fs.existsSync(old));
  holder.stdin.end();
  await ended;
  t.false(fs.existsSync(old));
});
