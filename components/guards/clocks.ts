import { HostError, onHost } from "../access/ssh";
import { type Cloud, presentHosts } from "../config";

/** Hosts whose clock differs from the others'. Keystone refuses tokens from over a minute in the future, and a lock expires by the clock. */

const TOLERANCE_SECONDS = 30;

/** How far a host's clock is ahead of this machine's, in seconds. The time that its answer takes leaves a range. */
export interface Offset {
  readonly least: number;
  readonly most: number;
}

/** What is wrong, by host. This machine's own clock doesn't count: the cloud works without it. */
export function wrongClocks(offsets: ReadonlyMap<string, Offset>): Map<string, string> {
  const median = (key: keyof Offset): number =>
    [...offsets.values()].map((each) => each[key]).sort((a, b) => a - b)[offsets.size >> 1] ?? 0;
  const usual = { least: median("least"), most: median("most") };
  const wrong = new Map<string, string>();
  for (const [host, { least, most }] of offsets) {
    if (Math.max(least - usual.most, usual.least - most) <= TOLERANCE_SECONDS) continue;
    const ahead = Math.round(least - usual.least);
    wrong.set(
      host,
      `its clock is ${Math.abs(ahead)} s ${ahead > 0 ? "ahead of" : "behind"} those of the other hosts. Fix: set it, and run a time service such as chrony`,
    );
  }
  return wrong;
}

/** Of the hosts that answer. The checks of the others report why they don't. */
export async function clockOffsets({ backend, hosts, stack }: Cloud): Promise<Map<string, Offset>> {
  const offsets = new Map<string, Offset>();
  // A lab's hosts have the machine's clock.
  if (backend === "lab" || hosts.length === 1) return offsets;
  await Promise.all(
    presentHosts(hosts).map(async (host) => {
      const asked = Date.now() / 1000;
      try {
        const now = Number(await onHost(stack, host, "date +%s.%N", { limitSeconds: 20 }));
        offsets.set(host.name, { least: now - Date.now() / 1000, most: now - asked });
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
      }
    }),
  );
  return offsets;
}
