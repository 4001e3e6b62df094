import type { Cloud } from "../../../components/config";
import { once } from "../../../components/util/once";
import { parsedCloud } from "../../fixtures/config/fixtures";
import { clouds, type SnapshotCloud } from "./clouds";
import { planOf, type Planned } from "./plan";
import { filesOf, type RenderedFile } from "./rendered";

/** The plans of the example clouds by name, after `test.before(planExamples)`. */
export const plans = new Map<string, Planned>();

export async function planExamples(): Promise<void> {
  for (const { name, stack, options } of clouds) plans.set(name, await planOf(options, { stack }));
}

export interface Text extends RenderedFile {
  readonly cloud: Cloud;
}

/** Every file of every cloud whose path matches. */
export function texts(path: RegExp): Text[] {
  return clouds.flatMap((each) => {
    const cloud = cloudOf(each);
    return filesOf(plans.get(each.name)!)
      .filter((file) => path.test(file.path))
      .map((file) => ({ ...file, cloud }));
  });
}

export const cloudOf = once(({ stack, options }: SnapshotCloud): Cloud =>
  parsedCloud(options, stack),
);

type Sections = ReadonlyMap<string, ReadonlyMap<string, readonly string[]>>;

/** An INI file or a systemd unit: values by section and option. */
export function sectionsOf(content: string): Sections {
  const sections = new Map<string, Map<string, string[]>>();
  let section = new Map<string, string[]>();
  for (const line of content.split("\n")) {
    const [, heading] = /^\[(.*)\]$/.exec(line) ?? [];
    const [, key, value] = /^([^#\s=][^=]*?)\s*=\s*(.*)$/.exec(line) ?? [];
    if (heading !== undefined) {
      section = sections.get(heading) ?? new Map<string, string[]>();
      sections.set(heading, section);
    } else if (key !== undefined && value !== undefined) {
      section.set(key, [...(section.get(key) ?? []), value]);
    }
  }
  return sections;
}

/** The one value of an option; undefined where it is not set. */
export function option(file: Text, section: string, name: string): string | undefined {
  const values = sectionsOf(file.content).get(section)?.get(name) ?? [];
  if (values.length > 1) throw new Error(`${file.path}: ${name} is set ${values.length} times`);
  return values[0];
}
