import * as fs from "node:fs";
import * as path from "node:path";
import { readText } from "../../components/config/text-file";

/** Finds the files of a site of kolla-ansible. */

export const isFolder = (file: string): boolean =>
  fs.statSync(file, { throwIfNoEntry: false })?.isDirectory() === true;

export const isFile = (file: string): boolean =>
  fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true;

/** Ansible ignores these in a folder of inventories. So does its guide's sample for one host, if there is another inventory. */
const IGNORED = /(?:~|\.(?:bak|cfg|example|md|old|orig|py[co]|retry|rpm|rst|sample|save|swp|txt))$/;
const SAMPLE = "all-in-one";
export const VARIABLE_FOLDERS = ["group_vars", "host_vars"];

/** Without hidden ones. */
export function entriesOf(folder: string): string[] {
  const names = isFolder(folder) ? fs.readdirSync(folder) : [];
  return names
    .filter((name) => !name.startsWith("."))
    .sort()
    .map((name) => path.join(folder, name));
}

/** It follows links, but none into a folder that it is in already. */
export function filesBelow(folder: string, above: readonly string[] = []): string[] {
  if (!isFolder(folder) || above.includes(fs.realpathSync(folder))) return [];
  return entriesOf(folder).flatMap((each) =>
    isFile(each) ? [each] : filesBelow(each, [...above, fs.realpathSync(folder)]),
  );
}

/** What is in these folders and was not read. A folder stands for its files if none of them was. */
export function unreadIn(folders: readonly string[], read: readonly string[]): string[] {
  const known = read.map((file) => path.resolve(file));
  const unread = (entry: string): string[] => {
    if (known.includes(entry)) return [];
    const isBegun = known.some((file) => file.startsWith(entry + path.sep));
    return isBegun ? entriesOf(entry).flatMap(unread) : [entry];
  };
  return [...new Set(folders.flatMap((each) => entriesOf(path.resolve(each)).flatMap(unread)))];
}

/** In the order in which kolla-ansible passes them to Ansible. */
export function globalsIn(folder: string): string[] {
  const main = path.join(folder, "globals.yml");
  if (!isFolder(folder) || !isFile(main))
    throw new Error(
      `--from-kolla: expected globals.yml in ${folder}, got none. Fix: name a folder such as /etc/kolla`,
    );
  const more = entriesOf(path.join(folder, "globals.d"));
  return [main, ...more.filter((file) => /\.(?:json|ya?ml)$/.test(file) && isFile(file))];
}

/** The files of one inventory that list hosts or groups. */
export function partsOf(inventory: string): string[] {
  if (!isFolder(inventory)) return [inventory];
  const isVariables = (file: string): boolean =>
    path
      .relative(inventory, file)
      .split(path.sep)
      .some((name) => [...VARIABLE_FOLDERS, "vars_plugins"].includes(name));
  return withoutSample(
    filesBelow(inventory).filter((file) => !isVariables(file) && !IGNORED.test(file)),
  );
}

function withoutSample(files: readonly string[]): string[] {
  const others = files.filter((file) => path.basename(file) !== SAMPLE);
  return others.some(hasControl) ? others : [...files];
}

function hasControl(file: string): boolean {
  return (
    /^[\w-]+(?:\.(?:ini|json|ya?ml))?$/.test(path.basename(file)) &&
    !/^(?:globals|passwords)/.test(path.basename(file)) &&
    isFile(file) &&
    /^[ \t]*(?:\[control(?::children)?\]|"?control"?:)/m.test(readText(file))
  );
}

/** Those that the operator has named, or else the only one in the folder. */
export function inventoriesOf(folder: string, named: readonly string[] = []): readonly string[] {
  const missing = named.find((each) => !isFile(each) && !isFolder(each));
  if (missing !== undefined)
    throw new Error(
      `--inventory: expected a file or folder ${missing}, got none. Fix: name what you pass to kolla-ansible -i`,
    );
  if (named.length > 0) return named;
  const folders = ["inventory", "ansible/inventory", "inventories"]
    .map((name) => path.join(folder, name))
    .filter((each) => isFolder(each) && partsOf(each).some(hasControl));
  const inFolders = folders.flatMap(partsOf).filter(hasControl);
  const all = withoutSample([...inFolders, ...entriesOf(folder).filter(hasControl)]);
  const real = all.map((file) => fs.realpathSync(file));
  const found = all.filter((_, i) => real.indexOf(real[i]!) === i);
  const owners = new Set(
    found.map((file) => folders.find((each) => path.dirname(file) === each) ?? file),
  );
  if (owners.size === 1) return [...owners];
  const names = found.map((file) => path.relative(folder, file));
  throw new Error(
    `--from-kolla: expected one inventory with the group control in ${folder}, got ${names.join(", ") || "none"}. Fix: name yours: --inventory PATH`,
  );
}
