import { hostsWith } from "../../config";
import { hasWitness } from "../../config/rooms";
import { type Check, scriptFile, withParams } from "../../core/document";
import {
  CONTROLLERS_ONLY,
  type Service,
  type ServiceFiles,
  type Target,
  tcp,
} from "../../core/service";
import { offersTls } from "../../core/tls-stages";
import {
  identityFile,
  identityPath,
  tlsSecrets,
  TRUST_CONTROLLERS,
} from "../../security/identities";
import { programUnit, unitPath } from "../../util/render";
import { checkUrl, galeraAddress, groupOptions } from "../mariadb/mariadb";

const NAME = "openstack-ha-arbitrator";
const PROGRAM = "/usr/local/lib/openstack-ha/arbitrator.sh";
const ACCOUNT = "daemon";
const IDENTITY = identityPath("controller", ACCOUNT);
const FILES = [PROGRAM, unitPath(NAME)];
const CERTIFICATES = [IDENTITY, TRUST_CONTROLLERS];

const check: Check = () => ({
  params: { units: [`${NAME}.service`] },
  verify: "arbitrator/verify.sh",
});

/** Galera's member on the witness, which has a vote and no data. */
export const arbitrator: Service = {
  name: "arbitrator",
  layer: "shared",
  roles: ["witness"],
  needsCompute: true,
  when: hasWitness,
  mode: "active/passive",
  manager: "systemd",
  why: "gives one room's Galera a majority. It sees each write, and stores none",
  whenItDies: "the two rooms are a majority without it. systemd restarts it",
  health: "it is connected to a member",
  memoryMiB: 30,
  packages: ["galera-arbitrator-4"],
  disabled: ["garb.service"],
  ownUnits: [`${NAME}.service`],
  ports: [tcp(4567, "Galera", CONTROLLERS_ONLY)],
  impacts: [
    {
      files: [...FILES, ...CERTIFICATES],
      how: "restarts",
      what: "Galera's arbitrator",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["mariadb"],
  stages: {
    start: {
      content: (target) => {
        const { cloud, host } = target;
        return {
          ...withParams(check(cloud, host), {
            files: [...FILES, ...(offersTls(cloud) ? CERTIFICATES : [])],
          }),
          files: files(target),
          script: "lib/start-own-units.sh",
          secrets: tlsSecrets(cloud, host),
        };
      },
    },
  },
};

function files({ cloud, host }: Target): ServiceFiles {
  const options = Object.entries(groupOptions(cloud, host, IDENTITY)).map((each) => each.join("="));
  const command = [
    PROGRAM,
    hostsWith(cloud, "controller").map(checkUrl).join(),
    `--address ${galeraAddress(cloud)} --group ${cloud.stack} --name ${host.name}`,
    `--options "${options.join(";")}"`,
  ];
  return {
    ...identityFile(cloud, host, "controller", ACCOUNT),
    [PROGRAM]: { content: scriptFile("arbitrator/arbitrator.sh"), mode: "0755" },
    [unitPath(NAME)]: {
      content: programUnit(
        "Galera's arbitrator",
        command.join(" "),
        `User=${ACCOUNT}`,
        `RuntimeDirectory=${NAME}`,
        `WorkingDirectory=/run/${NAME}`,
        "TimeoutStopSec=20",
      ),
    },
  };
}
