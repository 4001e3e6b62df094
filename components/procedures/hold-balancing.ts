import { HostError, onHost } from "../access/ssh";
import type { Cloud, HostConfig } from "../config";
import { BALANCE_LOCK, UP_NOTE } from "../operations/capacity/capacity";

/** mover.py takes a note for three times as long, so one of an `up` that was killed runs out. */
const RENEW_MS = 60_000;
/** For one server to move. */
const MOVE_SECONDS = 3600;

/**
 * No balancing begins or goes on while `up` changes hosts. It waits for a move that is under way.
 * @returns What ends that.
 */
export async function holdBalancing(
  { stack }: Cloud,
  hosts: readonly HostConfig[],
  say: (line: string) => void,
): Promise<() => Promise<void>> {
  const controllers = hosts.filter(({ roles }) => roles.includes("controller"));
  const onAll = async (command: string, limitSeconds = 30): Promise<void> => {
    const asked = controllers.map((host) =>
      onHost(stack, host, command, { limitSeconds }).catch((error: unknown) => {
        // Its steps report a controller that doesn't answer.
        if (!(error instanceof HostError)) throw error;
      }),
    );
    await Promise.all(asked);
  };
  const timer = setInterval(() => void onAll(`touch ${UP_NOTE}`), RENEW_MS).unref();
  const slow = setTimeout(say, RENEW_MS / 2, "waiting for a server that balancing moves");
  await onAll(
    `touch ${UP_NOTE}; flock --timeout ${MOVE_SECONDS} ${BALANCE_LOCK} true`,
    MOVE_SECONDS + 30,
  );
  clearTimeout(slow);
  return () => {
    clearInterval(timer);
    return onAll(`rm -f ${UP_NOTE}`);
  };
}
