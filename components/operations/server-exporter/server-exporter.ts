import { type Check, scriptFile, withParams } from "../../core/document";
import { listenAddress } from "../../core/ports";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { localUrl } from "../../core/url";
import { CONFINED } from "../../security/sandbox";
import { programUnit, unitPath } from "../../util/render";
import { operations, PORT } from "./operations";

const NAME = "openstack-ha-server-exporter";
const PROGRAM = "/usr/local/lib/openstack-ha/server-exporter.py";
const FILES = [PROGRAM, unitPath(NAME)];

const check: Check = (cloud, host) => ({
  params: { units: [`${NAME}.service`], urls: [localUrl(cloud, host, PORT, "/")] },
  verify: "lib/verify-api.sh",
});

/** docs/decisions/0079-servers-metrics-come-from-libvirt.md says why this is not Debian's exporter. */
export const serverExporter: Service = {
  name: "server-exporter",
  layer: "operations",
  roles: ["compute"],
  rare: true,
  needsCompute: true,
  when: ({ monitoring }) => monitoring.enabled,
  mode: "per host",
  manager: "systemd",
  why: "offers the metrics of its host's servers (VMs)",
  whenItDies: "systemd restarts it",
  health: "it answers",
  memoryMiB: 30,
  operations,
  packages: ["python3-libvirt"],
  ownUnits: [`${NAME}.service`],
  ports: [],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the exporter of the servers' metrics",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    start: {
      // The node exporter's package creates the account.
      after: ["exporters.install"],
      content: (target) => ({
        ...withParams(check(target.cloud, target.host), { files: FILES }),
        files: files(target),
        script: ["lib/restart-at-once.sh", "lib/start-units.sh"],
      }),
    },
  },
};

function files({ cloud, host }: Target): ServiceFiles {
  return {
    [PROGRAM]: { content: scriptFile("server-exporter/exporter.py"), mode: "0755" },
    [unitPath(NAME)]: {
      content: programUnit(
        "Offer the metrics of this host's servers",
        `${PROGRAM} ${listenAddress(cloud, host)} ${PORT}`,
        // Outside the group libvirt, an account can only read.
        "User=prometheus",
        ...CONFINED,
      ),
    },
  };
}
