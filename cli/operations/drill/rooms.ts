import { createRequire } from "node:module";
import { withGuests } from "../../../components/access/guests";
import { eventually } from "../../../components/access/openstack";
import { onHost } from "../../../components/access/ssh";
import { type Cloud, type HostConfig, hostsWith } from "../../../components/config";
import { roomsOf } from "../../../components/config/rooms";
import type { Fencing } from "../../../components/core/host";
import { stretched } from "../../../components/core/time";
import { healthWithin } from "../../../components/guards/health";
import { bmcFencing, fencingSeconds } from "../../../components/hosts/fencing";
import type * as libvirt from "../../../components/hosts/libvirt";
import { BOOT_SECONDS, needHealth } from "../../../components/procedures/reboot";
import { lines } from "../../../components/util/render";
import { Outage } from "./fence";
import type { Drill } from "./parts";

/** The loss of one of two rooms. A test server has to start in the other, and the cloud to heal by itself. */

type Room = readonly HostConfig[];

/** For the test server to answer from the other room. */
const TAKE_OVER_SECONDS = 600;

interface Fault {
  begin(): Promise<unknown>;
  end(): Promise<unknown>;
}

export const nameOf = (room: Room): string => room[0]!.failureDomain;

const otherThan = (cloud: Cloud, room: Room): Room =>
  roomsOf(cloud).find((each) => nameOf(each) !== nameOf(room))!;

/** Through the BMCs, which keep their power. So fencing starts the room's hosts again as it would any other. */
export function switchOff(drill: Drill, room: Room): Promise<string> {
  const { cloud } = drill;
  const from = hostsWith({ hosts: otherThan(cloud, room) }, "controller")[0]!;
  const power = (host: HostConfig, action: "off" | "on"): Promise<string> => {
    const { agent, parameters } = fencingOf(cloud, host);
    const input = lines(...Object.entries({ ...parameters, action }).map((each) => each.join("=")));
    return onHost(cloud.stack, from, agent, { input, limitSeconds: fencingSeconds(cloud) });
  };
  return lose(drill, room, {
    begin: () => all(room, (host) => power(host, "off")),
    end: () => all(room, (host) => power(host, "on")),
  });
}

/** Each host ignores the hosts and BMCs of the other room. That ends by itself, should the drill be interrupted. */
export function cutLink(drill: Drill): Promise<string> {
  const { cloud } = drill;
  const rooms = roomsOf(cloud);
  const forget = "table inet openstack_ha_drill\ndelete table inet openstack_ha_drill";
  const ignore = (room: Room): string => {
    const addresses = room.flatMap(({ addresses: own, bmc }) => [
      ...Object.values(own),
      ...(bmc ? [bmc.address] : []),
    ]);
    return `${forget}
table inet openstack_ha_drill {
  set far { type ipv4_addr; timeout ${stretched(TAKE_OVER_SECONDS)}s; elements = { ${[...new Set(addresses)].join(", ")} } }
  chain ignore { type filter hook input priority raw; ip saddr @far drop; }
  chain silence { type filter hook output priority raw; ip daddr @far drop; }
}`;
  };
  const load = (rules: (room: Room) => string): Promise<unknown> =>
    all(rooms, (room) =>
      all(room, (host) =>
        // Once the first rules are gone, a host of the lost room may reboot.
        eventually(`an answer from ${host.name}`, BOOT_SECONDS, () =>
          onHost(cloud.stack, host, "nft --file -", {
            input: `${rules(room)}\n`,
            limitSeconds: 40,
          }),
        ),
      ),
    );
  // In a tie, the witness votes for the controller with the lowest id.
  const winner = hostsWith(cloud, "controller")[0]!;
  return lose(
    drill,
    rooms.find((room) => !room.includes(winner))!,
    {
      begin: () => load((room) => ignore(otherThan(cloud, room))),
      end: () => load(() => forget),
    },
  );
}

async function lose({ cloud, login, say }: Drill, room: Room, fault: Fault): Promise<string> {
  needHealth(cloud, `before ${nameOf(room)} is lost`, await healthWithin(cloud, stretched(60)));
  const host = hostsWith({ hosts: room }, "compute").find(({ state }) => state === "active")!;
  return withGuests(await login(), "openstack-ha-drill", async (guests) => {
    const guest = await guests.boot("server", host.name);
    await guests.reached(guest, say);
    const bootId = (): Promise<string> =>
      guests.ssh(guest.floating, "cat /proc/sys/kernel/random/boot_id", 20);
    const before = await bootId();
    say(`a server runs on ${host.name}`);
    const [logins, began] = [new Outage(login), Date.now()];
    const seconds = (): number => Math.round((Date.now() - began) / 1000);
    let answered: number;
    try {
      await fault.begin();
      say(`${nameOf(room)} is lost`);
      answered = await eventually("the server to start again", TAKE_OVER_SECONDS, async () =>
        (await bootId()) === before ? undefined : seconds(),
      );
      say("the server answers again");
    } finally {
      logins.end();
      await fault.end();
    }
    const health = await healthWithin(cloud, stretched(2 * BOOT_SECONDS));
    needHealth(cloud, `after ${nameOf(room)} was lost`, health);
    return `a server of ${nameOf(room)} answered again after ${answered} s. The longest time without a login was ${logins.seconds} s, and the cloud was healthy after ${seconds()} s`;
  });
}

/** It waits for all, also if one fails: none may be switched off after the others are on again. */
async function all<T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> {
  const results = await Promise.allSettled(items.map(work));
  const failed = results.find((each) => each.status === "rejected");
  if (failed) throw failed.reason;
}

function fencingOf(cloud: Cloud, host: HostConfig): Fencing {
  if (host.bmc) return bmcFencing(cloud, host.name, host.bmc);
  // It loads Pulumi's SDK.
  const { hypervisorFencing } = createRequire(__filename)(
    "../../../components/hosts/libvirt",
  ) as typeof libvirt;
  return hypervisorFencing(cloud, host);
}
