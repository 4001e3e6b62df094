import { didYouMean } from "../config/errors";
import { findSecret, secretsOf } from "../config/secret-names";
import { servicesOf } from "../core/catalogue";
import type { Context } from "../core/context";
import { secretsIn, type StepContent } from "../core/document";
import type { Host } from "../core/host";
import { runsOn } from "../core/runs-on";
import type { Service } from "../core/service";
import { grouped } from "../util/text";
import { contentOf, stagesOf } from "./contents";
import { ofModule } from "./extensions";

/** Runs the functions of a site's services, before anything depends on what they return. @throws ConfigError naming the module. */
export function refuseBrokenSteps(context: Context): void {
  const { cloud, hosts } = context;
  const own = cloud.catalogue.services.filter(({ module }) => module !== undefined);
  const asked = <T>(entry: Service, work: () => T): T =>
    ofModule(cloud, entry.module!, entry.name, work);
  const present = own.filter((entry) => asked(entry, () => entry.when!(cloud)));
  if (present.length === 0) return;
  const contents = (entry: Service, host: Host): StepContent[] =>
    stagesOf(entry).map((stage) => contentOf(context, entry, stage, host));
  const names = new Set(hosts.map(({ name }) => name));
  for (const entry of present)
    for (const host of hosts.filter((each) => runsOn(each, entry)))
      asked(entry, () => {
        for (const content of contents(entry, host)) checkContent(context, content, names);
      });
  // The paths are the same on hosts with the same roles.
  for (const [host] of grouped(hosts, ({ roles }) => roles.join())) {
    const writers = new Map<string, string>();
    for (const entry of servicesOf(cloud, { roles: host!.roles }))
      for (const file of contents(entry, host!).flatMap(({ files = {} }) => Object.keys(files))) {
        const other = writers.get(file) ?? entry.name;
        if (entry.module && other !== entry.name)
          asked(entry, () => {
            throw new Error(
              `${other} writes ${file} already. Fix: write another file, or use the option config`,
            );
          });
        writers.set(file, entry.name);
      }
  }
}

function checkContent(
  { cloud: { catalogue } }: Context,
  { files = {}, secrets = [] }: StepContent,
  hosts: ReadonlySet<string>,
): void {
  for (const [path, { content }] of Object.entries(files))
    if (typeof content !== "string")
      throw new Error(`${path}: expected text, got ${typeof content}. Fix: return its content`);
  for (const name of [...secrets, ...secretsIn(files)]) {
    if (findSecret(catalogue, name, hosts)) continue;
    const near = didYouMean(name, Object.keys(secretsOf(catalogue)));
    const fix = near
      ? `did you mean ${near}?`
      : "correct the name, or add it to the secrets of defineExtension";
    throw new Error(`there is no secret ${name}. Fix: ${fix}`);
  }
}
