import { hostsWith } from "../../config";
import { scriptFile, sortedJson } from "../../core/document";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { launcher, programUnit, unitPath } from "../../util/render";
import { restartedAtOnce } from "../at-once";

const NAME = "openstack-ha-audit";
const PROGRAM = "/usr/local/lib/openstack-ha/audit.py";
const CONF = "/etc/openstack-ha/audit.json";
const FILES = [CONF, PROGRAM, unitPath(NAME)];

/** audit.py on a controller. */
export const AUDIT = `/usr/local/sbin/${NAME}`;

/** The APIs write each change to the journal (scripts/lib/patches/api_audit.py), so no request waits for the database. */
export const auditTrail: Service = {
  name: "audit-trail",
  layer: "operations",
  roles: ["controller"],
  when: (cloud) => cloud.audit.enabled,
  mode: "active/active",
  manager: "systemd",
  why: "copies the APIs' changes from its host's journal to the database",
  whenItDies:
    "systemd restarts it, and it goes on where it was. A lost controller takes the changes of its last second along",
  health: "its unit runs",
  memoryMiB: 30,
  operations: { backup: { tables: ["openstack_ha.audit"] } },
  packages: ["python3-pymysql"],
  ownUnits: [`${NAME}.service`],
  ports: [],
  needs: ["mariadb"],
  ...restartedAtOnce(
    "the collector of the audit trail",
    `${NAME}.service`,
    FILES,
    files,
    "audit-trail/start.sh",
  ),
};

function files({ cloud }: Target): ServiceFiles {
  const { keepDays, keepMiB } = cloud.audit;
  const vip = cloud.vips.internal;
  const dashboards = [
    vip,
    ...hostsWith(cloud, "controller").map(({ addresses }) => addresses.management),
  ];
  return {
    [PROGRAM]: { content: scriptFile("audit-trail/audit.py"), mode: "0755" },
    [CONF]: {
      content: sortedJson({ dashboards, keep_days: keepDays, keep_mib: keepMiB, vip }),
    },
    [AUDIT]: launcher(PROGRAM, CONF),
    [unitPath(NAME)]: {
      content: programUnit(
        "Collect the audit trail",
        `${PROGRAM} ${CONF} collect`,
        `StateDirectory=${NAME}`,
      ),
    },
  };
}
