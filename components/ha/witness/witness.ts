import { type Cloud, hostsWith } from "../../config";
import { hasWitness, roomsOf } from "../../config/rooms";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { inClear, type Service, type ServiceFiles, type Target, tcp } from "../../core/service";
import { dropInPath, lines, programUnit, unitPath, URGENT } from "../../util/render";

/** The witness's vote in Corosync, and its choice of a room (docs/decisions/0076). */

const PORT = 5403;
const QNETD = "corosync-qnetd.service";
const QNETD_FILES = ["/etc/default/corosync-qnetd", dropInPath("corosync-qnetd")] as const;
const REFEREE = "openstack-ha-referee";
const PROGRAM = "/usr/local/lib/openstack-ha/referee.py";
const CONF = "/etc/openstack-ha/referee.json";
/** CONF is read again when it changes. */
const FILES = [...QNETD_FILES, PROGRAM, unitPath(REFEREE)];

const check: Check = () => ({
  params: { units: [QNETD, `${REFEREE}.service`], urls: [] },
  verify: "lib/verify-api.sh",
});

export const witness: Service = {
  name: "witness",
  layer: "ha",
  roles: ["witness"],
  needsCompute: true,
  when: hasWitness,
  mode: "active/passive",
  manager: "systemd",
  why: "gives Corosync's deciding vote to one room. If the rooms are apart, it makes all other clusters choose the same",
  whenItDies: "the two rooms are a majority without it",
  health: "its units run",
  memoryMiB: 30,
  operations: { notices: { script: "witness/notices.sh" } },
  packages: ["corosync-qnetd"],
  // Not `units`: without controllers it sleeps, which the watchdog would take for a hang.
  ownUnits: [QNETD, `${REFEREE}.service`],
  ports: [
    tcp(
      PORT,
      "Corosync's deciding vote",
      inClear("it carries only the list of members and a vote. The databases count their own"),
    ),
  ],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the witness's vote",
      turns: false,
      notice: "nobody, while both rooms run",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    start: {
      content: (target) => ({
        ...withParams(check(target.cloud, target.host), { files: FILES }),
        files: files(target),
        script: "lib/start-own-units.sh",
      }),
    },
  },
};

/** For the section `quorum` of corosync.conf. With ffsplit, the room with more running controllers gets the vote. */
export function quorumDevice(cloud: Cloud): string[] {
  return hostsWith(cloud, "witness").flatMap(({ addresses }) => [
    "device {",
    "    model: net",
    "    votes: 1",
    // The witness votes once it has given up on a dead controller, after 1.2 times this. Its own default is 10 s.
    `    timeout: ${Math.max(5000, 2 * cloud.corosync.token)}`,
    "    net {",
    `        host: ${addresses.management}`,
    "        algorithm: ffsplit",
    "        tls: off",
    "    }",
    "}",
  ]);
}

function files({ cloud, host }: Target): ServiceFiles {
  const rooms = roomsOf(cloud).map((hosts) => {
    const room = {
      addresses: [...new Set(hosts.flatMap(({ addresses: at }) => [at.management, at.storage]))],
      nodes: hostsWith({ hosts }, "controller").map(({ id }) => id),
    };
    return [hosts[0]!.failureDomain, room] as const;
  });
  return {
    [CONF]: { content: sortedJson({ port: PORT, rooms: Object.fromEntries(rooms) }) },
    [PROGRAM]: { content: scriptFile("witness/referee.py"), mode: "0755" },
    [QNETD_FILES[0]]: {
      content: lines(`COROSYNC_QNETD_OPTIONS="-4 -l ${host.addresses.management} -s off"`),
    },
    [QNETD_FILES[1]]: {
      content: lines("[Unit]", "StartLimitIntervalSec=0", "[Service]", "Restart=always", URGENT),
    },
    [unitPath(REFEREE)]: {
      content: programUnit("Choose one room for all clusters", `${PROGRAM} ${CONF}`, URGENT),
    },
  };
}
