import * as fs from "node:fs";
import * as path from "node:path";
import * as yaml from "yaml";
import { z } from "zod";
import { formatPath } from "../../components/config/errors";
import { readText } from "../../components/config/text-file";
import { printable } from "../../components/util/text";
import { checkStructure, linesOf } from "../../components/config/yaml";
import { LIMITS } from "../../components/config/limits";
import { writePrivate } from "../../components/util/files";
import { Claims } from "./distinct";
import { type Disk, type Image, type Project, resources } from "./schema/resources";
import { kindOf, source } from "./schema/source";
import { list, text } from "./schema/values";

export type * from "./schema/resources";
export { type DiskFile, FORMATS, type From, type Login } from "./schema/source";

/** The file that `import plan` writes, a person reviews, and `import run` carries out. docs/import.md describes its keys. */

/** Chosen: ten aliases for each of 2,000 servers, and the values that fit into the largest file. */
const PLAN_LIMITS = { aliases: 20_000, depth: LIMITS.depth, values: 2_000_000 };

const plan = z.strictObject({
  source,
  notes: list(text),
  ...resources,
});

export type Plan = z.output<typeof plan>;

/** A plan or a part of it, without the keys that have defaults. */
export type Draft<T> = T extends readonly (infer Item)[]
  ? readonly Draft<Item>[]
  : T extends object
    ? { readonly [K in keyof T]?: Draft<T[K]> | undefined }
    : T;

/** All that has data to copy. */
export function contents({ images, servers, volumes }: Project): (Disk | Image)[] {
  return [...servers.flatMap(({ disks }) => disks), ...volumes, ...images];
}

type Mistake = readonly [path: readonly PropertyKey[], what: string];

/** What the types can't say. */
function* contradictions({ flavors, projects, source }: Plan): Generator<Mistake> {
  const seen = new Set<string>();
  function* unique(scope: string, key: string, at: readonly PropertyKey[]): Generator<Mistake> {
    if (seen.has(`${scope} ${key}`)) yield [at, `${key} is there twice`];
    seen.add(`${scope} ${key}`);
  }
  function* copied(
    items: readonly (Disk | Image)[],
    at: readonly PropertyKey[],
  ): Generator<Mistake> {
    for (const [i, item] of items.entries()) {
      yield* unique("data", item.id, [...at, i, "id"]);
      if ("blank" in item.from && !("sizeGiB" in item))
        yield [[...at, i, "from"], "expected an image's data, got a blank disk"];
      const kind = kindOf(item.from);
      if (kind && kind !== source.kind)
        yield [
          [...at, i, "from"],
          `expected a disk of the source ${source.kind}, got one of ${kind}`,
        ];
    }
  }
  for (const [i, each] of flavors.entries()) yield* unique("flavor", each.name, ["flavors", i]);
  for (const [p, each] of projects.entries()) {
    yield* unique(`project ${each.domain}`, each.name, ["projects", p]);
    for (const kind of ["networks", "routers", "securityGroups"] as const)
      for (const [i, item] of each[kind].entries())
        yield* unique(`${p} ${kind}`, item.name, ["projects", p, kind, i]);
    for (const kind of ["images", "volumes"] as const)
      yield* copied(each[kind], ["projects", p, kind]);
    for (const [s, { blockers, disks, id }] of each.servers.entries()) {
      const at = ["projects", p, "servers", s];
      yield* unique("server", id, [...at, "id"]);
      yield* copied(disks, [...at, "disks"]);
      if (disks.length + blockers.length === 0) yield [at, "expected a disk, got none"];
    }
  }
}

/** A blocked server isn't copied, and sharing a disk may be its blocker. */
function* sharedData({ projects }: Plan): Generator<Mistake> {
  const claims = new Claims();
  function* own(disks: readonly Disk[], at: readonly PropertyKey[]): Generator<Mistake> {
    for (const [i, { from, id }] of disks.entries()) {
      const other = claims.add(from, id);
      if (other) yield [[...at, i, "from"], `the disks ${other} and ${id} come from the same data`];
    }
  }
  for (const [p, { servers, volumes }] of projects.entries()) {
    for (const [s, { blockers, disks }] of servers.entries())
      if (blockers.length === 0) yield* own(disks, ["projects", p, "servers", s, "disks"]);
    yield* own(volumes, ["projects", p, "volumes"]);
  }
}

