import { type Cloud, ConfigError, resolveSource, type Source } from "../../../components/config";
import type { Resolved } from "../../../components/config/parse";
import type { Context } from "../../../components/core/context";
import { Journal } from "../../../components/core/journal";
import { iniFiles } from "../../../components/engine/contents";
import { refuseUnusedOptions } from "../../../components/core/options";
import type { Host } from "../../../components/core/host";
import { stackFirstValues } from "../../project/first-values";
import { FILL_IN, openMarks } from "../../project/marks";
import type { Stack } from "../../project/open";
import { namesOf, projectText } from "../../project/stack-file";
import { byNetwork } from "../../../components/config/layout";
import { refuseBrokenSteps } from "../../../components/engine/extension-steps";
import { Order } from "../../../components/engine/order";
import { nextHistory } from "../../../components/release/history";
import type { StepDocument } from "../../../components/core/document";
import { unverifiedLine } from "../../../components/guards/bmc-trust";
import { findings, judged } from "../../../components/guards/rules";
import { newCloudRefusals, secretRefusals } from "../verdict";
import { Secrets } from "../../../components/secrets";

/** What the program would make of these options, or its error. It needs no Pulumi, state, secret or host. */
export function checked(stack: Stack, source: () => Source): Resolved | ConfigError {
  try {
    const given = source();
    const firstValues = stackFirstValues(stack.name, given.raw);
    const resolved = resolveSource({ ...given, firstValues }, namesOf(stack.name));
    checkSteps(resolved.cloud);
    return resolved;
  } catch (error) {
    if (error instanceof ConfigError) return error;
    throw error;
  }
}

/** The same for the stack's files, which must have no open mark of `init`. */
export function checkedFiles(stack: Stack): Resolved | ConfigError {
  let source: Source | undefined;
  const result = checked(stack, () => (source = stack.source()));
  if (!source || source.unreadable) return result;
  const marks = [stack.file().name, ...(source.file ? [source.file] : [])].flatMap((file) =>
    openMarks(projectText(file), file),
  );
  if (marks.length === 0) return result;
  // A gap is also a missing option.
  const others = (result instanceof ConfigError ? result.mistakes : []).filter(
    ({ path }) => !marks.some((mark) => mark.path === path && mark.what.startsWith(FILL_IN)),
  );
  return new ConfigError(namesOf(stack.name), [...marks, ...others], source.file);
}

/** The rules' findings, and what else `up` would refuse of a sound configuration. */
export function verdictOf(cloud: Cloud): { errors: string[]; warnings: string[] } {
  const { advisory, mandatory } = findings(cloud, judged(cloud, documentsOf(blankContext(cloud))));
  // An older cloud may go on fencing through BMCs that aren't pinned. Only its state tells.
  const tolerated = cloud.safeDefaults ? undefined : unverifiedLine(cloud.hosts);
  const ofOptions = newCloudRefusals(cloud).filter((line) => line !== tolerated);
  return {
    errors: [...secretRefusals(cloud), ...ofOptions, ...mandatory],
    warnings: advisory,
  };
}

function checkSteps(cloud: Cloud): void {
  const context = blankContext(cloud);
  refuseBrokenSteps(context);
  if (Object.keys(cloud.config).length > 0) refuseUnusedOptions(cloud, iniFiles(context));
  if (cloud.catalogue.rules.length === 0) return;
  // Only whether the site's rules work.
  const documents = documentsOf(context);
  for (const { find } of cloud.catalogue.rules) find({ cloud, documents });
}

/** Which files a host has depends on its roles alone, so what a backend adds can stay blank. */
function blankContext(cloud: Cloud): Context {
  const hosts: Context["hosts"] = cloud.hosts.map((host): Host => ({
    ...host,
    nics: byNetwork(() => ""),
    confinesGuests: true,
    connection: { host: host.name },
    fencing: { address: "", agent: "", parameters: {}, files: {} },
    up: [],
  }));
  return { cloud, hosts } as Context;
}

function documentsOf({ cloud, hosts }: Context): StepDocument[] {
  const secrets = new Secrets(cloud, { seed: undefined, overrides: {} });
  const journal = new Journal({ resources: [], pending: [] });
  const { steps } = new Order(
    { cloud, hosts, inCloud: {}, journal, secrets },
    nextHistory(cloud, undefined),
  );
  return steps.map(({ document }) => document);
}
