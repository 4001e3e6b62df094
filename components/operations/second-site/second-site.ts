import type { Cloud } from "../../config";
import { CLOSED } from "../../config/restore";
import { type Check, sortedJson, withParams } from "../../core/document";
import { noticed } from "../../core/operations";
import { encrypted, type Service, type ServiceFiles, tcp } from "../../core/service";
import { launcher, programUnit, secret, unitPath } from "../../util/render";
import { DISK_PACKAGES, diskAccess, diskProgram } from "../disks/disks";
import { holdAccess } from "../server-hold/server-hold";

const NAME = "second-site";
const PORT = 8411;
const UNIT = `openstack-ha-${NAME}`;
const CODE = `/usr/local/lib/openstack-ha/${NAME}`;
const CONF = `/etc/openstack-ha/${NAME}.json`;
const SECRET = `/etc/openstack-ha/${NAME}.secret`;

/** job/second_site.py on a controller. */
export const SECOND_SITE = `/usr/local/sbin/${UNIT}`;

const modules = (folder: string, names: string): string[] =>
  names.split(" ").map((name) => `${folder}/job/${name}.py`);

const check: Check = () => ({
  params: { units: [`${UNIT}.service`], urls: [] },
  verify: "lib/verify-api.sh",
});

/** The snapshots and diffs of the servers' backups, sent to another cloud's Ceph (docs/decisions/0077). */
export const secondSite: Service = {
  name: NAME,
  layer: "operations",
  roles: ["controller"],
  rare: true,
  needsCompute: true,
  when: (cloud) => cloud.secondSite !== undefined,
  mode: "active/active",
  manager: "systemd",
  why: "sends copies of servers (VMs) to another cloud from the internal VIP's controller, and takes that cloud's at the public VIP",
  whenItDies: "the last complete copy stays. The next controller with the VIP goes on",
  health: "its unit runs",
  memoryMiB: 100,
  operations: {
    notices: { script: "second-site/notices.sh" },
    alerts: [
      {
        name: "SecondSiteIsLate",
        ...noticed(NAME),
        minutes: 0,
        severity: "critical",
        cause:
          "The copy of a server is late, a server waits for the other site's answer, or a failover is unfinished.",
        remedy: "See `./cloud status` and `./cloud failover --list`, at both sites.",
      },
    ],
  },
  packages: [...DISK_PACKAGES, "python3-cryptography"].sort(),
  ownUnits: [`${UNIT}.service`],
  ports: [
    {
      ...tcp(PORT, "copies from the other site", encrypted("TLS, a shared secret")),
      public: true,
    },
  ],
  impacts: [
    {
      files: [`${CODE}/*`, CONF, SECRET, unitPath(UNIT)],
      how: "restarts",
      what: "the copies to and from the second site",
      turns: false,
      notice: "nobody: a copy that is under way begins again",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["cinder", "neutron", "nova"],
  removal: {
    content: () => ({
      params: { units: [`${UNIT}.service`] },
      script: ["lib/stop-units.sh", "second-site/stop.sh"],
    }),
    afterAll: [],
    notice: "no server is copied or taken over any more. The other site's copies stay in Ceph",
  },
  stages: {
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: Object.keys(files(cloud)) }),
        files: { ...files(cloud), [SECOND_SITE]: launcher(`${CODE}/second_site.py`, CONF) },
        script: ["lib/restart-at-once.sh", "lib/start-own-units.sh"],
      }),
    },
  },
};

function files(cloud: Cloud): ServiceFiles {
  const { address, everyMinutes, sendMiB, servers } = cloud.secondSite!;
  const config = {
    ...diskAccess(cloud),
    ...{ address, closed: CLOSED, every: 60 * everyMinutes, hold: holdAccess(cloud) },
    ...{ listen: cloud.vips.public, port: PORT, secret_file: SECRET, send_mib: sendMiB, servers },
    // Of the backups' inventory, which has no use for them here.
    ...{ default: null, policies: {} },
  };
  return {
    ...diskProgram(CODE, [
      ...modules(NAME, "second_site here link receive records rounds send takeover"),
      ...modules("server-backup", "inventory layers moment pools"),
    ]),
    [CONF]: { content: sortedJson(config), mode: "0600" },
    // It may have any character, so it can't be in JSON.
    [SECRET]: { content: secret(NAME), mode: "0600" },
    [unitPath(UNIT)]: {
      content: programUnit(
        "Copy servers to and from the second site",
        `${CODE}/second_site.py ${CONF} serve`,
        "Nice=10",
      ).replace("RestartSec=1", "RestartSec=10"),
    },
  };
}
