/** The syntax of a file in Proxmox's /etc/pve/qemu-server. */

export interface Setting {
  readonly key: string;
  /** `FILE:LINE`. */
  readonly place: string;
  /** The whole value. */
  readonly text: string;
  /** The part without a name. */
  readonly value: string;
  /** The parts with a name. */
  readonly options: Readonly<Record<string, string | undefined>>;
  /** The same, with each one that is repeated. */
  readonly pairs: readonly (readonly [name: string, value: string])[];
  /** Further parts without a name. */
  readonly rest: readonly string[];
}

export interface Section {
  /** Empty for the VM's present state, which comes first. */
  readonly name: string;
  readonly settings: Setting[];
  /** Proxmox keeps the VM's description in them. */
  readonly comments: string[];
}

function settingOf(line: string, place: string): Setting {
  const [, written, text] = /^([a-z][\w.-]*)\s*:\s*(.*)$/i.exec(line) ?? [];
  const key = written?.toLowerCase();
  if (!key)
    throw new Error(
      `${place}: expected KEY: VALUE. Fix: use the file from Proxmox's /etc/pve/qemu-server`,
    );
  const parts = text!
    .split(",")
    .map((part) => part.trim().split(/\s*=\s*(.*)/, 2) as [string, string?]);
  const [value = "", ...rest] = parts.flatMap(([name, given]) =>
    name && given === undefined ? name : [],
  );
  const pairs = parts.flatMap(([name, given]) =>
    given === undefined ? [] : [[name.toLowerCase(), given] as const],
  );
  const options = Object.fromEntries(pairs);
  return { key: key === "cdrom" ? "ide2" : key, place, text: text!, value, options, pairs, rest };
}

export function sectionsOf(text: string, file: string): [Section, ...Section[]] {
  const sections: [Section, ...Section[]] = [{ name: "", settings: [], comments: [] }];
  for (const [i, line] of text
    .split("\n")
    .map((each) => each.trim())
    .entries()) {
    const name = /^\[(.*)\]$/.exec(line)?.[1];
    const { comments, settings } = sections.at(-1)!;
    if (name !== undefined) sections.push({ name, settings: [], comments: [] });
    else if (line.startsWith("#")) comments.push(line.slice(1));
    else if (line) settings.push(settingOf(line, `${file}:${i + 1}`));
  }
  return sections;
}

/** Proxmox writes `%3A` for a colon, and likewise each byte beyond ASCII. */
export const decoded = (text: string): string =>
  text.replace(/(%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll("%", ""), "hex").toString());

/** Of `size=32G`. */
export function bytesOf({ key, options: { size }, place }: Setting): number | undefined {
  if (size === undefined) return undefined;
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?)(?:([KMGT])(?:i?B)?)?$/i.exec(size) ?? [];
  if (!number)
    throw new Error(
      `${place}: expected a size such as 32G for ${key}, got ${size}. Fix: correct it`,
    );
  return Math.floor(Number(number) * 1024 ** (unit ? "KMGT".indexOf(unit.toUpperCase()) + 1 : 0));
}
