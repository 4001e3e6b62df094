import { setTimeout } from "node:timers/promises";
import { SMALLEST, withGuests } from "../../../components/access/guests";
import { eventually, type Json, type OpenStack } from "../../../components/access/openstack";
import { onHost } from "../../../components/access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../../components/config";
import { hasOneController } from "../../../components/config/availability";
import { hasWitness, roomsOf } from "../../../components/config/rooms";
import { localUrl } from "../../../components/core/url";
import { moveServers, type Say } from "../../../components/procedures/nova-host";
import { ALERTS_PORT } from "../../../components/operations/prometheus/operations";
import { runJob } from "../backup-job";
import { fence } from "./fence";
import { cutLink, nameOf, switchOff } from "./rooms";

/** What `./cloud drill` tries. */

export interface Drill {
  readonly cloud: Cloud;
  readonly login: () => Promise<OpenStack>;
  readonly say: Say;
}

export interface Trial {
  readonly title: string;
  /** Returns what it saw. @throws Error if the cloud failed it. */
  readonly run?: (drill: Drill) => Promise<string>;
  /** Why this cloud can't have it. */
  readonly skipped?: string;
  /** What a cloud for production should have. */
  readonly missing?: string;
  /** Servers (VMs) of users stop for it. */
  readonly cutsPower?: true;
}

/** In their order: what harms least comes first. */
export const PARTS: Readonly<Record<string, (cloud: Cloud) => Trial[]>> = {
  backup: ({ backup }) => [
    {
      title: "Restore a backup",
      ...(backup
        ? { run: restore }
        : { missing: "the cloud has no backups. Fix: set backup.repository (docs/backup.md)" }),
    },
  ],
  alert: ({ monitoring: { enabled, prometheus, receivers } }) => [
    {
      title: "Send an alert",
      ...(enabled && !prometheus
        ? { skipped: "your own Prometheus sends the alerts" }
        : enabled && receivers.some(({ type }) => type !== "heartbeat")
          ? { run: alert }
          : {
              missing: "no person gets alerts. Fix: set monitoring.receivers (docs/monitoring.md)",
            }),
    },
  ],
  migrate: (cloud) => {
    const skipped = computes(cloud).length < 2 ? "it needs two compute hosts" : cantBoot(cloud);
    return [{ title: "Migrate a server", ...(skipped ? { skipped } : { run: migrate }) }];
  },
  fence: (cloud) =>
    hasOneController(cloud)
      ? [{ title: "Fence the controllers", skipped: "the only controller is never fenced" }]
      : hostsWith(cloud, "controller").map((host) => ({
          title: `Fence ${host.name}`,
          ...(host.state === "absent"
            ? { missing: "it is absent. Fix: repeat this when it is back" }
            : { cutsPower: true, run: (drill: Drill) => fence(drill, host) }),
        })),
  link: (cloud) =>
    hasWitness(cloud) ? [ofRooms(cloud, "Cut the link between the rooms", cutLink)] : [],
  room: (cloud) =>
    roomsOf(cloud).map((room) => {
      const title = `Switch off ${nameOf(room)}`;
      const manual = room.find(({ bmc }) => !bmc && cloud.backend === "inventory");
      return manual
        ? { title, skipped: `${manual.name} has no BMC, so cut the room's power yourself` }
        : ofRooms(cloud, title, (drill) => switchOff(drill, room));
    }),
};

function cantBoot({ content: { enabled, flavors, testImage } }: Cloud): string | undefined {
  const canBoot = enabled && testImage && flavors.some(({ name }) => name === SMALLEST);
  return canBoot ? undefined : `it needs the test image and the flavor ${SMALLEST}`;
}

function ofRooms(cloud: Cloud, title: string, run: NonNullable<Trial["run"]>): Trial {
  const absent = cloud.hosts.find(({ state }) => state === "absent");
  if (absent)
    return { title, missing: `${absent.name} is absent. Fix: repeat this when it is back` };
  const skipped =
    new Set(computes(cloud).map(({ failureDomain }) => failureDomain)).size < 2 ||
    !cloud.instanceHa.enabled
      ? "it needs instance HA, and a compute host in each room"
      : cantBoot(cloud);
  return skipped ? { title, skipped } : { title, cutsPower: true, run };
}

