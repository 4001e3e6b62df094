/** XML without namespaces, as scripts/import/ovf.py prints it. */
export interface Element {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
  readonly text: string;
  readonly children: readonly Element[];
}

/** @param path Such as `References/File`. Makers differ in the case of names. */
export const all = (parent: Element | undefined, path: string): Element[] =>
  path
    .toLowerCase()
    .split("/")
    .reduce(
      (found, name) =>
        found.flatMap(({ children }) => children.filter(({ tag }) => tag.toLowerCase() === name)),
      parent ? [parent] : [],
    );

export const one = (parent: Element | undefined, path: string): Element | undefined =>
  all(parent, path)[0];

/** Undefined if it is missing or empty. */
export const textOf = (parent: Element | undefined, path: string): string | undefined =>
  all(parent, path).findLast(({ text }) => text)?.text;

/** Of elements such as `<Config key="firmware" value="efi"/>`. */
export const pairs = (elements: readonly Element[]): Record<string, string> =>
  Object.fromEntries(elements.map(({ attributes: { key = "", value = "" } }) => [key, value]));

/** The standard lets a reader skip only what has required="false". */
export const isRequired = ({ attributes }: Element): boolean =>
  !/^(0|false)$/i.test(attributes.required ?? "");

/** A mistake in a description. */
export class Invalid extends Error {
  constructor(what: string, fix = "export the VM again") {
    super(`${what}. Fix: ${fix}`);
  }
}

const UNITS: Readonly<Record<string, number>> = { "": 0, k: 10, m: 20, g: 30, t: 40 };

/** Of `byte * 2^20`, and of older spellings such as `MegaBytes`. */
export function bytesOf(quantity: string | undefined, units: string, what: string): number {
  const [unit = "", ...factors] = units.toLowerCase().replace(/\s/g, "").split("*");
  const prefix = /^(?:([kmgt])(?:ilo|ega|iga|era|ibi|ebi|i)?)?b(?:ytes?)?$/.exec(unit);
  const bytes = factors
    .map((each) => each.split("^").map(Number))
    .reduce(
      (product, [base, power = 1]) => product * base! ** power,
      Number(quantity) * 2 ** (prefix ? UNITS[prefix[1] ?? ""]! : NaN),
    );
  if (bytes > 0 && Number.isSafeInteger(Math.ceil(bytes))) return Math.ceil(bytes);
  throw new Invalid(`expected a size for ${what}, got ${quantity ?? "none"} (${units})`);
}
