import * as yaml from "yaml";
import { parseYaml } from "../../components/config/yaml";

const TAG = "# empty key";

/**
 * The YAML library takes all comments after an empty key for its own, and joins them to that line. That would move the marks and
 * examples of `init`. So during an edit, such a key has the value null. Its example goes when it gets another.
 */
export function keepingEmptyKeys(
  text: string,
  name: string,
  edit: (text: string) => string,
): string {
  const found: { start: number; rest: string }[] = [];
  yaml.visit(parseYaml(text, name).document, {
    Pair(_, { key, value }) {
      if (
        !yaml.isScalar(key) ||
        !yaml.isScalar(value) ||
        value.source !== "" ||
        value.value !== null
      )
        return;
      const [begin, start] = key.range!;
      const column = begin - text.lastIndexOf("\n", begin) - 1;
      const pattern = String.raw`^: *(?=\r?\n *#)(?:\r?\n {${column + 1},}#.*)*`;
      const rest = new RegExp(pattern).exec(text.slice(start))?.[0];
      if (rest) found.push({ start, rest });
    },
  });
  const filled = found.reduceRight(
    (all, { rest, start }, i) =>
      `${all.slice(0, start)}: null ${TAG} ${i}${all.slice(start + rest.length)}`,
    text,
  );
  return edit(filled)
    .replace(
      new RegExp(String.raw`: null ${TAG} (\d+)`, "g"),
      (_, i: string) => found[Number(i)]!.rest,
    )
    .replace(new RegExp(String.raw`\s*${TAG} \d+`, "g"), "");
}
