import { servicesOf } from "../../../components/core/catalogue";
import type { Context } from "../../../components/core/context";
import { contentOf, hasStage, stagesOf } from "../../../components/engine/contents";
import { RUNNER } from "../../../components/core/document";
import { bmcFencing } from "../../../components/hosts/fencing";
import type { Host } from "../../../components/core/host";
import { type Cloud, configurationOf } from "../../../components/config";
import { BUILT_IN } from "../../../components/services";
import type { ResourceState } from "../../../plan/plan";
import { eventsOf } from "../../../plan/report/events";
import { set } from "../../fixtures/config/fixtures";
import { five } from "./clouds";
import { byNetwork } from "../../../components/config/layout";

/** Blocks whose options reach more than the files of services. */
const OTHER_BLOCKS =
  "audit backend backup computeGroups config content hosts lab logs monitoring networks physicalNetworks providerNetworks region secretVersions security serverBackups services time tls undelete updates vips".split(
    " ",
  );

/** What a change of each option of a service restarts, by the option's path. */
export function effectsOfOptions(cloud: Cloud): ReadonlyMap<string, string> {
  const before = states(cloud);
  const settings = Object.entries(five.options)
    .filter(([block]) => !OTHER_BLOCKS.includes(block))
    .flatMap(([block, options]) => leaves(options, block))
    // They act only with SBD, which a lab can't have.
    .filter(([path]) => !path.startsWith("fencing.watchdog"));
  return new Map(
    settings.map(([path, value]) => {
      const changed = { ...structuredClone(configurationOf(cloud)), catalogue: cloud.catalogue };
      set(changed, path, value);
      return [path, effect(before, states(changed))];
    }),
  );
}

function leaves(value: unknown, path: string): [string, unknown][] {
  return typeof value === "object" && value !== null && !Array.isArray(value)
    ? Object.entries(value).flatMap(([name, each]) => leaves(each, `${path}.${name}`))
    : [[path, value]];
}

/** The steps of a cloud, as its state has them. */
function states(cloud: Cloud): Map<string, ResourceState> {
  const nic = "eth0";
  const hosts = cloud.hosts.map((host): Host => ({
    ...host,
    nics: byNetwork(() => nic),
    confinesGuests: true,
    connection: { host: host.name },
    up: [],
    fencing: bmcFencing(cloud, host.name, host.bmc!),
  }));
  const context = { cloud, hosts } as unknown as Context;
  const steps = hosts.flatMap((host) =>
    servicesOf(cloud, host).flatMap((entry) =>
      stagesOf(entry)
        .filter((stage) => hasStage(cloud, entry, stage, host))
        .map((stage): [string, ResourceState] => {
          const step = { host: host.name, service: entry.name, stage };
          const content = contentOf(context, entry, stage, host);
          const stdin = JSON.stringify({ step, ...content, script: content.script?.toString() });
          const urn = `urn::${entry.name}-${stage}-${host.name}`;
          return [urn, { urn, type: "command:remote:Command", inputs: { create: RUNNER, stdin } }];
        }),
    ),
  );
  return new Map(steps);
}

function effect(
  before: ReadonlyMap<string, ResourceState>,
  after: ReadonlyMap<string, ResourceState>,
): string {
  const events = eventsOf(BUILT_IN, {
    steps: [...after].map(([urn, newState]) => {
      return { op: "update", urn, oldState: before.get(urn)!, newState };
    }),
  });
  const units = events.map(({ how, what }) => (how === "reloads" ? `${what} (reload)` : what));
  return units.join(", ") || "nothing";
}
