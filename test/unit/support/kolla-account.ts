import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Draft } from "../../../cli/operations/discover/draft";
import { describe } from "../../../cli/kolla";
import { type SiteFiles, siteOf } from "../../../cli/kolla/site";
import type { Machine } from "../../../cli/operations/discover/machine";
import { pathsOf } from "../../../components/config/tree";
import { formatPath } from "../../../components/config/errors";
import { optionsOf } from "../../fixtures/config/fixtures";

/** Checks the converter's report from the outside, for each site that a test converts. */

type Account = Record<string, string[]>;

export function described(
  files: SiteFiles,
  machines: readonly Machine[] = [],
): { draft: Draft; account: Account } {
  const draft = new Draft();
  return { draft, account: describe(draft, siteOf(files, draft), machines) };
}

const stackOf = (files: SiteFiles): unknown => optionsOf(String(described(files).draft));

/** Each setting is in one line. What is taken names options of the stack file, and another value gives another stack. */
export function checkAccount(files: SiteFiles, account: Account): void {
  const { globals, hosts } = files.reading;
  const lines = Object.entries(account).flatMap(([title, own]) =>
    title.startsWith("Taken")
      ? own.map((line) => line.split("  ")[0]!)
      : /^(?:Blockers|Not|Left)/.test(title)
        ? own
        : [],
  );
  const listed = lines
    .filter((line) => !/^(?:config\/|files that)/.test(line))
    .flatMap((line) => line.replace(/^.*: | \(.*?\)/g, "").split(", "));
  for (const name of new Set([globals, ...hosts.values()].flatMap(Object.keys)))
    assert.equal(listed.filter((each) => each === name).length, 1, `${name} is in one line`);

  const stack = stackOf(files);
  const present = pathsOf(stack, (value) => typeof value !== "object").map(formatPath);
  const taken = Object.entries(account).find(([title]) => title.startsWith("Taken"))![1];
  for (const [input = "", options = ""] of taken.map((line) => line.split(/ {2,}/))) {
    for (const option of options.split(", ")) {
      const pattern = new RegExp(`^${RegExp.escape(option).replaceAll("\\[\\]", "\\[\\d+\\]")}`);
      assert.ok(
        present.some((each) => pattern.test(each)),
        `the stack file has ${option}`,
      );
    }
    if (input.startsWith("[")) continue;
    const others = input.includes("/") ? withOtherText(files, input) : withOtherValue(files, input);
    assert.ok(
      others.some((other) => !isDeepStrictEqual(other, stack)),
      `the stack file depends on ${input}`,
    );
  }
}

function* withOtherValue(files: SiteFiles, name: string): Generator {
  for (const value of ["no", "yes", "203.0.113.7", "amphora"]) {
    const globals = { ...files.reading.globals, [name]: value };
    yield stackOf({ ...files, reading: { ...files.reading, globals } });
  }
}

function* withOtherText(files: SiteFiles, input: string): Generator {
  const [name = "", option] = input.split(" ");
  const file = path.join(files.folder, name);
  const text = fs.readFileSync(file, "utf8");
  const key = option?.split(".").at(-1)!.replaceAll("_", "[_ ]");
  for (const line of key ? ["$1 = 1234", "$1 = no", ""] : [""]) {
    fs.writeFileSync(file, key ? text.replace(new RegExp(`^\\s*(${key}) *=.*`, "gm"), line) : "");
    let stack;
    try {
      stack = stackOf(files);
    } finally {
      fs.writeFileSync(file, text);
    }
    yield stack;
  }
}
