import * as fs from "node:fs";
import * as path from "node:path";
import tls from "node:tls";
import test from "ava";
import { stackCloud } from "../../../cli/project/stack";
import { eventually, type Json, type Thing } from "../../../components/access/openstack";
import { hostsWith, type NetworkName } from "../../../components/config";
import { cloudFolder } from "../../../components/util/paths";
import { type Options, optionsOf } from "../../fixtures/config/fixtures";
import { Site } from "../../sites/support/site";
import { moveTo } from "../../support/kept";
import { labStack, printed, untilHealthy } from "../../support/lab";

/** The lab that all scenarios share, and how a scenario gets what it needs there. */

/** It notes which stack file `up` has applied last, so that the next scenario can skip an `up`. */
class SharedSite extends Site {
  private readonly note = path.join(cloudFolder(this.stack), "applied.yaml");

  get isApplied(): boolean {
    return (
      fs.existsSync(this.note) && fs.readFileSync(this.note).equals(fs.readFileSync(this.config))
    );
  }

  override async up(changes: Options = {}): Promise<number | null> {
    fs.rmSync(this.note, { force: true });
    const status = await super.up(changes);
    if (status === 0) fs.copyFileSync(this.config, this.note);
    return status;
  }
}

export const site = new SharedSite(labStack());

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

/** Runs `up` with these options, unless an earlier scenario has. @throws Error if it fails. */
export async function need(changes: Options): Promise<void> {
  site.change(changes);
  if (site.isApplied) return;
  const status = await site.upWithConsent();
  if (status !== 0)
    throw new Error(`up with ${JSON.stringify(changes)} ended with ${String(status)}, see above`);
}

const options = (): Options => optionsOf(fs.readFileSync(site.config, "utf8"));

export const optionalServicesOn = (): string[] => (options().services ?? []) as string[];

/** The lab's optional services, and these. */
export const withServices = (...names: readonly string[]): { services: string[] } => ({
  services: [...new Set([...optionalServicesOn(), ...names])].sort(),
});

export const hosts = (): (Options & { name: string })[] =>
  options().hosts as (Options & { name: string })[];

/** The lab's hosts, and cmp1, cmp2 and so on, which have only the role compute. */
export function withComputeHosts(count: number): Options {
  const added = Array.from({ length: count }, (_, i) => ({
    name: `cmp${i + 1}`,
    roles: ["compute"],
    id: 21 + i,
    failureDomain: `rack${i + 1}`,
  }));
  const present = hosts();
  const isNew = ({ name }: { name: string }): boolean => present.every((h) => h.name !== name);
  return { hosts: [...present, ...added.filter(isNew)] };
}

export const ZONE = "east";

/** ctl3 is in that zone. Nova changes the zone only of a host without servers. */
export async function needZone(): Promise<void> {
  const api = await site.admin();
  const isThere = hosts().some((host) => host.availabilityZone === ZONE);
  const servers = isThere
    ? []
    : await api.get<Thing[]>("compute", "/servers?all_tenants=1&host=ctl3", "servers");
  for (const { id, name = "" } of servers) await moveTo(site, { id, name, floating: "" }, "ctl1");
  await need({
    hosts: hosts().map((host) =>
      host.name === "ctl3" ? { ...host, availabilityZone: ZONE } : host,
    ),
  });
}

const CERTIFICATE = "tls/scenarios.pem";

/** TLS at the public VIP, with a certificate that no public CA has signed. */
export async function withPrivateCa(): Promise<Options> {
  if (!fs.existsSync(CERTIFICATE)) await printed(`certificate self-sign ${CERTIFICATE}`);
  return { tls: { certificate: CERTIFICATE, authority: CERTIFICATE } };
}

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

test.after.always("scenario", (t) => {
  t.log(`${path.basename(test.meta.file, ".ts")} took ${Math.round(process.uptime())} s`);
});
