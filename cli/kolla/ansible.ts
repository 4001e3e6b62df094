import * as fs from "node:fs";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isScalar, isSeq, parseDocument } from "yaml";
import { isMap } from "../../components/config/tree";
import { readText } from "../../components/config/text-file";
import { scriptPath } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { filesBelow, isFile, isFolder, partsOf, VARIABLE_FOLDERS } from "./files";
import { checkAliases, checkRanges } from "./limits";
import { discard, privateFolder } from "../../components/util/files";

/**
 * Lets ansible-inventory read a site. It gets copies of the files that are data, and none of the site's settings for Ansible, so it
 * finds no script or plugin. It doesn't evaluate templates.
 */

export type Variables = Readonly<Record<string, unknown>>;

export interface Inventory {
  /** Each host's variables, with those of its groups. */
  readonly hosts: ReadonlyMap<string, Variables>;
  /** Each group's hosts, with those of its children. */
  readonly groups: ReadonlyMap<string, readonly string[]>;
  readonly children: ReadonlyMap<string, readonly string[]>;
  /** The groups that list hosts themselves. */
  readonly withHosts: readonly string[];
}

export interface Reading extends Inventory {
  readonly globals: Variables;
  /** Variables that some host has only from a place that the playbooks' defaults override. */
  readonly overridden: readonly string[];
  /** Variables that the inventory sets in vain, because the globals have another value. */
  readonly shadowed: readonly string[];
  readonly read: readonly string[];
  readonly skipped: readonly (readonly [file: string, why: string])[];
}

/** @param isOfPlaybooks Whether kolla-ansible's playbooks define a variable. */
export async function readSite(
  globals: readonly string[],
  inventories: readonly string[],
  isOfPlaybooks: (name: string) => boolean,
): Promise<Reading> {
  const program = await findProgram();
  const copy = new Copy(program, privateFolder("kolla"));
  try {
    for (const [i, file] of globals.entries())
      copy.add(file, `globals/host_vars/site/${String(i).padStart(4, "0")}.yml`);
    copy.write("globals/hosts", "site\n");
    const extra = (await copy.list(["globals/hosts"])).hosts.get("site") ?? {};
    const sources = inventories.flatMap((each, i) => copy.addInventory(each, `inventory${i}`));
    const inventory = await copy.list(sources);
    const own = [...inventory.hosts.values()];
    const names = [...new Set(own.flatMap(Object.keys))];
    const atRisk = names.filter((name) => !(name in extra) && isOfPlaybooks(name));
    const shadowed = names.filter(
      (name) =>
        name in extra &&
        own.some((each) => name in each && !isDeepStrictEqual(each[name], extra[name])),
    );
    const overridden =
      atRisk.length > 0 ? await overriddenOf(copy, sources, inventory, atRisk) : [];
    const { originals, skipped } = copy;
    const read = [...originals].flatMap(([name, file]) => (isLoaded(name, inventory) ? file : []));
    return { ...inventory, globals: extra, overridden, shadowed, read, skipped };
  } finally {
    discard(copy.folder);
  }
}

/** Ansible reads a file of variables only if it is named after a group or host, and has one of its endings. */
function isLoaded(copy: string, { groups, hosts }: Inventory): boolean {
  const [, kind, owner = "", below] =
    /^inventory\d+\/(group|host)_vars\/([^/]+)(.*)/.exec(copy) ?? [];
  if (!kind) return true;
  const has = (name: string): boolean =>
    kind === "group" ? groups.has(name) || name === "ungrouped" : hosts.has(name);
  const ending = /\.(?:json|ya?ml)$/;
  if (!below) return has(owner) || has(owner.replace(ending, ""));
  return has(owner) && !below.endsWith("~") && (ending.test(below) || !path.extname(below));
}

/** Puts a placeholder where kolla-ansible has its defaults, and sees where that wins. */
async function overriddenOf(
  copy: Copy,
  sources: readonly string[],
  before: Inventory,
  names: readonly string[],
): Promise<string[]> {
  const placeholder = "the playbooks' default";
  copy.write(
    "playbooks/group_vars/all.yml",
    names.map((name) => `${name}: ${placeholder}\n`).join(""),
  );
  const after = [...(await copy.list(sources)).hosts];
  return names.filter((name) =>
    after.some(([host, own]) => own[name] === placeholder && name in before.hosts.get(host)!),
  );
}

async function findProgram(): Promise<string> {
  const name = "ansible-inventory";
  const folders = (process.env.PATH ?? "")
    .split(path.delimiter)
    .filter((each) => path.isAbsolute(each));
  const installed = folders.map((folder) => path.join(folder, name)).find(isFile);
  if (installed) return installed;
  const { status, stderr, stdout } = await collect(scriptPath("venv"), [
    "ansible",
    scriptPath("kolla/ansible.txt"),
  ]);
  if (status === 0) return path.join(stdout.trim(), "bin", name);
  throw new Error(
    `--from-kolla: found no ${name}, and ${stderr.trim().split("\n").at(-1)!}. Or activate the environment that you run kolla-ansible in`,
  );
}

class Copy {
  /** By the copy's path. */
  readonly originals = new Map<string, string>();
  readonly skipped: [file: string, why: string][] = [];

