import { ConfigError, resolveSource, withFiles } from "../../components/config";
import { newestValues } from "../../components/config/first-values";
import { type Options, valueAt, withValue } from "../../components/config/tree";
import { BUILT_IN } from "../../components/services";
import { NAMESPACE } from "../../components/util/paths";
import { FILL_IN, openMarks } from "../project/marks";

/** A gap in these would keep the rules from looking at the rest of `ceph`. */
const STAND_INS = { fsid: "00000000-0000-4000-8000-000000000000", monitors: ["192.0.2.1"] };

/** What `config check` refuses in the stack file, other than its marks and what follows from a gap. */
export function mistakesOf(text: string, stack: Options): string[] {
  const options = Object.entries(STAND_INS).reduce((all, [name, value]) => {
    const option = ["ceph", "external", name];
    return valueAt(all, option) === null ? withValue(all, option, value) : all;
  }, stack);
  const gaps = openMarks(text, "")
    .filter(({ what }) => what.startsWith(FILL_IN))
    .map(({ path }) => path);
  const contains = (outer: string, inner: string): boolean =>
    inner === outer || inner.startsWith(`${outer}.`) || inner.startsWith(`${outer}[`);
  try {
    resolveSource(
      { ...withFiles(BUILT_IN, options), firstValues: newestValues(options) },
      { project: NAMESPACE, stack: "new" },
    );
    return [];
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.mistakes
      .filter(
        ({ path, what }) =>
          !gaps.some(
            (gap) => contains(gap, path) || (what.startsWith("is missing") && contains(path, gap)),
          ),
      )
      .map(({ fix, path, what }) => `${path}: ${what}. Fix: ${fix}`);
  }
}
