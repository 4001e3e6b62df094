import * as yaml from "yaml";
import { LIMITS } from "../../components/config/limits";
import { Unreadable } from "../../components/config/text-file";
import { linesOf } from "../../components/config/yaml";
import { checkLimits } from "../../components/config/yaml-limits";

/** Ansible expands host ranges and aliases without a limit, so these run before it gets a file. */

/** `[01:50]`, `[a:f]` or `[0:50:2]`. */
const RANGE = /\[(\d*|[a-z]):(\d+|[a-z])(?::(\d+))?\]/i;

/** @throws Unreadable if the ranges of an inventory name more hosts than a cloud can have. */
export function checkRanges(text: string, file: string): void {
  const [patterns, hosts] = [new Set<string>(), new Set<string>()];
  for (const [i, line] of text.split("\n").entries()) {
    // Comments and templates name no host, and neither does what follows the = of a variable.
    const words = line.replace(/(?:[#=]|^\s*;|\{[{%]).*/s, "").split(/[\s,{}"']+/);
    for (const pattern of words.filter((word) => RANGE.test(word) && !patterns.has(word))) {
      patterns.add(pattern);
      // YAML's colon, or a port.
      for (const host of expanded(pattern.replace(/:\d*$/, "")))
        if (hosts.add(host).size > LIMITS.hosts)
          throw new Unreadable(
            `${file}:${i + 1}`,
            `expected at most ${LIMITS.hosts} hosts, got ranges with more`,
            "correct the range, or split the hosts into several clouds",
          );
    }
  }
}

function* expanded(pattern: string): Generator<string> {
  const match = RANGE.exec(pattern);
  if (!match) {
    yield pattern;
    return;
  }
  const [range, from = "", to = "", step] = match;
  const isLetters = /\D/.test(from + to);
  const place = (end: string): bigint =>
    BigInt(isLetters ? LETTERS.indexOf(end) : end === "" ? 0 : end);
  const [head, tail] = [pattern.slice(0, match.index), pattern.slice(match.index + range.length)];
  const tails = [...expanded(tail).take(LIMITS.hosts + 1)];
  for (let i = place(from); i <= place(to); i += BigInt(step ?? 1) || 1n) {
    const name = isLetters ? LETTERS[Number(i)] : String(i).padStart(from.length, "0");
    // Ansible's loop over this range runs even if a later one is empty.
    for (const rest of tails.length > 0 ? tails : [""]) yield `${head}${name ?? ""}${rest}`;
  }
}

const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/** Text that is no YAML is Ansible's to judge. @throws Unreadable */
export function checkAliases(text: string, file: string): void {
  const { lineCounter, placeOf } = linesOf(file);
  const document = yaml.parseDocument(text, {
    lineCounter,
    prettyErrors: false,
    uniqueKeys: false,
  });
  if (document.errors.length === 0 && yaml.isMap(document.contents)) checkLimits(document, placeOf);
}
