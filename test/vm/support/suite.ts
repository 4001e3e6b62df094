import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { parseDocument } from "yaml";
import { stackCloud } from "../../../cli/project/stack";
import { stackOutputs, stackSecrets } from "../../../cli/project/state";
import { OpenStack } from "../../../components/access/openstack";
import { onHost, sshConfig } from "../../../components/access/ssh";
import { ROOT } from "../../../components/util/paths";
import { collect } from "../../../components/util/process";
import { keystoneUrl } from "../../../components/openstack/oslo";
import { plainAuthorities } from "../../../components/guards/certificate";
import { currentCode } from "../../results/git";

/** A suite on emulated virtual machines. It takes hours, so it goes on after the last test that passed. ../site is its hypervisor. */

const { LIBVIRT_DEFAULT_URI: uri, STACK = "", SUITE_FOLDER } = process.env;
if (SUITE_FOLDER === undefined)
  throw new Error("this suite needs its hypervisor. Fix: use tools/test");

export const inFolder = (name: string): string => path.join(SUITE_FOLDER, name);

const PREINSTALLED = inFolder("preinstalled.qcow2");

/** By a difference, because the login can take a minute. */
async function moveClock(name: string, seconds: number): Promise<void> {
  if (Math.abs(seconds) > 5) await ssh(name, `date --set '${seconds} seconds'`);
}

// A saved machine's clock stands still, and apt refuses package lists from the future.
test.before(async (t) => {
  if (!fs.existsSync(sshConfig(STACK))) return;
  await Promise.all(
    stackCloud(STACK).hosts.map(({ name }) =>
      ssh(name, "date +%s").then(
        (time) => moveClock(name, Math.round(Date.now() / 1000 - Number(time))),
        (error: unknown) => {
          t.log(`the clock of ${name} is not set: ${String(error)}`);
        },
      ),
    ),
  );
});

const doneFile = (name: string): string => inFolder(`done/${name.replace(/\W+/g, "-")}.json`);
const resultOf = (name: string): unknown =>
  (JSON.parse(fs.readFileSync(doneFile(name), "utf8")) as [unknown])[0];

/** The result of work that is done once, however often the suite starts. */
export async function once<T>(name: string, work: () => Promise<T>): Promise<T> {
  const file = doneFile(name);
  if (!fs.existsSync(file)) {
    const result = await work();
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, JSON.stringify([result]));
  }
  return resultOf(name) as T;
}

const CODE = createHash("sha256").update(currentCode()).digest("hex");
const firstCode = once("code", () => Promise.resolve(fs.existsSync(inFolder("done")) ? "" : CODE));

// A fix doesn't cost the hours before it, but such a run proves no commit. AVA runs this test after the serial ones.
test("the suite has run with the same code from its beginning", async (t) => {
  t.true(
    (await firstCode) === CODE,
    `the code has changed since. Fix: run test/vm/site forget ${STACK}, and the suite again`,
  );
});

/** A test that is not repeated once it has passed. If that was with other code, it counts as skipped. */
export function stage(title: string, body: (t: ExecutionContext) => Promise<void>): void {
  const isOld =
    fs.existsSync(doneFile(title)) && (resultOf(title) as { code?: string }).code !== CODE;
  (isOld ? test.serial.skip : test.serial)(title, async (t) => {
    const { logs } = await once(title, async () => {
      const began = Date.now();
      const attempt = await t.try(body);
      attempt.commit({ retainLogs: !attempt.passed });
      if (!attempt.passed) throw new Error("the next run goes on with this test");
      const minutes = ((Date.now() - began) / 60_000).toFixed(1);
      return { code: CODE, logs: [...attempt.logs, `passed in ${minutes} min`] };
    });
    for (const line of logs) t.log(line);
    t.pass();
  });
}

/** What a command of ./cloud prints, which is shown as it goes. @throws Error if it fails. */
export async function cloud(command: string): Promise<string> {
  const { status, stdout, stderr } = await collect("./cloud", command.split(" "), {
    cwd: ROOT,
    onOutput: (data) => process.stderr.write(data),
  });
  if (status !== 0) throw new Error(`./cloud ${command} failed: ${(stdout + stderr).slice(-4000)}`);
  return stdout;
}

export const healthy = (): Promise<string> => cloud("status --wait 7200");

export function virsh(verb: string, host: string): string {
  return execFileSync("virsh", ["--quiet", verb, `${STACK}-${host}`])
    .toString()
    .trim();
}

export async function ssh(name: string, command: string, input = ""): Promise<string> {
  const host = stackCloud(STACK).hosts.find((each) => each.name === name)!;
  return (await onHost(STACK, host, command, { input, limitSeconds: 60 })).trim();
}

export const bootId = (host: string): Promise<string> =>
  ssh(host, "cat /proc/sys/kernel/random/boot_id");

/** The CA of the internal APIs. */
export const authority = (): string =>
  plainAuthorities(stackCloud(STACK), stackSecrets(STACK), "controllers");

/** At the internal VIP, whose controller the tests make fail. */
export function admin(): Promise<OpenStack> {
  const authUrl = keystoneUrl(stackCloud(STACK), "internal");
  const password = stackOutputs(STACK).adminPassword;
  return OpenStack.login({
    authUrl,
    authority: authority(),
    password,
    user: "admin",
    project: "admin",
    vip: "internal",
  });
}

/** The steps of docs/libvirt.md. */
export async function deploy(): Promise<string> {
  await once("stack file", async () => {
    const read = (name: string): string => fs.readFileSync(inFolder(name), "utf8").trim();
    const { sites } = JSON.parse(read("settings.json")) as { sites: object };
    const file = parseDocument(fs.readFileSync(path.join(__dirname, `../${STACK}.yaml`), "utf8"));
    for (const [option, value] of Object.entries({
      aptSources: Object.keys(sites).map(
        (each) => `deb http://10.85.0.1:3142/${each} ${each} main`,
      ),
      hypervisors: [{ name: "local", uri, kvm: false, fence: { hostKey: read("host_key.pub") } }],
      pool: inFolder("pool"),
      ...(fs.existsSync(PREINSTALLED) ? { image: PREINSTALLED } : {}),
    }))
      file.setIn(["config", "openstack-ha:libvirt", option], value);
    fs.writeFileSync(path.join(ROOT, `Pulumi.${STACK}.yaml`), String(file));
    const certificate = `.cloud/${STACK}/self-signed.pem`;
    await cloud(`certificate self-sign ${certificate}`);
    await cloud(`config set tls.certificate ${certificate}`);
    await cloud(`config set tls.authority ${certificate}`);
    fs.writeFileSync(inFolder("authorized_keys"), await cloud("precheck --public-key"));
  });
  return cloud("up --yes");
}
