import { stackSecrets } from "../../../cli/project/state";
import { plainSecrets } from "../../../components/secrets";
import { site } from "./lab";

/** `NAME is in PLACE` for each secret of the lab that one of these texts has. */
export function leaks(places: Readonly<Record<string, string>>): string[] {
  const seed = stackSecrets(site.stack).seed!;
  return [["seed", seed] as const, ...plainSecrets(site.lab.cloud, seed)].flatMap(
    ([name, value]) => {
      // A private key's lines are compared one by one, since files may be folded or indented.
      const needles = value.includes("\n")
        ? value.split("\n").filter((line) => line.length > 40)
        : [value];
      return Object.entries(places)
        .filter(([, text]) => needles.some((needle) => text.includes(needle)))
        .map(([where]) => `${name} is in ${where}`);
    },
  );
}
