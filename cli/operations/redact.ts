/** Takes secrets out of text that leaves the site. Pure. */

const HIDDEN = "[hidden]";
/** Shorter values, such as a port among a secret's lines, would hide half of each log. */
const SHORTEST = 8;

/** For secrets that the stack doesn't know: those of users, and of options in `config`. */
const PATTERNS: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g, HIDDEN],
  // Keystone's tokens, JSON web tokens, and Ceph's keys.
  [/\bgAAAAA[\w=%-]{40,}|\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*|\bAQ[\w+/]{36}==/g, HIDDEN],
  [/(:\/\/[^\s/:@]*:|,\w+:)[^\s/@]+@/g, `$1${HIDDEN}@`],
  [/\b(Authorization['"]?:\s*['"]?(?:Basic|Bearer) )[^\s'"]+/gi, `$1${HIDDEN}`],
  [
    /((?:pass(?:word|wd|phrase)|adminPass|secret|token|[_-]key|signature|temp_url_sig)[\w-]{0,20}(?:\\?['"])?(?: ?=|:|%3D) ?)(?:\\?"[^"\n]*"|'[^'\n]*'|[^\s,&}\]]+)/gi,
    `$1"${HIDDEN}"`,
  ],
];

export function redactor(secrets: readonly string[]): (text: string) => string {
  const forms = secrets
    .flatMap((each) => each.split("\n"))
    .filter((each) => each.length >= SHORTEST && !each.startsWith("-----"))
    .flatMap((each) => [
      each,
      encodeURIComponent(each),
      JSON.stringify(each).slice(1, -1),
      Buffer.from(each).toString("base64"),
    ])
    .sort((a, b) => b.length - a.length);
  const known = new RegExp(
    [...new Set(forms)].map((each) => each.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")).join("|") ||
      "(?!)",
    "g",
  );
  return (text) =>
    PATTERNS.reduce(
      (rest, [pattern, replacement]) => rest.replace(pattern, replacement),
      text.replace(known, HIDDEN),
    );
}
