import { stretched } from "../core/time";

/** Guards that an operator can leave out for one run: `OPENSTACK_HA_SKIP=precheck,health pulumi up`. */

const VARIABLE = "OPENSTACK_HA_SKIP";

/** Those that keep quorum and data are not among them. */
export const SKIPPABLE = [
  "policies",
  "precheck",
  "backup",
  "backup-release",
  "updates",
  "health",
  "first-server",
] as const;

export type Skippable = (typeof SKIPPABLE)[number];

/** @throws Error for a name that is no such guard. */
export function skipped(): readonly Skippable[] {
  const names = (process.env[VARIABLE] ?? "")
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean);
  return names.map((name) => {
    const guard = SKIPPABLE.find((each) => each === name);
    if (guard) return guard;
    throw new Error(
      `${VARIABLE}: ${name} can't be skipped. Fix: choose from ${SKIPPABLE.join(", ")}`,
    );
  });
}

/** The environment in which the program leaves out these, too. */
export function skipping(...guards: readonly (Skippable | false | undefined)[]): NodeJS.ProcessEnv {
  return { [VARIABLE]: [...skipped(), ...guards].filter(Boolean).join() };
}

/** Seconds in which services may still start after the last step. */
export function healthySeconds(): number {
  const { OPENSTACK_HA_HEALTH_SECONDS: seconds = String(stretched(180)) } = process.env;
  if (/^\d+$/.test(seconds)) return Number(seconds);
  throw new Error(
    `OPENSTACK_HA_HEALTH_SECONDS: expected a whole number, got ${seconds}. Fix: set one such as 600`,
  );
}
