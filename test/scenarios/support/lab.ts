import * as fs from "node:fs";
import tls from "node:tls";
import { stackCloud } from "../../../cli/project/stack";
import { eventually, type Json } from "../../../components/access/openstack";
import { hostsWith, type NetworkName } from "../../../components/config";
import { type Options, optionsOf } from "../../fixtures/config/fixtures";
import { Site } from "../../sites/support/site";
import { labStack, untilHealthy } from "../../support/lab";
import { CERTIFICATE } from "../runner/catalogue";
import { type Host, hostsIn } from "../runner/needs";

/** The lab that all scenarios share. The runner has given it what ../runner/catalogue.ts declares. */

export const site = new Site(labStack());

const cloud = stackCloud(site.stack);
export const CONTROLLERS = hostsWith(cloud, "controller").map(({ name }) => name);

export const address = (network: NetworkName, id: number): string =>
  cloud.networks[network].cidr.replace(/\d+\/\d+$/, String(id));

/** The machine that runs the lab. */
export const MACHINE = address("management", 1);

/** What each controller prints. */
export const onControllers = (command: string, input = ""): Promise<string[]> =>
  Promise.all(CONTROLLERS.map((host) => site.on(host, command, input)));

export const sql = (text: string): Promise<string> =>
  site.on(CONTROLLERS[0]!, "mariadb -BN", `SET wsrep_sync_wait = 1; ${text}`);

export const until = (
  what: string,
  holds: () => boolean | Promise<boolean>,
  seconds = 90,
): Promise<boolean> => eventually(what, seconds, async () => (await holds()) || undefined);

/** Runs `up` with these changes, and consents to them. @throws Error if it fails. */
export async function apply(changes: Options): Promise<void> {
  const status = await site.upWithConsent(changes);
  if (status !== 0)
    throw new Error(`up with ${JSON.stringify(changes)} ended with ${String(status)}, see above`);
}

export const options = (): Options => optionsOf(fs.readFileSync(site.config, "utf8"));

export const hosts = (): Host[] => hostsIn(options());

// Node reads NODE_EXTRA_CA_CERTS only when it starts.
const { createSecureContext } = tls;
tls.createSecureContext = (given) =>
  createSecureContext(
    given?.ca || !fs.existsSync(CERTIFICATE)
      ? given
      : { ...given, ca: fs.readFileSync(CERTIFICATE) },
  );

/** After a fault: all checks pass, and each compute host takes servers. */
export async function untilRecovered(): Promise<void> {
  await untilHealthy(site.lab, 900);
  await untilInService();
}

export async function untilInService(): Promise<void> {
  const api = await site.admin();
  await until(
    "all compute hosts in service",
    async () =>
      (await api.get<Json[]>("compute", "/os-services?binary=nova-compute", "services")).every(
        ({ state, status }) => state === "up" && status === "enabled",
      ),
    420,
  );
}
