import type { Catalogue } from "./catalogue";
import { parseAddress } from "./network";
import type { HostSettings, Settings } from "./schema";
import type { Shape } from "./layout";

/**
 * What rules are checked on: only what the schema found sound, so that one mistake is not reported twice.
 */
export interface Candidate {
  readonly catalogue: Catalogue;
  /** Top-level options without a mistake of form; `hosts` is apart. */
  readonly settings: Partial<Omit<Settings, "hosts">>;
  /** The top-level options that the stack sets. */
  readonly named: readonly string[];
  /** Undefined where the options of the networks have a mistake of form. */
  readonly shape: Shape | undefined;
  /** Hosts without a mistake of form. */
  readonly hosts: readonly PlacedHost[];
  /** Name and id of every host, each where it is sound by itself: a wrong role does not hide a doubled id. */
  readonly marks: readonly HostMark[];
  /** Texts of the files that options name, by path; those that can be read. */
  readonly texts: Readonly<Record<string, string>>;
  /** False where a host was left out, so that nothing can be counted. */
  readonly allHosts: boolean;
}

interface HostMark {
  /** Place in the list as written. */
  readonly index: number;
  readonly name: string | undefined;
  readonly id: number | undefined;
}

export interface PlacedHost extends HostSettings {
  /** Place in the list as written. */
  readonly index: number;
}

/** Notes a mistake: where, what was found, what to do. */
export type Report = (path: string, what: string, fix: string, more?: { unfinished: true }) => void;

/** An address as a person wrote it; undefined where it is none, which is reported. */
export function readAddress(path: string, text: string, report: Report): number | undefined {
  const address = parseAddress(text);
  if (address !== undefined) return address;
  if (text.includes(":")) {
    report(path, `${text} is an IPv6 address, which is not supported yet`, "use an IPv4 address");
  } else if (/^\d+(?:\.\d+){3}$/.test(text) && /\b0\d/.test(text)) {
    report(
      path,
      `${text} has a leading zero, which some programs read as octal`,
      "write it without leading zeros",
    );
  } else {
    report(
      path,
      `${JSON.stringify(text)} is not an IPv4 address`,
      "write four numbers with dots, such as 10.77.0.10",
    );
  }
  return undefined;
}

/** Every entry of a list has a name that no earlier one has. */
export function checkNames(
  list: string,
  entries: readonly { readonly name: string | undefined }[],
  kind: string,
  report: Report,
): void {
  const names = entries.map(({ name }) => name);
  names.forEach((name, i) => {
    const first = names.indexOf(name);
    if (name === undefined || first === i) return;
    report(
      `${list}[${i}].name`,
      `${name} is already the name of ${list}[${first}]`,
      `give every ${kind} its own name`,
    );
  });
}
