import { hasWitness } from "../../config/rooms";
import { type Check, withParams } from "../../core/document";
import type { Service } from "../../core/service";
import { programUnit, unitPath, URGENT } from "../../util/render";

/** Not Debian's unit, which stays down after a restart of Corosync. */
const NAME = "openstack-ha-qdevice";
const UNIT = programUnit(
  "Ask the witness for its vote",
  "/usr/sbin/corosync-qdevice -f",
  "RuntimeDirectory=corosync-qdevice",
  URGENT,
)
  .replace(
    "[Unit]",
    "$&\nRequisite=corosync.service\nPartOf=corosync.service\nAfter=corosync.service",
  )
  .replace("multi-user.target", "corosync.service");

const check: Check = () => ({
  params: { units: [`${NAME}.service`] },
  verify: "qdevice/verify.sh",
});

/** Brings the witness's vote to each controller's Corosync. */
export const qdevice: Service = {
  name: "qdevice",
  layer: "ha",
  roles: ["controller"],
  rare: true,
  when: hasWitness,
  mode: "per host",
  manager: "systemd",
  why: "brings the witness's vote to Corosync",
  whenItDies: "systemd restarts it. The two rooms are a majority without it",
  health: "its unit runs. It warns if the witness doesn't answer",
  memoryMiB: 10,
  packages: ["corosync-qdevice"],
  disabled: ["corosync-qdevice.service"],
  ownUnits: [`${NAME}.service`],
  ports: [],
  impacts: [
    {
      files: [unitPath(NAME)],
      how: "restarts",
      what: "the request for the witness's vote",
      turns: true,
      notice: "nobody, while both rooms run",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    start: {
      after: ["pacemaker.start"],
      afterAll: ["witness.start"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: [unitPath(NAME)] }),
        files: { [unitPath(NAME)]: { content: UNIT } },
        script: "lib/start-own-units.sh",
      }),
    },
  },
};
