import type { Catalogue } from "./catalogue";
import type { Names } from "./cloud";
import { ConfigError, didYouMean, type Mistake } from "./errors";
import { configSchema } from "./schema";
import type { Options } from "./tree";
import { NAMESPACE } from "../util/paths";

/** Which keys of a stack's configuration are options of the cloud. */

/** A namespace of Pulumi's own that looks like a slip of the cloud's. */
const PROVIDER = "openstack";

export interface Site {
  readonly catalogue: Catalogue;
  /** The name in Pulumi.yaml. Pulumi puts a key without a namespace into this one. */
  readonly project: string;
  /** The program passes the options as arguments. All keys of its project are then its own. */
  readonly inCode?: boolean;
}

export function isOptionName({ catalogue }: Site, name: string): boolean {
  return Object.hasOwn(configSchema(catalogue).shape, name);
}

/** `NAMESPACE:config:NAME` is Pulumi's older form. */
function split(key: string, site: Site): { namespace: string; name: string } {
  const [, namespace = site.project, name = key] = /^([^:]*):(?:config:)?(.*)$/.exec(key) ?? [];
  return { namespace, name };
}

/** The option that a key sets. Undefined if the key belongs to a provider or to the site's program. */
export function optionOf(key: string, site: Site): string | undefined {
  const { namespace, name } = split(key, site);
  const isBare = namespace === site.project && !site.inCode && isOptionName(site, name);
  return namespace === NAMESPACE || isBare ? name : undefined;
}

/**
 * The cloud's options, by name.
 *
 * @throws ConfigError for an option that is set twice, or whose namespace is misspelt: it would have no effect.
 */
export function ownOptions(all: Options, names: Names, site: Site): Record<string, unknown> {
  const keys = new Map<string, string>();
  const mistakes: Mistake[] = [];
  for (const key of Object.keys(all)) {
    const { namespace, name: path } = split(key, site);
    const report = (what: string, fix: string): number => mistakes.push({ path, what, fix });
    if (path === NAMESPACE) {
      report(
        "the namespace is written as a block",
        `write it before each option, as in ${NAMESPACE}:hosts`,
      );
    } else if (optionOf(key, site) !== undefined) {
      if (keys.has(path))
        report(`it is set twice, as ${keys.get(path)!} and as ${key}`, "keep one");
      keys.set(path, key);
    } else if (
      ![PROVIDER, site.project].includes(namespace) &&
      didYouMean(namespace, [NAMESPACE])
    ) {
      report(`it is written as ${key}`, `write it with the namespace ${NAMESPACE}`);
    }
  }
  if (mistakes.length > 0) throw new ConfigError(names, mistakes);
  return Object.fromEntries([...keys].map(([name, key]) => [name, all[key]]));
}
