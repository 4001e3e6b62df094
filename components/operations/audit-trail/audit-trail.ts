import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { MANAGED, programUnit, unitPath } from "../../util/render";

const NAME = "openstack-ha-audit";
const PROGRAM = "/usr/local/lib/openstack-ha/audit.py";
const CONF = "/etc/openstack-ha/audit.json";
const FILES = [CONF, PROGRAM, unitPath(NAME)];

/** audit.py on a controller. */
export const AUDIT = `/usr/local/sbin/${NAME}`;

const check: Check = () => ({
  params: { units: [`${NAME}.service`], urls: [] },
  verify: "lib/verify-api.sh",
});

/** The APIs write each change to the journal (scripts/lib/patches/api_audit.py), so no request waits for the database. */
export const auditTrail: Service = {
  name: "audit-trail",
  layer: "operations",
  roles: ["controller"],
  when: (cloud) => cloud.audit !== undefined,
  rare: true,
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
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the collector of the audit trail",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["mariadb"],
  stages: {
    start: {
      content: (target) => ({
        ...withParams(check(target.cloud, target.host), { files: FILES }),
        files: files(target),
        script: ["audit-trail/start.sh", "lib/restart-at-once.sh", "lib/start-units.sh"],
      }),
    },
  },
};

function files({ cloud }: Target): ServiceFiles {
  const { keepDays, keepMiB } = cloud.audit!;
  return {
    [PROGRAM]: { content: scriptFile("audit-trail/audit.py"), mode: "0755" },
    [CONF]: {
      content: sortedJson({ keep_days: keepDays, keep_mib: keepMiB, vip: cloud.vips.internal }),
    },
    [AUDIT]: { content: `#!/bin/sh\n${MANAGED}\nexec ${PROGRAM} ${CONF} "$@"\n`, mode: "0755" },
    [unitPath(NAME)]: {
      content: programUnit(
        "Collect the audit trail",
        `${PROGRAM} ${CONF} collect`,
        `StateDirectory=${NAME}`,
      ),
    },
  };
}
