import { sortedJson, type StepDocument } from "./document";
import { digest } from "../util/render";
import type { ResourceState } from "./state";

/**
 * Scripts and files that many hosts have alike are in the plan once, and the hosts' resources name them by their digests
 * (docs/decisions/0057). Without Pulumi.
 */

/** The resource that has them, by what they are. It runs nothing. */
export const SHARED = "steps-shared";

/** Where a host finds them, each in a file named after its digest. */
export const SHARED_FOLDER = "/run/openstack-ha/shared";

/** Below so many hosts, the plan is small enough with a copy for each. */
export const MANY_HOSTS = 10;
/** Characters. A shorter text isn't worth a file. */
const LONG = 200;

/** By digest. */
export type Texts = ReadonlyMap<string, string>;

const REFERENCE = /^\$\{shared:(\w+)\}$/;
const SOURCED = new RegExp(`^\\. ${SHARED_FOLDER}/(\\w+)\\n$`);

/** The same document with other texts as its script and in its files. */
function withTexts<T extends StepDocument>(
  document: T,
  change: (text: string, what: string) => string,
): T {
  const { files, script, step } = document;
  const what = (part: string): string => `${step.service}-${step.stage}: ${part}`;
  const changed = Object.entries(files ?? {}).map(
    ([path, file]) => [path, { ...file, content: change(file.content, what(path)) }] as const,
  );
  return {
    ...document,
    ...(files && { files: Object.fromEntries(changed) }),
    ...(script !== undefined && { script: change(script, what("script")) }),
  };
}

/** The shared texts of a plan. */
export class Library {
  readonly texts = new Map<string, string>();
  private readonly digests = new Map<string, string>();
  private readonly labelled: Record<string, string> = {};

  /** @param runner The script that each of these documents' hosts gets first. */
  constructor(documents: readonly StepDocument[], runner: string) {
    const found = new Map<string, { what: string; hosts: Set<string> }>();
    for (const document of documents) {
      const note = (text: string, what: string): string => {
        if (!found.has(text)) found.set(text, { what, hosts: new Set() });
        found.get(text)!.hosts.add(document.step.host);
        return text;
      };
      note(runner, "base-runner: script");
      withTexts(document, note);
    }
    for (const [text, { hosts, what }] of found) {
      if (hosts.size < MANY_HOSTS || text.length < LONG) continue;
      this.digests.set(text, digest(text));
      this.texts.set(digest(text), text);
      // A group of hosts may have another text in the same place.
      this.labelled[what in this.labelled ? `${what} (${[...hosts][0]!})` : what] = text;
    }
  }

  /** The input of the resource `SHARED`. */
  get text(): string {
    return sortedJson(this.labelled);
  }

  shortened(document: StepDocument): StepDocument {
    return withTexts(document, (text) => {
      const known = this.digests.get(text);
      return known ? `\${shared:${known}}` : text;
    });
  }

  /** For a shell to read. */
  sourced(script: string): string {
    const known = this.digests.get(script);
    return known ? `. ${SHARED_FOLDER}/${known}\n` : script;
  }
}

/** The digests that a resource's input names. */
export function namedIn(stdin: unknown): string[] {
  if (typeof stdin !== "string") return [];
  const found = [SOURCED.exec(stdin) ?? [], ...stdin.matchAll(/(?<!\\)"\$\{shared:(\w+)\}"/g)];
  return [...new Set(found.flatMap(([, name]) => name ?? []))];
}

/** Undefined if a text is missing. */
export function wholeDocument<T extends StepDocument>(document: T, texts: Texts): T | undefined {
  const missing: string[] = [];
  const whole = withTexts(document, (text) => {
    const [, name] = REFERENCE.exec(text) ?? [];
    if (name !== undefined && !texts.has(name)) missing.push(name);
    return texts.get(name ?? "") ?? text;
  });
  return missing.length === 0 ? whole : undefined;
}

/** A resource whose input is a shared script, with that script. */
export function withScript(state: ResourceState, texts: Texts): ResourceState {
  const stdin = state.inputs?.stdin;
  const text = typeof stdin === "string" && texts.get(SOURCED.exec(stdin)?.[1] ?? "");
  return text ? { ...state, inputs: { ...state.inputs, stdin: text } } : state;
}

export const isLibrary = ({ urn }: Pick<ResourceState, "urn">): boolean =>
  urn.endsWith(`::${SHARED}`);

/** All that these resources have. The cloud's output `earlierTexts` keeps those of hosts that an unfinished update has not reached. */
export function textsIn(resources: readonly ResourceState[]): Texts {
  const all = resources.flatMap((each): string[] => {
    if (isLibrary(each))
      return Object.values(JSON.parse(each.inputs!.stdin as string) as Record<string, string>);
    if (!each.type.startsWith("openstack-ha:")) return [];
    return (each.outputs?.earlierTexts ?? []) as string[];
  });
  return new Map(all.map((text) => [digest(text), text]));
}
