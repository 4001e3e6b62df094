import { execFileSync } from "node:child_process";
import { DEBIANS_RELEASE, RELEASES } from "../../../components/config/release";
import { scriptPath } from "../../../components/util/paths";
import { table } from "../../../tools/architecture";

/** An entry of scripts/release/advisories.toml, which explains it. */
export interface Advisory {
  readonly name: string;
  readonly risk: string;
  readonly cves?: readonly string[];
  readonly affects: Readonly<Record<string, string>>;
  readonly debian?: string;
  readonly closed?: string;
  readonly unreachable?: string;
  readonly only_debian?: boolean;
  readonly patch?: string;
  readonly test?: string;
  readonly renders?: readonly { file: string; has?: string; lacks?: string }[];
  /** Those whose version has it. */
  readonly releases: readonly string[];
}

const locks = RELEASES.filter((release) => release !== DEBIANS_RELEASE).map((release) =>
  scriptPath(`release/${release}.txt`),
);
const data = JSON.parse(
  execFileSync("python3", ["-B", scriptPath("release/advisories.py"), ...locks], {
    encoding: "utf8",
  }),
) as {
  advisories: Record<string, Advisory & { in: Record<string, boolean> }>;
  debian: Record<string, string>;
};

export const DEBIANS_VERSIONS = data.debian;

export const ADVISORIES: readonly Advisory[] = Object.entries(data.advisories).map(
  ([name, { in: found, ...entry }]) => ({
    ...entry,
    name,
    releases: RELEASES.filter((release) => found[release === DEBIANS_RELEASE ? "debian" : release]),
  }),
);

/** For docs/advisories.md. */
export function advisoryTables(): Record<"closed" | "fixed" | "unreachable", string> {
  const matching = ADVISORIES.filter(({ releases }) => releases.length > 0);
  const withVerdict = (verdict: "closed" | "unreachable", head: string): string =>
    table(
      ["advisory", "package", "releases", "risk", head],
      matching
        .filter((each) => each[verdict])
        .map((each) => [
          [each.name, ...(each.cves ?? [])].join("<br>"),
          Object.keys(each.affects).join(", "),
          each.releases.join(", "),
          each.risk,
          each[verdict]! + (each.patch ? ` [Patch](patches.md#${each.patch})` : ""),
        ]),
    );
  return {
    closed: withVerdict("closed", "how it is closed"),
    unreachable: withVerdict("unreachable", "why"),
    fixed: ADVISORIES.filter(({ releases }) => releases.length === 0)
      .map(({ name }) => name)
      .sort()
      .join(", "),
  };
}
