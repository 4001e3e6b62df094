import * as fs from "node:fs";
import * as path from "node:path";
import { type Cloud, presentHosts } from "../config";
import { ROOT } from "../util/paths";
import { pulumi } from "../core/pulumi";
import { RESTIC, STATE } from "../operations/backup/repository";
import { askAny } from "../guards/host-life";
import { readText } from "../config/text-file";

/** Secrets in it stay encrypted with the stack's passphrase, which no host has. */
export interface SavedState {
  readonly format: 1;
  readonly stackFile: string | undefined;
  /** Of `pulumi stack export`. */
  readonly state: unknown;
}

/**
 * Through a controller, so that this machine needs neither restic nor a way to the repository.
 * @param name The stack's name for Pulumi.
 */
export async function backUpState({ hosts, stack }: Cloud, name = stack): Promise<void> {
  const file = path.join(ROOT, `Pulumi.${stack}.yaml`);
  const saved: SavedState = {
    format: 1,
    stackFile: fs.existsSync(file) ? readText(file) : undefined,
    state: JSON.parse(pulumi(["stack", "export", "--stack", name])),
  };
  // jq fails for a text that was cut off, and restic then keeps nothing. Its commands get no standard input.
  const command = `${RESTIC} backup --quiet --stdin-filename ${STATE} --stdin-from-command -- sh -c 'jq --exit-status . <&9' 9<&0`;
  await askAny(presentHosts(hosts), "controller", stack, command, {
    input: JSON.stringify(saved),
    limitSeconds: 900,
  });
}
