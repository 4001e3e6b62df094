import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test from "ava";
import { linkProject } from "../../cli/project/room";
import { Guests } from "../../components/access/guests";
import { OpenStack } from "../../components/access/openstack";
import { sortedJson } from "../../components/core/document";
import type { Outputs } from "../../components/core/outputs";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { digest } from "../../components/util/render";
import type { Health } from "../../components/guards/health";
import { machineState } from "../cloud/support/machine";
import { LAST_RELEASE } from "../engine/released/last";
import { optionsOf } from "../fixtures/config/fixtures";
import { Site } from "../sites/support/site";
import { checkOut } from "../support/release";

/**
 * A release deploys a lab, and the current code takes it over in the same folder. The tests run in order.
 * `UPGRADE_FROM=406dae8 tools/test upgrade` starts from another commit.
 */

const RELEASE = process.env.UPGRADE_FROM ?? LAST_RELEASE;
const STACK = "upgradetest";
const STACK_FILE = `Pulumi.${STACK}.yaml`;
const BOOT_ID = "cat /proc/sys/kernel/random/boot_id";
/** What the test leaves on the volume, and in each host's memory. */
const MARK = randomUUID();

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-upgrade-"));
const work = path.join(folder, "work");

/** The same cloud, for commands in this checkout: see `adopt`. It also gives this process the stack's state and passphrase. */
export const site = new Site(STACK, {});
const machine = machineState(STACK);

let hosts: string[];
let secrets: string[];
let server: { ssh: (command: string) => Promise<string>; bootId: string; device: string };

/** @param edit Makes the stack file from that of the release's own lab. */
export function beginWithRelease(edit: (text: string) => string): void {
  if (!site.isKept)
    test.before(`${RELEASE} deploys a lab, which gets a server and a volume`, () => deploy(edit));
}

/** From here on, `site` works with the stack file that the release and the takeover have written. */
export function adopt(): void {
  const file = path.join(work, STACK_FILE);
  if (fs.existsSync(file)) fs.copyFileSync(file, site.config);
}

async function deploy(edit: (text: string) => string): Promise<void> {
  checkOut(RELEASE, work);
  const dev = fs.readFileSync(path.join(work, "Pulumi.dev.yaml"), "utf8");
  // The Debian image takes minutes to build.
  const text = edit(dev.replaceAll("10.77.", "10.94.").replace(/.*debianImage.*\n/, ""));
  fs.writeFileSync(path.join(work, STACK_FILE), text);
  hosts = (optionsOf(text).hosts as { name: string }[]).map(({ name }) => name);
  try {
    const hasCli = fs.existsSync(path.join(work, "cloud"));
    await shell(hasCli ? "./cloud up --skip-first-server" : "FIRST_SERVER=no npm run up", {
      show: true,
    });
  } finally {
    // Also after a failure: the current code removes the lab.
    replaceCode();
    adopt();
  }
  // The last release needs no command.
  if (RELEASE !== LAST_RELEASE) {
    await shell("./cloud migrate --yes");
    adopt();
  }
  for (const host of hosts) await onHost(host, `echo ${MARK} >/run/mark`);
  secrets = await secretDigests();
  server = await serverWithVolume();
}

test.after.always(async () => {
  await site.dispose();
  fs.rmSync(folder, { recursive: true });
});

test.serial("status works before the up", async (t) => {
  // An older cloud lacks services that status asks for, such as the watchdog.
  const printed = await (RELEASE === LAST_RELEASE
    ? shell("./cloud status --json --wait 300")
    : shell("./cloud status --json", { good: [0, 1] }));
  const healthy = (JSON.parse(printed) as Health[]).filter(({ ok }) => ok);
  t.deepEqual(new Set(healthy.map(({ host }) => host)), new Set(hosts));
});

test.serial("drift finds nothing before the up", async (t) => {
  t.regex(await shell("./cloud drift"), /^no drift in .* hosts and in the cloud/m);
});

test.serial("plain pulumi up ends with a healthy cloud", async (t) => {
  await pulumi("up --yes", { show: true });
  t.regex(await shell("./cloud status --wait 300"), /all \d+ checks passed/);
});

