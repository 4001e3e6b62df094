import { changes, losses, otherUrns, type Previewed } from "./judge";

/** This code has to preview the states of this release with the same URNs, and with no change but those of `EXPECTED`. */
export const LAST_RELEASE = "a54220de";

/** Lines of `changes` that restart nothing, each with the reason. A new release empties the list. */
const EXPECTED: readonly RegExp[] = [
  // It replaces the scripts that run steps. No step runs again because of it.
  /^update base-runner-\S+ stdin$/,
  // Only a host that is created or reinstalled boots from a new image.
  /^update lab-image-\S+ (create|environment|create,environment)$/,
  // It prepares and checks the machine that runs the lab, and touches no host.
  /^update lab-machine (create|environment|create,environment)$/,
];

/** These steps restart daemons, so no entry above can excuse them. */
const RESTARTING = /-(configure|start)-/;

/** A line for each difference between a recording of the last release and this code that is not expected. */
export function differences(previewed: Previewed): string[] {
  const isExpected = (line: string): boolean =>
    !RESTARTING.test(line) && EXPECTED.some((each) => each.test(line));
  return [
    ...otherUrns(previewed),
    ...changes(previewed).filter((line) => !isExpected(line)),
    ...losses(previewed),
  ];
}
