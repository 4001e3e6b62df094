import { type Cloud, presentHosts } from "../config";
import { isVoter } from "../config/rooms";
import { cloudHealth, problems } from "./health";
import { askAny, BY_MAJORITY, type Departure, nodeState } from "./host-life";
import { quoted, some } from "../util/text";

/** Reasons why these hosts can't give up their roles now. */
export async function departureObjections(
  cloud: Cloud,
  departing: readonly Departure[],
): Promise<string[]> {
  const leaving = departing.filter(isVoter);
  const volumes = await volumesLeft(cloud, departing);
  if (leaving.length === 0 || volumes.length > 0) return volumes;
  const health = await cloudHealth(cloud, ({ service }) => BY_MAJORITY.includes(service));
  const wrong = problems(health).map((each) => `${each}. Fix: repair that first`);
  for (const { name } of leaving
    .map(({ host }) => host)
    .filter((host) => host.state === "absent" && !host.retired?.includes("witness"))) {
    const state = await nodeState(presentHosts(cloud.hosts), cloud.stack, name);
    if (state !== "offline")
      wrong.push(
        `${name} is absent, but ${state} in Pacemaker. Fix: ${state === "online" ? "remove its state" : `switch it off, then run \`pcs stonith confirm ${name}\` on another controller`}`,
      );
  }
  return wrong;
}

async function volumesLeft(cloud: Cloud, departing: readonly Departure[]): Promise<string[]> {
  const found = departing
    .filter(({ roles }) => roles.includes("volume"))
    .map(async ({ host: { name, state } }) => {
      const query = `SELECT id FROM cinder.volumes WHERE deleted = 0 AND COALESCE(cluster_name, '') = '' AND host LIKE '${name}@%'`;
      const ids = (
        await askAny(
          presentHosts(cloud.hosts),
          "controller",
          cloud.stack,
          `mariadb -BNe ${quoted(query)}`,
        )
      ).match(/\S+/g);
      const fix =
        state === "absent"
          ? "if the host is lost, delete them as docs/storage.md#remove-a-dead-volume-host says"
          : "move them with `openstack volume migrate`, or delete them";
      return ids ? `${name} has the volumes ${some(ids, 3)}. Fix: ${fix}` : [];
    });
  return (await Promise.all(found)).flat();
}