test.serial("no host was recreated or rebooted", async (t) => {
  for (const host of hosts) t.is(await onHost(host, "cat /run/mark"), `${MARK}\n`, host);
});

test.serial("the server never rebooted, and its volume has the data", async (t) => {
  t.is(await server.ssh(BOOT_ID), server.bootId);
  const block = await server.ssh(`sudo dd if=${server.device} iflag=direct bs=4096 count=1`);
  t.is(block.slice(0, MARK.length), MARK);
});

test.serial("the secrets are the same", async (t) => {
  const now = await secretDigests();
  t.deepEqual(
    secrets.filter((line) => !now.includes(line)),
    [],
  );
});

test.serial("a host installs a new package", async (t) => {
  const install = "! command -v hello && apt-get -qq update && apt-get -qq install hello && hello";
  t.regex(await onHost("ctl1", install), /Hello, world!/);
});

test.serial("a second up changes nothing", async (t) => {
  t.regex(await pulumi("up --yes --skip-preview --expect-no-changes"), /\d+ unchanged/);
});

export function endWithDestroy(): void {
  if (process.env.KEEP_LAB === "1") return;
  test.serial("destroy leaves nothing but the cache", async (t) => {
    await shell("./cloud destroy --yes", { show: true });
    t.deepEqual(machineState(STACK), machine);
    t.false(fs.existsSync(path.join(work, ".cloud")));
  });
}

/** As `git merge` would: the stack file and the credentials stay, and nothing else of the release. */
function replaceCode(): void {
  const released = path.join(folder, "released");
  fs.renameSync(work, released);
  linkProject(PACKAGE, work);
  for (const name of fs
    .readdirSync(released)
    .filter((each) => [STACK_FILE, ".cloud"].includes(each)))
    fs.renameSync(path.join(released, name), path.join(work, name));
  fs.rmSync(released, { recursive: true });
}

async function serverWithVolume(): Promise<typeof server> {
  const guests = new Guests(await OpenStack.admin(await outputs()), "older", folder);
  await guests.prepare();
  const [guest, volume] = await Promise.all([guests.boot("server"), guests.volume("volume")]);
  await guests.reached(guest);
  const device = await guests.attach(guest, volume);
  const ssh = (command: string): Promise<string> => guests.ssh(guest.floating, command);
  await ssh(`echo ${MARK} | sudo dd of=${device} conv=fsync`);
  return { ssh, bootId: await ssh(BOOT_ID), device };
}

/** A line for each secret of the outputs and of every host. */
async function secretDigests(): Promise<string[]> {
  const { adminPassword, sshPrivateKey } = await outputs();
  const lines = digests("outputs", { adminPassword, sshPrivateKey });
  for (const host of hosts) {
    const stored = await onHost(host, "cat /etc/openstack-ha/secrets.json");
    lines.push(...digests(host, JSON.parse(stored) as object));
  }
  return lines;
}

function digests(where: string, values: object): string[] {
  return Object.entries(values).map(
    ([name, value]) => `${where} ${name} ${digest(sortedJson(value))}`,
  );
}

async function outputs(): Promise<Outputs> {
  return JSON.parse(await pulumi("stack output --json --show-secrets")) as Outputs;
}

function onHost(host: string, command: string): Promise<string> {
  return shell(`ssh -F .cloud/${STACK}/ssh_config ${host} '${command}'`);
}

function pulumi(args: string, options?: ShellOptions): Promise<string> {
  return shell(`eval "$(./cloud env)" && pulumi ${args} --stack ${STACK}`, options);
}

interface ShellOptions {
  /** Print its output while it runs. */
  readonly show?: boolean;
  /** Exit codes that are no failure. */
  readonly good?: readonly number[];
}

/** What a command line prints in the site's folder. @throws Error if it fails. */
async function shell(line: string, { show, good = [0] }: ShellOptions = {}): Promise<string> {
  const onOutput = show ? (data: Buffer): void => void process.stderr.write(data) : undefined;
  const { status, stdout, stderr } = await collect("bash", ["-c", line], {
    cwd: work,
    onOutput,
  });
  if (status !== null && good.includes(status)) return stdout;
  throw new Error(
    `${line} ended with ${String(status)} in ${work}:\n${stdout.slice(-8000)}${stderr}`,
  );
}
