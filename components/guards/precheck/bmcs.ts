import * as path from "node:path";
import type { Bmc, Cloud, HostConfig } from "../../config";
import { bmcSecret } from "../../config/secret-names";
import { asRoot, scriptFile } from "../../core/document";
import { redfishUrl } from "../../core/url";
import { answerSeconds, resendSeconds } from "../../hosts/fencing";
import { collect, type Outcome } from "../../util/process";
import { quoted } from "../../util/text";
import { type BmcFacts, parseIpmi } from "./facts";

/** Asks BMCs through scripts/install/bmc_client.py and ipmi.sh, with the time limits of fencing. */

/** Runs a command where the BMCs are within reach. */
export type Asker = (words: readonly string[], input?: string) => Promise<Outcome>;

const TIMEOUT = 120_000;

const here: Asker = ([program, ...args], input = "") =>
  collect(program!, args, { input, timeout: TIMEOUT });

/** The first of these controllers that has the program. Otherwise this machine, unless it is behind a bastion. */
export async function askerWith(
  program: "ipmitool" | "python3",
  { inventory }: Cloud,
  controllers: readonly HostConfig[],
  sshConfig: string,
): Promise<Asker | undefined> {
  const there = controllers.map(
    (host): Asker =>
      (words, input) =>
        here(["ssh", "-F", sshConfig, host.name, asRoot(host, words.map(quoted).join(" "))], input),
  );
  for (const asker of inventory.bastion ? there : [...there, here])
    if ((await asker(["sh", "-c", `command -v ${program}`])).status === 0) return asker;
  return undefined;
}

/** @param request As bmc_client.py explains it. */
async function askRedfish<T>(
  { address, port }: Pick<Bmc, "address" | "port">,
  request: object,
  asker: Asker,
): Promise<T | { problem: string }> {
  const { status, stderr, stdout } = await asker(
    ["python3", "-Ic", scriptFile("install/bmc_client.py")],
    JSON.stringify({ ...request, url: redfishUrl(address, port) }),
  );
  // A login script may print before it.
  const last = (text: string): string => text.trim().split("\n").at(-1)!;
  return status === 0 ? (JSON.parse(last(stdout)) as T) : { problem: last(stderr) || "no answer" };
}

interface Shown {
  /** Of its certificate. */
  readonly fingerprint: string;
  readonly isRedfish: boolean;
}

/** What a BMC shows without a login. It gets no password. */
export function lookAt(bmc: Pick<Bmc, "address" | "port">, seconds: number, asker = here) {
  return askRedfish<Shown>(bmc, { verb: "look", seconds }, asker);
}

/** By host. Those that nothing can ask are left out. */
export async function bmcFacts(
  cloud: Cloud,
  controllers: readonly HostConfig[],
  sshConfig: string,
  passwords: Readonly<Record<string, string>>,
): Promise<Record<string, BmcFacts>> {
  const askers = {
    ipmi: await askerWith("ipmitool", cloud, controllers, sshConfig),
    redfish: await askerWith("python3", cloud, controllers, sshConfig),
  };
  const answers = cloud.hosts.map(async ({ bmc, name }) => {
    const asker = bmc && askers[bmc.protocol];
    const password = bmc && passwords[bmcSecret(name, bmc)];
    if (!asker || password === undefined) return [];
    const facts = bmc.protocol === "ipmi" ? ipmiFacts : redfishFacts;
    return [[name, await facts(cloud, bmc, password, asker)] as const];
  });
  return Object.fromEntries((await Promise.all(answers)).flat());
}

async function ipmiFacts(
  cloud: Cloud,
  bmc: Bmc,
  password: string,
  asker: Asker,
): Promise<BmcFacts> {
  const { address, cipher, port, user } = bmc;
  const words = [answerSeconds(cloud), resendSeconds(cloud), cipher, address, port, user];
  const script = scriptFile(path.join(__dirname, "ipmi.sh"));
  const { stderr, stdout } = await asker(
    ["sh", "-c", script, "ipmi.sh", ...words.map(String)],
    `${password}\n`,
  );
  return parseIpmi(stdout + stderr);
}

interface System {
  readonly isOn: boolean;
  readonly serials: readonly string[];
  readonly uuid: string | null;
}

export async function redfishFacts(
  cloud: Parameters<typeof answerSeconds>[0],
  bmc: Bmc,
  password: string,
  asker = here,
): Promise<BmcFacts> {
  const { authority, fingerprint, user } = bmc;
  const answer = await askRedfish<System | { untrusted: string }>(
    bmc,
    { verb: "facts", authority, fingerprint, password, seconds: answerSeconds(cloud), user },
    asker,
  );
  if (!("isOn" in answer)) return { ...answer, serials: [] };
  const { isOn, serials, uuid } = answer;
  return {
    powerOn: isOn,
    ...(uuid && { guid: uuid.toLowerCase() }),
    serials: serials.filter((each) => each !== uuid),
  };
}
