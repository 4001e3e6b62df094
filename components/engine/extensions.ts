import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import type { Cloud } from "../config";
import type { Catalogue, Extended } from "../config/catalogue";
import { ConfigError, type Mistake } from "../config/errors";
import { account, accountWithBus, type ServiceOptions } from "../config/service-options";
import type { Purposes } from "../core/catalogue";
import { defineExtension, type Extension } from "../core/extension";
import type { SiteRule } from "../core/rule";
import { isApi, type Service } from "../core/service";
import { remember } from "../util/once";
import { conflictsOf } from "./extension-conflicts";

/** Adds the modules of the option `extensions` to a catalogue. */

export function extensible(parts: Omit<Catalogue, "extended">): Catalogue {
  const made = new Map<string, Extended>();
  const builtIn: Catalogue = {
    ...parts,
    extended: (modules, folder) =>
      remember(made, JSON.stringify([folder, modules]), () => extended(builtIn, modules, folder)),
  };
  return builtIn;
}

function extended(builtIn: Catalogue, modules: readonly string[], folder: string): Extended {
  let catalogue = builtIn;
  const files: string[] = [];
  for (const [i, module] of modules.entries()) {
    try {
      const file = fileOf(module, folder);
      if (files.includes(file)) throw new Error("it is listed twice. Fix: keep one");
      files.push(file);
      catalogue = withExtension(catalogue, module, load(file));
    } catch (error) {
      // The later ones may need it, and would only repeat the mistake.
      return { catalogue, mistakes: [mistakeIn(`extensions[${i}]`, module, error)] };
    }
  }
  return { catalogue, mistakes: [] };
}

/** What a site's code has thrown, as one line that names its module. */
function mistakeIn(option: string, module: string, error: unknown): Mistake {
  const { message, stack = "" } = error instanceof Error ? error : new Error(String(error));
  const [text = "", fix] = message.split(". Fix: ");
  const what = text.replace(/\nRequire stack:[^]*/, "").replace(/\s*\n\s*/g, " ");
  // For these, the first line of the stack is the site's.
  const isOwn = error instanceof TypeError || error instanceof ReferenceError;
  const [, line = "the module"] =
    (isOwn ? /^\s+at .*\/([^/]+:\d+):\d+\)?$/m.exec(stack) : null) ?? [];
  const usual =
    error instanceof ReferenceError ? `import it, or correct ${line}` : `correct ${line}`;
  return { path: option, what: `${module}: ${what}`, fix: fix ?? usual };
}

/** The same in a function of a module that was loaded. */
export function ofModule<T>(cloud: Cloud, module: string, name: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    const option = `extensions[${cloud.extensions!.indexOf(module)}]`;
    throw new ConfigError(cloud, [mistakeIn(option, `${module}: ${name}`, error)]);
  }
}

function fileOf(module: string, folder: string): string {
  const { resolve } = createRequire(path.resolve(folder, "Pulumi.yaml"));
  for (const name of [path.resolve(folder, module), module]) {
    try {
      return fs.realpathSync(resolve(name));
    } catch (error) {
      if (!["ENOENT", "MODULE_NOT_FOUND"].includes((error as NodeJS.ErrnoException).code ?? ""))
        throw error;
    }
  }
  throw new Error(
    "there is no such file or package. Fix: write its path from the project's folder, install it, or remove it from the list",
  );
}

function load(file: string): Extension {
  const exported = createRequire(file)(file) as Partial<Extension> & { default?: Extension };
  const definition = exported.default ?? exported;
  if (definition.interfaceVersion === undefined)
    throw new Error(
      "it exports no extension. Fix: end it with export default defineExtension({…})",
    );
  // It may have used another copy of this package.
  return defineExtension(definition as Extension);
}

function withExtension(catalogue: Catalogue, module: string, extension: Extension): Catalogue {
  const { options, rules = [], secrets = {}, services = [], steps = [] } = extension;
  const own = [...steps, ...services].map((each) => ofSite(each, module));
  const added: Record<string, ServiceOptions> = {
    [`extension ${module}`]: {
      module,
      blocks: options ? { [options.block]: options.schema } : {},
      secrets: Object.fromEntries(
        Object.entries(secrets).map(([name, { given, meaning }]) => [
          name,
          { kind: "password", meaning, ...(given && { given: "alone" }) },
        ]),
      ),
    },
    ...Object.fromEntries(
      own.filter(isApi).map((each) => [each.name, optionsOfApi(each, catalogue.purposes)]),
    ),
  };
  const [conflict] = conflictsOf(catalogue, { options: added, rules, services: own });
  if (conflict) throw new Error(conflict);
  return {
    ...catalogue,
    options: { ...catalogue.options, ...added },
    services: [...catalogue.services, ...own],
    rules: [...catalogue.rules, ...rules.map((rule) => guarded(rule, module))],
  };
}

function guarded(rule: SiteRule, module: string): SiteRule {
  const find: SiteRule["find"] = (plan) => {
    const found: unknown = rule.find(plan);
    if (Array.isArray(found) && found.every((each) => typeof each === "string")) return found;
    throw new Error(
      `expected a list of sentences from find, got ${JSON.stringify(found)}. Fix: return [] if the rule holds`,
    );
  };
  return { ...rule, find: (plan) => ofModule(plan.cloud, module, rule.name, () => find(plan)) };
}

function ofSite(entry: Service, module: string): Service {
  return {
    ...entry,
    layer: "site",
    module,
    rare: true,
    // Before an upgrade or an update, the guards check the cloud as it was deployed.
    when: (cloud) => cloud.extensions?.includes(module) === true && (entry.when?.(cloud) ?? true),
  };
}

/** What a built-in API has in its options.ts. */
function optionsOfApi(
  { frontends = [], module, name, needs = [], units = [] }: Service,
  { bus }: Purposes,
): ServiceOptions {
  const apis = frontends.filter(({ unit }) => unit).length;
  return {
    module: module!,
    secrets: (needs.includes(bus) ? accountWithBus : account)(name, name),
    connections: ({ api, daemon }) => apis * api + (units.length - apis) * daemon,
  };
}
