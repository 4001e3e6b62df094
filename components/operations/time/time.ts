import { otherControllers } from "../../config";
import { restartedAtOnce } from "../at-once";
import { dropInPath, lines } from "../../util/render";
import { inClear, type Service, type ServiceFiles, type Target, udp } from "../../core/service";
import { operations } from "./operations";

const CONF = "/etc/chrony/chrony.conf";
const FILES = [CONF, dropInPath("chrony")];

/** chrony. It has no `units`: it sleeps too long for the watchdog, and has to run on when the option is removed. */
export const time: Service = {
  name: "time",
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  rare: true,
  when: (cloud) => cloud.time.enabled,
  mode: "per host",
  manager: "systemd",
  why: "the controllers get the time from outside, and the other hosts from them",
  whenItDies: "systemd restarts it. Without servers outside, the controllers agree on a time",
  health: "its unit runs",
  memoryMiB: 0,
  operations,
  packages: ["chrony"],
  ports: [
    {
      ...udp(123, "NTP", inClear("hosts need the time before they can verify a certificate")),
      from: "all",
    },
  ],
  ...restartedAtOnce("chrony", "chrony.service", FILES, files),
};

function files({ cloud, host }: Target): ServiceFiles {
  const server = (name: string): string => `server ${name} iburst`;
  const { servers } = cloud.time;
  const ofController = [
    ...(servers.length > 0 ? servers.map(server) : ["pool 2.debian.pool.ntp.org iburst"]),
    `allow ${cloud.networks.management.cidr}`,
    "local stratum 10 orphan",
  ];
  return {
    [CONF]: {
      content: lines(
        ...otherControllers(cloud, host).map(server),
        ...(host.roles.includes("controller") ? ofController : []),
        "driftfile /var/lib/chrony/chrony.drift",
        // Only at its start: a later jump would end Ceph's leases and the cluster's locks.
        "makestep 1 3",
        "rtcsync",
      ),
    },
    [dropInPath("chrony")]: {
      content: lines(
        "[Service]",
        "Restart=on-failure",
        // A container has its machine's clock, and must only watch it.
        ...(host.confinesGuests
          ? []
          : [
              "ExecStart=",
              "ExecStart=!/usr/sbin/chronyd -x",
              "",
              "[Unit]",
              "ConditionCapability=",
            ]),
      ),
    },
  };
}
