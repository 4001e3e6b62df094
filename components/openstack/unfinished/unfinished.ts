import { type Check, scriptFile } from "../../core/document";
import { lines, unitPath } from "../../util/render";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { pythonProgram } from "../../release/environment";
import { trusting } from "../../security/sandbox";
import { operations } from "./operations";

const NAME = "openstack-ha-unfinished";
const FOLDER = "/usr/local/lib/openstack-ha/unfinished";
/** Longer than a failover, and than any of the services waits for a daemon's report. */
const LOST_SECONDS = 300;

const check: Check = () => ({ params: { name: NAME }, verify: "unfinished/verify.sh" });

/** OpenStack's daemons take a request from its queue before they work on it, so it is lost with their host. */
export const unfinished: Service = {
  name: "unfinished",
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  mode: "active/active",
  manager: "systemd",
  why: "gives an error to servers, volumes, stacks, load balancers and shares whose request was lost, detaches the volumes of deleted servers, and frees the room that a dead migration holds. The controller with the internal VIP does it",
  whenItDies: "the next controller with the VIP continues",
  health: "its timer runs",
  memoryMiB: 0,
  operations,
  packages: [],
  ownUnits: [`${NAME}.timer`],
  ports: [],
  impacts: [],
  check,

  stages: {
    // Its queries need their tables.
    configure: {
      afterAll: [
        "nova.bootstrap",
        "placement.bootstrap",
        "cinder.bootstrap",
        "heat.bootstrap",
        "octavia.bootstrap",
        "manila.bootstrap",
      ],
      content: (target) => ({ files: files(target), directories: { [FOLDER]: { purge: true } } }),
    },
    start: {
      content: ({ cloud, host }) => ({ ...check(cloud, host), script: "unfinished/start.sh" }),
    },
  },
};

function files({ cloud, services }: Target): ServiceFiles {
  const { timeFactor, vips } = cloud;
  const own = services
    .flatMap(({ name, unfinished: work }) => [
      ...(work ? [{ name, ...work }] : []),
      ...Object.entries(work?.more ?? {}).map(([part, more]) => ({
        name: `${name}.${part}`,
        ...more,
      })),
    ])
    .flatMap(({ end, name, program }) => [
      [`${FOLDER}/${name}.sql`, { content: `${end}\n` }] as const,
      ...(program ? [[`${FOLDER}/${name}`, pythonProgram(cloud, program)] as const] : []),
    ]);
  return {
    ...Object.fromEntries<ServiceFiles[string]>(own),
    [`${FOLDER}/end`]: { content: scriptFile("unfinished/end.sh"), mode: "0755" },
    [unitPath(NAME)]: {
      content: lines(
        "[Unit]",
        "Description=End requests that were lost",
        "",
        "[Service]",
        "Type=oneshot",
        `ExecStart=${FOLDER}/end ${vips.internal} ${LOST_SECONDS * timeFactor}`,
        "TimeoutStartSec=300",
        ...trusting(cloud),
      ),
    },
    [`/etc/systemd/system/${NAME}.timer`]: {
      content: lines(
        "[Timer]",
        // After a power cut of all hosts, the daemons first have to empty their queues.
        `OnActiveSec=${LOST_SECONDS * timeFactor}`,
        `OnUnitInactiveSec=${30 * timeFactor}`,
        "AccuracySec=1",
        "",
        "[Install]",
        "WantedBy=timers.target",
      ),
    },
  };
}
