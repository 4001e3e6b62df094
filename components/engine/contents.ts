import type { Cloud } from "../config";
import { servicesIn, servicesOf } from "../core/catalogue";
import type { Context } from "../core/context";
import type { Host } from "../core/host";
import { hostsRunning } from "../core/runs-on";
import { onDebian } from "../release/environment";
import { osloValidator } from "../release/validator";
import { type Files, secretsIn, type Stage, type StepContent } from "../core/document";
import { operatorOptions } from "../core/options";
import { ini, merged } from "../util/render";
import {
  installContent,
  type Service,
  type ServiceFiles,
  type StagePlan,
  type Target,
} from "../core/service";

/** What a service's stages send to a host, with the operator's options merged in. Pure. */

/** The secrets that the steps of a host name, be it drained or not. */
export function secretNames(context: Context, host: Host): readonly string[] {
  const active: Host = { ...host, state: "active" };
  const names = servicesOf(context.cloud, active).flatMap((entry) =>
    stagesOf(entry).flatMap((stage) => {
      const { files = {}, secrets = [] } = contentOf(context, entry, stage, active);
      return [...secretsIn(files), ...secrets];
    }),
  );
  return [...new Set(names)].sort();
}

export function contentOf(context: Context, entry: Service, stage: Stage, host: Host): StepContent {
  const given = target(context, entry, host);
  const { files, ...content } = planOf(entry, stage).content(given);
  return files ? { ...content, files: rendered(files, given.cloud, host) } : content;
}

function target({ cloud, hosts }: Context, entry: Service, host: Host): Target {
  return {
    cloud: entry.fromDebian ? onDebian(cloud) : cloud,
    host,
    hosts,
    peers: hostsRunning({ hosts }, entry),
    services: servicesIn(cloud),
  };
}

export function iniFiles(context: Context): [Host, string][] {
  return context.hosts.flatMap((host) =>
    // Its files are the same while it is drained.
    servicesOf(context.cloud, { ...host, state: "active" }).flatMap((entry) =>
      Object.values(entry.stages)
        .flatMap(({ content }) => Object.entries(content(target(context, entry, host)).files ?? {}))
        .filter(([, { content }]) => typeof content === "object")
        .map(([file]): [Host, string] => [host, file]),
    ),
  );
}

function rendered(files: ServiceFiles, cloud: Cloud, host: Host): Files {
  return Object.fromEntries(
    Object.entries(files).map(([path, { content, options, ...file }]) => {
      if (typeof content !== "object") return [path, { ...file, content }];
      const own = operatorOptions(cloud, host, path);
      const checked = own.length > 0 && options ? { validate: osloValidator(options, cloud) } : {};
      return [path, { ...file, ...checked, content: ini(merged([content, ...own])) }];
    }),
  );
}

export function planOf(entry: Service, stage: Stage): StagePlan {
  return entry.stages[stage] ?? { content: (target) => installContent(entry, target) };
}

export function hasStage(cloud: Cloud, entry: Service, stage: Stage, host: Host): boolean {
  return planOf(entry, stage).on?.(cloud, host) ?? true;
}

export function stagesOf({ stages }: Service): readonly Stage[] {
  return ["install", ...(Object.keys(stages) as Stage[])];
}
