import { restartedAtOnce } from "../at-once";
import { lines, programUnit, unitPath } from "../../util/render";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { operations } from "./operations";

const NAME = "openstack-ha-logs";
const CONF = "/etc/openstack-ha/rsyslog.conf";
const AUTHORITY = "/etc/openstack-ha/logs-authority.pem";
const FILES = [AUTHORITY, CONF, unitPath(NAME)];

/** What the services write besides the journal. */
export const LOG_FILES = "/var/log/*/*.log";

/** An rsyslog of its own, so that the operator's keeps its configuration. */
export const logs: Service = {
  name: "logs",
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  rare: true,
  when: (cloud) => cloud.logs !== undefined,
  mode: "per host",
  manager: "systemd",
  why: "sends the journal and the services' log files to your server",
  whenItDies: "systemd restarts it, and it goes on where it was",
  health: "its unit runs",
  memoryMiB: 20,
  operations,
  packages: ["rsyslog", "rsyslog-gnutls"],
  ownUnits: [`${NAME}.service`],
  ports: [],
  ...restartedAtOnce("the shipping of logs", `${NAME}.service`, FILES, files),
};

function files({ cloud, host }: Target): ServiceFiles {
  const { authority, queueMiB, server, tls, port = tls ? 6514 : 514 } = cloud.logs!;
  const trusted = authority ? AUTHORITY : "/etc/ssl/certs/ca-certificates.crt";
  return {
    ...(authority && { [AUTHORITY]: { content: authority } }),
    [CONF]: {
      content: lines(
        `global(workDirectory="/var/lib/${NAME}" maxMessageSize="64k" defaultNetstreamDriverCAFile="${trusted}")`,
        'module(load="imjournal" stateFile="journal" fileCreateMode="0600" ignorePreviousMessages="on" ratelimit.interval="0" persistStateInterval="100")',
        'module(load="imfile")',
        `input(type="imfile" file="${LOG_FILES}" tag="file" addMetadata="on" reopenOnTruncate="on")`,
        "",
        "# A file's name is the name of its program.",
        'set $.program = re_extract($!metadata!filename, "([A-Za-z0-9_.@-]{1,48})[.]log", 0, 1, $app-name);',
        `template(name="rfc5424" type="string" string="<%pri%>1 %timestamp:::date-rfc3339% ${host.name} %$.program% %procid% - - %msg:::space-cc%\\n")`,
        `action(type="omfwd" name="shipping" target="${server}" port="${port}" protocol="tcp" template="rfc5424" keepAlive="on"`,
        ...(tls
          ? [
              `  streamDriver="gtls" streamDriverMode="1" streamDriverAuthMode="x509/name" streamDriverPermittedPeers="${server}"`,
            ]
          : []),
        '  action.resumeRetryCount="-1" action.resumeInterval="10" action.resumeIntervalMax="60"',
        `  queue.type="LinkedList" queue.filename="queue" queue.maxDiskSpace="${queueMiB}m" queue.saveOnShutdown="on")`,
      ),
    },
    [unitPath(NAME)]: {
      content: programUnit(
        "Send the logs to a central server",
        `/usr/sbin/rsyslogd -n -iNONE -f ${CONF}`,
        "Type=notify",
        `StateDirectory=${NAME}`,
        "StateDirectoryMode=0700",
        // A service could put a link to another one's secrets among its logs.
        "TemporaryFileSystem=/etc:ro /var/lib:ro",
        `BindReadOnlyPaths=${CONF} ${trusted} /etc/hosts /etc/machine-id /etc/nsswitch.conf -/etc/localtime -/etc/resolv.conf`,
        "InaccessiblePaths=-/run/openstack-ha",
        "CapabilityBoundingSet=CAP_DAC_READ_SEARCH",
        "ProtectHome=yes",
      ),
    },
  };
}
