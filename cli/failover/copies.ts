import type { Json } from "../../components/access/openstack";
import type { Cloud } from "../../components/config";
import { SECOND_SITE } from "../../components/operations/second-site/second-site";
import { printable, some } from "../../components/util/text";
import type { Catalogue, Entry, Listed } from "../backups/stored";
import { checked } from "../import/proof";
import type { FromBackup } from "../import/schema/source";
import type { RemoteSource } from "../import/sources/remote";
import { ControllerProgram } from "../operations/on-controller";

/** What components/operations/second-site/job/second_site.py prints. */

export interface Copy {
  /** That of the server at its first site. */
  readonly id: string;
  readonly name: string;
  readonly project: string;
  /** Whether this site runs it. */
  readonly active: boolean;
  /** Its id here, if it has run here. */
  readonly server: string | null;
  /** Of its last complete copy, in seconds since 1970. */
  readonly time: number | null;
  readonly error: string | null;
  readonly late: boolean;
  /** It is deleted or no longer chosen at the other site. */
  readonly dropped: boolean;
  readonly held: boolean;
  readonly starting: boolean;
}

export interface Status {
  /** In the order in which they start. */
  readonly servers: readonly Copy[];
  /** Why the other site doesn't answer. */
  readonly silence: string | null;
}

/** A copy that stays as it is. */
export interface Pinned {
  readonly set: string;
  readonly time: number;
  readonly source: Pick<Catalogue, "networking" | "projects"> &
    Pick<Entry, "project" | "records"> & {
      readonly disks: Readonly<
        Record<string, Entry["disks"][number] & { readonly key: string | null }>
      >;
      readonly runs: boolean;
      readonly state: Listed["state"];
    };
}

export type PinnedCopy = Copy & Pinned;

/** @throws Error if the cloud has no second site. */
export function siteProgram(cloud: Cloud): ControllerProgram {
  if (cloud.secondSite) return new ControllerProgram(cloud, SECOND_SITE);
  throw new Error(
    "the cloud has no second site. Fix: set secondSite (docs/second-site.md), and run ./cloud up",
  );
}

/** Those that this site can start, or has begun to. */
export function chosen({ servers }: Status, names: readonly string[]): Copy[] {
  const waiting = servers.filter(({ active, starting }) => !active || starting);
  const isNamed = (name: string) => (copy: Copy) =>
    [copy.id, copy.name, `${copy.project}/${copy.name}`].includes(name);
  for (const name of names) {
    const found = waiting.filter(isNamed(name));
    if (found.length === 1) continue;
    const what = servers.some(isNamed(name)) ? "it runs here already" : "there is no such copy";
    throw new Error(
      printable(
        found.length > 1
          ? `${name}: expected one copy, got ${some(found.map(({ id }) => id))}. Fix: give PROJECT/NAME, or its id`
          : `${name}: ${what}. Fix: see ./cloud failover --list`,
      ),
    );
  }
  const all = waiting.filter((copy) =>
    names.length > 0 ? names.some((name) => isNamed(name)(copy)) : !copy.dropped,
  );
  if (all.length > 0) return all;
  throw new Error("this cloud has no copy to start. Fix: run this at the other site");
}

/** Clones of the copies as the source of an import. No data moves. */
export function cloneSource(
  program: ControllerProgram,
  copies: readonly PinnedCopy[],
  isTest: boolean,
): RemoteSource {
  const nothing = (): Promise<void> => Promise.resolve();
  return {
    ...{ check: nothing, release: nothing, stop: nothing },
    version: ({ from }) => Promise.resolve((from as FromBackup).backup),
    async fill({ from }, volume) {
      const { disk, item } = from as FromBackup;
      const { id } = copies.find(({ source }) => source.records.server!.id === item)!;
      const wish: Json = { disk, id, isTest, volume };
      await program.run(["clone"], wish, console.log);
      return checked("it is a clone of a complete copy");
    },
  };
}
