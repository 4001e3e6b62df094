/** Messages of the program that `./cloud` recognises among Pulumi's events. */

/** Before the name of a phase. */
export const PHASE = "== ";

/** First line of a change that must not be made. */
export const REFUSED = "the change is refused, and no host was changed:";

/** That, or a mistake in the configuration. `./cloud` exits with 2 for these, and with 1 for a problem of the cloud. */
export function isRefusal(message: string): boolean {
  return message.includes(REFUSED) || message.includes("the configuration of stack ");
}

/** The command that ends a change after an unhealthy batch. Its input is the reason. */
export const STOPS = "cat >&2; exit 1";

/** What to do after Ctrl-C. */
export function interrupted(command: string): string {
  return `Interrupted. Steps that have begun run to their end on the hosts. To finish the change, run ${command} again.`;
}

/** Passwords and keys are derived from it, so a cloud that exists must keep its seed. */
export function lostSeed(stack: string): string {
  return `expected the seed of this cloud in Pulumi.${stack}.yaml, got none. Fix: restore the file, or take the seed from the state: ./cloud secret recover -s ${stack}`;
}

export function otherSeed(stack: string): string {
  return `expected the seed of this cloud in Pulumi.${stack}.yaml, got another one. Fix: check that the file and the state are of the same cloud. To take the seed from the state: ./cloud secret recover -s ${stack}`;
}
