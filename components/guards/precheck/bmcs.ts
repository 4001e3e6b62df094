import { createHash, X509Certificate } from "node:crypto";
import * as path from "node:path";
import type { Bmc, Cloud, HostConfig } from "../../config";
import { bmcSecret } from "../../config/secret-names";
import { asRoot, scriptFile } from "../../core/document";
import { redfishUrl } from "../../core/url";
import { answerSeconds, resendSeconds } from "../../hosts/fencing";
import { collect, type Outcome } from "../../util/process";
import { quoted } from "../../util/text";
import { type BmcFacts, parseIpmi, parseRedfish } from "./facts";

/** Asks BMCs through bmc.sh, with the time limits of fencing. */

/** Runs a command where the BMCs are within reach. */
export type Asker = (words: readonly string[], input?: string) => Promise<Outcome>;

const TIMEOUT = 120_000;

const here: Asker = ([program, ...args], input = "") =>
  collect(program!, args, { input, timeout: TIMEOUT });

/** The first of these controllers that has the program. Otherwise this machine, unless it is behind a bastion. */
export async function askerWith(
  program: "curl" | "ipmitool",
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

async function ask(
  asker: Asker,
  words: readonly (number | string)[],
  input?: string,
): Promise<string> {
  const script = scriptFile(path.join(__dirname, "bmc.sh"));
  const { stderr, stdout } = await asker(
    ["sh", "-c", script, "bmc.sh", ...words.map(String)],
    input,
  );
  return stdout + stderr;
}

/** The certificate that a Redfish BMC shows. It gets no password. @throws Error with curl's words. */
export async function shownCertificate(
  { address, port }: Pick<Bmc, "address" | "port">,
  seconds: number,
  asker = here,
): Promise<X509Certificate> {
  const said = await ask(asker, ["certificate", seconds, redfishUrl(address, port)]);
  const pem = /^-----BEGIN CERTIFICATE-----$.*?^-----END CERTIFICATE-----$/ms.exec(said);
  if (!pem) throw new Error(parseRedfish(said).problem);
  return new X509Certificate(pem[0]);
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
    redfish: await askerWith("curl", cloud, controllers, sshConfig),
  };
  const answers = cloud.hosts.map(async ({ bmc, name }) => {
    const asker = bmc && askers[bmc.protocol];
    const password = bmc && passwords[bmcSecret(name, bmc)];
    if (!asker || password === undefined) return [];
    const facts = bmc.protocol === "ipmi" ? ipmiFacts : redfishFacts;
    return [[name, await facts(cloud, bmc, `${password}\n`, asker)] as const];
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
  const words = ["ipmi", answerSeconds(cloud), resendSeconds(cloud), cipher, address, port, user];
  return parseIpmi(await ask(asker, words, password));
}

export async function redfishFacts(
  cloud: Parameters<typeof answerSeconds>[0],
  bmc: Bmc,
  password: string,
  asker = here,
): Promise<BmcFacts> {
  const seconds = answerSeconds(cloud);
  const login = async (trust: string): Promise<BmcFacts> => {
    const words = ["redfish", seconds, redfishUrl(bmc.address, bmc.port), bmc.user, trust];
    return parseRedfish(await ask(asker, words, password));
  };
  if (bmc.authority) return login(bmc.authority);
  const shown = await shownCertificate(bmc, seconds, asker).catch(
    (error: unknown) => error as Error,
  );
  if (shown instanceof Error) return { problem: shown.message, serials: [] };
  if (shown.fingerprint256 !== bmc.fingerprint)
    return { untrusted: shown.fingerprint256, serials: [] };
  // curl pins a key, and not a certificate.
  const key = shown.publicKey.export({ format: "der", type: "spki" });
  return login(`sha256//${createHash("sha256").update(key).digest("base64")}`);
}