function computes(cloud: Cloud): HostConfig[] {
  return hostsWith(cloud, "compute").filter(({ state }) => state === "active");
}

async function restore({ cloud, say }: Drill): Promise<string> {
  await runJob(cloud, "backup");
  say("took a backup");
  await runJob(cloud, "check");
  return "a throw-away database started from a new backup, and passed its checks";
}

async function alert({ cloud }: Drill): Promise<string> {
  const controllers = presentHosts(hostsWith(cloud, "controller"));
  const receivers = cloud.monitoring.receivers.filter(({ type }) => type !== "heartbeat");
  const kinds = [...new Set(receivers.map(({ type }) => type))];
  // Any of the controllers may be the one that sends it.
  const counts = async (): Promise<(metric: string, kind: string) => number> => {
    const pages = await Promise.all(
      controllers.map((host) =>
        onHost(cloud.stack, host, `curl -fsS ${localUrl(cloud, host, ALERTS_PORT, "/metrics")}`, {
          limitSeconds: 60,
        }),
      ),
    );
    return (metric, kind) =>
      [
        ...pages
          .join("\n")
          .matchAll(
            new RegExp(`^alertmanager_${metric}_total\\{integration="${kind}".*\\} (\\S+)$`, "gm"),
          ),
      ].reduce((sum, [, count]) => sum + Number(count), 0);
  };
  const before = await counts();
  // Each drill is a group of its own, so that Alertmanager doesn't hold it back as a repetition.
  const name = `Drill${new Date().toISOString().replace(/\D/g, "").slice(0, 14)}`;
  const add = `amtool alert add alertname=${name} severity=critical cloud=${cloud.stack} --annotation='summary="A test by ./cloud drill. Nothing is wrong."'`;
  await onHost(cloud.stack, controllers[0]!, add, { limitSeconds: 60 });
  // Alertmanager waits 30 s for more alerts of the group.
  await setTimeout(30_000);
  await eventually("the alert sent", 120, async () => {
    const now = await counts();
    const grown = (metric: string, kind: string): number =>
      now(metric, kind) - before(metric, kind);
    for (const kind of kinds) {
      const sent =
        grown("notification_requests", kind) - grown("notification_requests_failed", kind);
      if (
        grown("notification_requests_failed", kind) > 0 ||
        sent < receivers.filter(({ type }) => type === kind).length
      )
        throw new Error(
          `a receiver by ${kind} has not accepted it. Fix: see ./cloud logs ${controllers[0]!.name} prometheus`,
        );
    }
    return true;
  });
  return `${receivers.map((each) => each.name).join(", ")} accepted the alert ${name}. Check that a person got it`;
}

async function migrate({ cloud, login, say }: Drill): Promise<string> {
  const api = await login();
  return withGuests(api, "openstack-ha-drill", async (guests) => {
    const guest = await guests.boot("server");
    await guests.reached(guest, say);
    const bootId = (): Promise<string> =>
      eventually("the server's boot id", 120, () =>
        guests.ssh(guest.floating, "cat /proc/sys/kernel/random/boot_id"),
      );
    const look = (): Promise<Json> => api.get("compute", `/servers/${guest.id}`, "server");
    const [before, server] = [await bootId(), await look()];
    const from = String(server["OS-EXT-SRV-ATTR:host"]);
    say(`a server runs on ${from}`);
    const began = Date.now();
    await moveServers(cloud, { verb: "move", servers: [guest.id] });
    const seconds = Math.round((Date.now() - began) / 1000);
    if ((await bootId()) !== before)
      throw new Error(
        "expected the server to keep running, got one that booted again. Fix: see nova-compute.log",
      );
    return `it moved from ${from} to ${String((await look())["OS-EXT-SRV-ATTR:host"])} in ${seconds} s, and kept running`;
  });
}
