import { hostsWith } from "../../../config";
import { hasWitness } from "../../../config/rooms";
import { sortedJson } from "../../../core/document";
import { hostStep } from "../../../core/host-step";
import type { Service } from "../../../core/service";
import { pythonProgram } from "../../../release/environment";
import { lines, unitPath } from "../../../util/render";
import { FOLDER } from "./amphora";

const NAME = "openstack-ha-amphora-rooms";
const ROOMS = "/etc/openstack-ha/rooms.json";

export const amphoraRooms: Service = hostStep({
  name: "amphora-rooms",
  inRelease: {
    health: "its timer runs",
    whenItDies: "the next controller with the internal VIP continues",
  },
  why: "moves a load balancer's standby to the other room, if both of its amphorae are in one",
  roles: ["controller"],
  when: (cloud) => cloud.octavia.amphora && hasWitness(cloud),
  needs: ["amphora"],
  files: {
    [`${FOLDER}/spread.py`]: (cloud) => pythonProgram(cloud, "octavia/amphora/spread.py"),
    [ROOMS]: (cloud) =>
      sortedJson(
        Object.fromEntries(
          hostsWith(cloud, "compute").map((each) => [each.name, each.failureDomain]),
        ),
      ),
    [unitPath(NAME)]: (cloud) =>
      lines(
        "[Unit]",
        "Description=Spread pairs of amphorae over both rooms",
        "",
        "[Service]",
        "Type=oneshot",
        "User=octavia",
        "Environment=REQUESTS_CA_BUNDLE=/etc/ssl/certs",
        `ExecCondition=/bin/sh -c 'ip -brief address show to ${cloud.vips.internal} | grep -q .'`,
        // An API that is down has a check of its own.
        `ExecStart=-${FOLDER}/spread.py ${ROOMS}`,
        `TimeoutStartSec=${300 * cloud.timeFactor}`,
      ),
    [`/etc/systemd/system/${NAME}.timer`]: () =>
      lines(
        "[Timer]",
        "OnActiveSec=2min",
        "OnUnitInactiveSec=2min",
        "",
        "[Install]",
        "WantedBy=timers.target",
      ),
  },
  units: [`${NAME}.timer`],
});
