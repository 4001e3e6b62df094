import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../config";
import { CLOSED } from "../../config/restore";
import { scriptFile } from "../../core/document";
import type { Task } from "../../core/jobs";
import type { StagePlan, StepName } from "../../core/service";
import { disksOf } from "../nova-compute/disks";
import { keystoneUrl } from "../oslo";

/** Work for move_servers.py, which explains the verbs. Only controllers do it: it needs an administrator's password. */
export type Move =
  | { readonly verb: "drain" | "empty" | "enable" | "evacuate"; readonly hosts: readonly string[] }
  | { readonly verb: "move"; readonly servers: readonly string[] };

/** The reason that Nova shows for a drained host. Only hosts that were disabled for it are enabled again. */
export const DRAINED = "drained by openstack-ha";
/** Longest that hosts have to be empty, and one server to move; chosen. Run again, it goes on where it was. */
const HOST_SECONDS = 4 * 3600;
const SERVER_SECONDS = 3600;

/** The program of components/operations/capacity on a controller. It says where servers fit. */
export const CAPACITY = "/usr/local/sbin/openstack-ha-capacity";

/** What move_servers.py has to know for any work. */
export function moverAccess(cloud: Cloud): NonNullable<Task["params"]> {
  const computes = hostsWith(cloud, "compute");
  return {
    computes: computes.map(({ name }) => name),
    // In the order of `computes`.
    disks: computes.map((each) => disksOf(cloud, each)),
    identity: keystoneUrl(cloud, "internal"),
    reason: DRAINED,
    region: cloud.region,
    server_seconds: SERVER_SECONDS,
  };
}

export function moveTask(cloud: Cloud, move: Move): Omit<Task, "service" | "stage"> {
  return {
    params: {
      ...moverAccess(cloud),
      closed: CLOSED,
      hosts: [],
      program: scriptFile("nova/move_servers.py"),
      servers: [],
      ...move,
    },
    scripts: ["nova/move.sh"],
    secrets: ["nova"],
    timeout: HOST_SECONDS,
  };
}

export const isDrained = ({ state }: Pick<HostConfig, "state">): boolean => state === "drained";

const drainedHosts = (cloud: Cloud): string[] =>
  hostsWith(cloud, "compute")
    .filter(isDrained)
    .map(({ name }) => name);

/** A step on the first controller, while a compute host is drained. */
export function moveStage(verb: "drain" | "evacuate", afterAll: StepName): StagePlan {
  return {
    on: (cloud, { name }) =>
      name === presentHosts(hostsWith(cloud, "controller"))[0]!.name &&
      drainedHosts(cloud).length > 0,
    afterAll: [afterAll],
    content: ({ cloud }) => {
      const { scripts, ...task } = moveTask(cloud, { verb, hosts: drainedHosts(cloud) });
      return { ...task, script: scripts };
    },
  };
}
