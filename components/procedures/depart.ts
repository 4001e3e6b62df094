import * as path from "node:path";
import { applyOnHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { builtRoles } from "../config/retired";
import { servicesOf } from "../core/catalogue";
import type { StepDocument } from "../core/document";
import { type Task, taskDocument } from "../core/jobs";
import type { Service } from "../core/service";
import { documentOf, type State } from "../core/state";
import type { Departure } from "../guards/host-life";
import type { Say } from "./nova-host";

/**
 * Takes the roles controller, network and volume from hosts, before the steps. Afterwards would be too late: Corosync would lose a member that
 * still runs, and Pacemaker would fence it (docs/decisions/0066).
 */

/** Pacemaker may need minutes to stop the database and move the VIPs. */
const SECONDS = 900;

/** One host after the other. It can be run again. */
export async function depart(
  cloud: Cloud,
  departing: readonly Departure[],
  state: State,
  planned: readonly StepDocument[],
  say: Say,
): Promise<void> {
  const deployed = state.resources.flatMap((each) => documentOf(each) ?? []);
  const staying = presentHosts(hostsWith(cloud, "controller"));
  for (const { host, roles } of departing) {
    say(`${host.name} gives up the role ${roles.join(", ")}`);
    const services = servicesOf(cloud, { roles: builtRoles(host) }).filter(
      (each) => !servicesOf(cloud, host).includes(each),
    );
    for (const { departure, name } of services)
      if (departure?.takeOver)
        for (const each of staying)
          await run(cloud, each, { service: name, ...departure.takeOver });
    if (host.state !== "absent")
      await run(cloud, host, leaveTask(host, services, deployed, planned));
    const params = { address: host.addresses.management, host: host.name };
    for (const { departure, name } of services)
      if (departure?.forget)
        await run(cloud, staying[0]!, { service: name, scripts: [departure.forget], params });
  }
}

type Work = Omit<Task, "stage" | "timeout">;

/** What the host was sent, and is sent no longer, goes. Pure. */
export function leaveTask(
  host: Pick<HostConfig, "name">,
  services: readonly Service[],
  deployed: readonly StepDocument[],
  planned: readonly StepDocument[],
): Work {
  const stale = (of: (document: StepDocument) => string[]): string[] => {
    const all = (documents: readonly StepDocument[]): string[] =>
      documents.filter(({ step }) => step.host === host.name).flatMap(of);
    const kept = new Set(all(planned));
    return [...new Set(all(deployed))].filter((each) => !kept.has(each));
  };
  // Their last changes reach the audit trail only through this host's database.
  const apis = services
    .flatMap(({ frontends = [] }) => frontends)
    .flatMap(({ endpoint, unit }) => (endpoint && unit ? `${unit}.service` : []));
  return {
    service: "base",
    params: {
      first: [...apis, ...services.flatMap(({ departure }) => departure?.first ?? [])],
      units: stale(unitsOf).reverse(),
      files: stale(({ files = {} }) => Object.keys(files)),
    },
    scripts: ["base/depart.sh", ...services.flatMap(({ departure }) => departure?.there ?? [])],
  };
}

/** Those of its packages, and those that it writes. */
function unitsOf({ files = {}, params = {}, step }: StepDocument): string[] {
  const listed = step.stage === "install" ? [params.units ?? [], params.disabled ?? []] : [];
  const written = Object.keys(files)
    .filter((file) => /^\/etc\/systemd\/system\/[^/@]+\.(?:path|service|socket|timer)$/.test(file))
    .map((file) => path.basename(file));
  return [...(listed.flat() as string[]), ...written];
}

async function run(cloud: Cloud, host: HostConfig, work: Work): Promise<void> {
  const document = taskDocument({ cloud, host }, { ...work, stage: "depart", timeout: SECONDS });
  await applyOnHost(cloud.stack, host, document, SECONDS + 30).catch((error: unknown) => {
    throw new Error(
      `${host.name}: ${(error as Error).message}. Run \`./cloud up\` again to go on. If a retired host is lost, set its state to absent`,
      { cause: error },
    );
  });
}
