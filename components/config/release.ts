import { createHash } from "node:crypto";
import { text } from "./primitives";

/** OpenStack's releases, and their lock files. */

/** The oldest first. A cloud moves to the next one only. */
export const RELEASES = ["2025.1", "2026.1"] as const;

/** Debian's packages have it. Each other one has a lock file in scripts/release. */
export const DEBIANS_RELEASE = RELEASES[0];

/** What a new cloud gets. */
export const NEWEST_RELEASE = RELEASES.at(-1)!;

const NAMES = new Map([
  ["epoxy", "2025.1"],
  ["gazpacho", "2026.1"],
]);

export const releaseName = text(
  new RegExp(`^(?:${RELEASES.join("|").replaceAll(".", "\\.")})$`),
  "is not a supported release",
  `choose ${RELEASES.join(" or ")}`,
  (name) => NAMES.get(name.toLowerCase()) ?? name,
);

export interface Lock {
  readonly release: string;
  /** Of its versions and hashes, whatever their layout. */
  readonly digest: string;
  readonly versions: Readonly<Record<string, string>>;
}

/** @throws Error for anything but versions with hashes: the installer would also take URLs and options. */
export function parseLock(content: string): Lock {
  const release = /^\uFEFF?# OpenStack (\d{4}\.\d)\s/.exec(content)?.[1];
  if (!release) throw new Error("expected # OpenStack and a release in its first line");
  const pins = content
    .replace(/^\s*#.*/gm, "")
    .replace(/\\\r?\n/g, " ")
    .split("\n")
    .map((line) => line.trim().replace(/\s+/g, " "))
    .filter(Boolean);
  if (pins.length === 0) throw new Error("expected packages, got none");
  const versions = pins.map((line) => {
    const found = /^([a-z\d][\w.-]*)==(\d[\w.]*)(?: --hash=sha256:[\da-f]{64})+$/i.exec(line);
    if (!found)
      throw new Error(
        `expected NAME==VERSION with hashes, got ${JSON.stringify(line.slice(0, 40))}`,
      );
    return [found[1]!, found[2]!] as const;
  });
  const digest = createHash("sha256").update(pins.join("\n")).digest("hex");
  return { release, digest, versions: Object.fromEntries(versions) };
}

/** `nova 33.0.1 -> 33.0.2` for each package that differs. */
export function changedVersions(from: Lock["versions"], to: Lock["versions"]): string[] {
  return Object.keys({ ...from, ...to })
    .filter((name) => from[name] !== to[name])
    .map((name) => `${name} ${from[name] ?? "none"} -> ${to[name] ?? "none"}`);
}

/** A file of `updates.patches`. */
export interface Fix {
  readonly file: string;
  readonly digest: string;
  /** The CVEs that its name and its description give. */
  readonly closes: readonly string[];
}

/** @throws Error if it is no patch. */
export function parseFix(file: string, content: string): Fix {
  const text = content.replaceAll("\r\n", "\n");
  const start = text.search(/^--- \S.*\n\+\+\+ \S/m);
  if (start < 0) throw new Error("expected a unified diff, got none");
  const named = `${file}\n${text.slice(0, start)}`.toUpperCase().match(/CVE-\d{4}-\d+/g) ?? [];
  const digest = createHash("sha256").update(text.slice(start)).digest("hex");
  return { file, digest, closes: [...new Set(named)].sort() };
}