  constructor(
    private readonly program: string,
    readonly folder: string,
  ) {
    this.write("playbooks/ansible.cfg", "");
  }

  write(name: string, text: string): void {
    const file = path.join(this.folder, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
  }

  /** Whether it is data. */
  add(file: string, name: string, listsHosts = false): boolean {
    const text = readText(file);
    const why = text.startsWith("$ANSIBLE_VAULT")
      ? "is encrypted"
      : listsHosts && /^#!|^plugin: *\S/m.test(text)
        ? "is a script, or needs a plugin"
        : undefined;
    if (why) this.skipped.push([file, why]);
    else {
      if (listsHosts) checkRanges(text, file);
      checkAliases(text, file);
      this.write(name, text);
      this.originals.set(name, file);
    }
    return !why;
  }

  /** The copies to pass to Ansible. It reads the variables beside them by itself. */
  addInventory(inventory: string, name: string): string[] {
    const base = isFolder(inventory) ? inventory : path.dirname(inventory);
    for (const file of VARIABLE_FOLDERS.flatMap((each) => filesBelow(path.join(base, each))))
      this.add(file, path.join(name, path.relative(base, file)));
    return partsOf(inventory).flatMap((file, i) => {
      const copy = `${name}/${i}${path.extname(file).replace(/\W/g, ".")}`;
      // Ansible refuses a file that has only comments.
      const isEmpty = !/^[ \t]*(?!---)[^\s#;]/m.test(readText(file));
      return !isEmpty && this.add(file, copy, true) ? copy : [];
    });
  }

  async list(sources: readonly string[]): Promise<Inventory> {
    if (sources.length === 0) return inventoryOf({});
    const cwd = path.join(this.folder, "playbooks");
    const { status, stderr, stdout } = await collect(
      this.program,
      [
        "--list",
        "--playbook-dir",
        cwd,
        ...sources.flatMap((each) => ["-i", path.join(this.folder, each)]),
      ],
      {
        cwd,
        env: {
          ...Object.fromEntries(
            Object.entries(process.env).filter(([name]) => !name.startsWith("ANSIBLE_")),
          ),
          ANSIBLE_CONFIG: path.join(cwd, "ansible.cfg"),
          ANSIBLE_HOME: cwd,
          ANSIBLE_LOCAL_TEMP: cwd,
          ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: "true",
          ANSIBLE_INVENTORY_ENABLED: "yaml,ini",
          ANSIBLE_INVENTORY_PLUGINS: cwd,
          ANSIBLE_VARS_PLUGINS: cwd,
          LC_ALL: process.platform === "darwin" ? "en_US.UTF-8" : "C.UTF-8",
        },
      },
    );
    if (status !== 0) throw this.failure(stderr);
    return inventoryOf(JSON.parse(stdout) as Listing);
  }

  /** Ansible 2.19 doesn't name such a file. */
  private brokenVariables(): (string | undefined)[] {
    for (const name of [...this.originals.keys()].filter((each) => each.includes("_vars/"))) {
      const text = fs.readFileSync(path.join(this.folder, name), "utf8");
      const {
        contents,
        errors: [error],
      } = parseDocument(text, { uniqueKeys: false });
      if (error) return [name, String(error.linePos?.[0].line ?? "")];
      if (isSeq(contents) || (isScalar(contents) && contents.value !== null)) return [name];
    }
    return [];
  }

  /** Ansible's own message quotes lines, which can have passwords. */
  private failure(stderr: string): Error {
    const places = [
      ...stderr.matchAll(/kolla-\w+\/([^\s':]+)(?:(?:':\s+line\s+|:)(\d+))?/g),
    ].filter(([, name = ""]) => this.originals.has(name));
    const [name = "", line] =
      (places.findLast((place) => place[2]) ?? places.at(-1))?.slice(1) ?? this.brokenVariables();
    const file = this.originals.get(name);
    return new Error(
      file === undefined
        ? `--from-kolla: ${this.program} failed. Fix: run it with -i INVENTORY --list to see why`
        : `--from-kolla: ${file}: Ansible can't read it${line ? ` near line ${line}` : ""}. Fix: correct it. \`ansible-inventory -i INVENTORY -e @globals.yml --list\` shows details`,
    );
  }
}

type Listing = Record<
  string,
  { hosts?: unknown[]; children?: string[]; hostvars?: Record<string, Variables> } | undefined
>;

function inventoryOf({ _meta: meta, ...listed }: Listing): Inventory {
  // Ansible refuses groups that contain each other.
  const members = (name: string): string[] => [
    ...new Set([
      ...(listed[name]?.hosts ?? []).map(nameOf),
      ...(listed[name]?.children ?? []).flatMap(members),
    ]),
  ];
  const names = members("all").sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  return {
    hosts: new Map(names.map((name) => [name, meta?.hostvars?.[name] ?? {}])),
    groups: new Map(Object.keys(listed).map((name) => [name, members(name)])),
    children: new Map(Object.entries(listed).map(([name, group]) => [name, group?.children ?? []])),
    withHosts: Object.keys(listed).filter((name) => listed[name]?.hosts?.length),
  };
}

/** Ansible 2.19 wraps some text. */
const nameOf = (host: unknown): string => String(isMap(host) ? host.__ansible_unsafe : host);
