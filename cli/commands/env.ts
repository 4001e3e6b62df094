import { quoted } from "../../components/util/text";
import { INHERITED } from "../project/environment";

/** The stack stays the person's choice, and the rest is the shell's own. */
const NOT_SHOWN = ["OLDPWD", "PULUMI_STACK", "PWD", "SHLVL", "STACK", "_"];

/** What every command has added to its environment, as shell commands. No secret is among it. */
export function run(): void {
  for (const [name, value = ""] of Object.entries(process.env).sort()) {
    if (value !== INHERITED[name] && !NOT_SHOWN.includes(name))
      console.log(`export ${name}=${quoted(value)}`);
  }
}