/** Paths of files are relative to the plan. @throws Error that names the line of the first mistake. */
export function readPlan(name: string): Plan {
  if (!fs.existsSync(name))
    throw new Error(`there is no plan ${name}. Fix: write one with ./cloud import plan`);
  const { at: line, lineCounter, placeOf } = linesOf(name);
  const document = yaml.parseDocument(readText(name, name, LIMITS.otherFileBytes), {
    lineCounter,
    merge: true,
    prettyErrors: false,
    uniqueKeys: false,
  });
  const [invalid] = document.errors;
  if (invalid)
    throw new Error(
      `${line(invalid.pos[0])}: invalid YAML (${invalid.message}). Fix: check indentation and quotes`,
    );
  checkStructure(document, placeOf, PLAN_LIMITS);
  function refuse([at, what]: Mistake): never {
    const nodes = at.map((_, i) => document.getIn(at.slice(0, i + 1), true));
    const place = [line(nodes.findLast(yaml.isNode)?.range?.[0]), formatPath(at)].filter(Boolean);
    throw new Error(printable(`${place.join(": ")}: ${what}. Fix: correct it, see docs/import.md`));
  }

  const { data, error } = plan.safeParse(document.toJS({ maxAliasCount: -1 }));
  if (error) {
    // A misspelt key is also a missing one.
    const issue = error.issues.find(({ code }) => code === "unrecognized_keys") ?? error.issues[0]!;
    refuse(
      issue.code === "unrecognized_keys"
        ? [[...issue.path, issue.keys[0]!], "there is no such key"]
        : [issue.path, issue.message],
    );
  }
  for (const item of data.projects.flatMap(contents))
    if ("file" in item.from) item.from.file = path.resolve(path.dirname(name), item.from.file);
  for (const mistake of contradictions(data)) refuse(mistake);
  for (const mistake of sharedData(data)) refuse(mistake);
  return data;
}

/** It does that before it reads user data, so nothing in the new cloud can prevent it. */
export const CLOUDBASE_INIT =
  "Cloudbase-Init would reset its account's password, and lose what Windows has encrypted with it. Fix: disable the service cloudbase-init if it has one, and set cloudbaseInit: false in the plan";

/** These stay when they are empty, to show what a person can fill in. */
const SHOWN = ["addresses", "blockers", "ports"];

export function writePlan(name: string, draft: Draft<Plan>): void {
  const document = new yaml.Document(draft, { aliasDuplicateObjects: false });
  document.commentBefore =
    " Review this plan, then carry it out with ./cloud import run. docs/import.md explains it.";
  yaml.visit(document, {
    Pair: (_, { key, value }) =>
      yaml.isCollection(value) && value.items.length === 0 && !SHOWN.includes(String(key))
        ? yaml.visit.REMOVE
        : undefined,
  });
  // Users keep all sorts of things in metadata.
  writePrivate(name, document.toString({ lineWidth: 0 }));
}

/** The plan with only these servers, by name or id, and without the volumes and images that belong to none. No name means all. */
export function chosen(whole: Plan, names: readonly string[]): Plan {
  const all = whole.projects.flatMap(({ servers }) => servers);
  const wanted = names.map((each) => {
    const found = all.filter((server) => [server.name, server.id].includes(each));
    if (found.length === 1) return found[0]!;
    throw new Error(
      `expected one server ${each} in the plan, got ${found.length}. Fix: give its name or its id, as the plan has them`,
    );
  });
  const moving = names.length > 0 ? wanted : all;
  const blocked = moving.find(({ blockers }) => blockers.length > 0);
  if (blocked)
    throw new Error(
      printable(
        `${blocked.name} is blocked: ${blocked.blockers[0]!}. Then write the plan again, or name only the other servers`,
      ),
    );
  const unready = moving.find(({ cloudbaseInit }) => cloudbaseInit);
  if (unready) throw new Error(printable(`${unready.name}: ${CLOUDBASE_INIT}`));
  if (names.length === 0) return whole;
  const projects = whole.projects.map((each) => ({
    ...each,
    images: [],
    volumes: [],
    servers: each.servers.filter((one) => wanted.includes(one)),
  }));
  return { ...whole, projects };
}
