/** How a command ends, and what its messages suggest. */

export const FOUND_PROBLEM = 1;
export const COULD_NOT_RUN = 2;

/** An error of the cloud, and not of the command. */
export class Problem extends Error {}

/** Commands whose second word is a verb. */
export const GROUPS = [
  "certificate",
  "config",
  "host",
  "import",
  "lab",
  "secret",
  "server-backup",
] as const;

/** A message whose suggested commands are for the stack that it is about, and not for `dev`. */
export function forThisStack(message: string, stack = process.env.STACK ?? "dev"): string {
  if (stack === "dev") return message;
  const names = GROUPS.join("|");
  const suggested = `\\./cloud ((${names}) [\\w-]+(?!-)|(?!(${names})\\b)\\w+)\\b(?![^;\`\\n]* -s )`;
  return message
    .replace(/ -s ([\w.-]*\w)(?![\w/])/g, (flag, short: string) =>
      stack.endsWith(`/${short}`) ? ` -s ${stack}` : flag,
    )
    .replace(new RegExp(suggested, "g"), `$& -s ${stack}`);
}
