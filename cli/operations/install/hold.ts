import { HostError } from "../../../components/access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../../components/config";
import type { Logins } from "../logins";

/** fence_async and instance-ha.py leave a host alone whose file there is younger than five minutes. So a killed command holds none for long. */
const FOLDER = "/run/openstack-ha/no-fencing";
const RENEW_MS = 60_000;

/** Keeps the running cloud from switching these hosts during the work. */
export async function withoutFencing<T>(
  cloud: Cloud,
  logins: Logins,
  hosts: readonly HostConfig[],
  work: () => Promise<T>,
): Promise<T> {
  const files = hosts.map(({ name }) => `${FOLDER}/${name}`).join(" ");
  const controllers = presentHosts(hostsWith(cloud, "controller")).filter(
    (each) => !hosts.includes(each),
  );
  const onAll = (command: string): Promise<unknown> =>
    Promise.all(
      controllers.map((each) =>
        logins.run(each, command).catch((error: unknown) => {
          // One that is down fences nobody, and gets the file when it is back.
          if (!(error instanceof HostError)) throw error;
        }),
      ),
    );
  const hold = (): Promise<unknown> => onAll(`mkdir -p ${FOLDER} && touch ${files}`);
  let held = hold();
  await held;
  const timer = setInterval(() => void (held = hold()), RENEW_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    await held;
    await onAll(`rm -f ${files}`);
  }
}
