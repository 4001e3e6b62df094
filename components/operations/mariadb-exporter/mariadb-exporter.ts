import { type Check, withParams } from "../../core/document";
import { dropInPath, ini } from "../../util/render";
import type { Service } from "../../core/service";
import { localUrl } from "../../core/url";
import { listenAddress } from "../../core/ports";
import { withFlags } from "../exporters/daemon";
import { operations, PORT } from "./operations";

const NAME = "prometheus-mysqld-exporter";
const LOGIN = "/etc/prometheus/mariadb-login.cnf";
const FILES = [LOGIN, dropInPath(NAME)];
const UNUSED = [
  "info_schema.innodb_cmp",
  "info_schema.innodb_cmpmem",
  "info_schema.query_response_time",
  "slave_status",
];

const check: Check = (cloud, host) => ({
  params: { units: [`${NAME}.service`], urls: [localUrl(cloud, host, PORT, "/")] },
  verify: "lib/verify-api.sh",
});

export const mariadbExporter: Service = {
  name: "mariadb-exporter",
  layer: "operations",
  roles: ["controller"],
  rare: true,
  when: ({ monitoring }) => monitoring.enabled,
  mode: "per host",
  manager: "systemd",
  why: "offers the metrics of its host's MariaDB",
  whenItDies: "systemd restarts it",
  health: "it answers",
  memoryMiB: 20,
  operations,
  packages: [NAME],
  ownUnits: [`${NAME}.service`],
  ports: [],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "MariaDB's exporter",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["mariadb"],
  stages: {
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES }),
        files: {
          [LOGIN]: {
            content: ini({ client: { socket: "/run/mysqld/mysqld.sock", user: "prometheus" } }),
          },
          ...withFlags(NAME, [
            `web.listen-address=${listenAddress(cloud, host)}:${PORT}`,
            `config.my-cnf=${LOGIN}`,
            ...UNUSED.map((name) => `no-collect.${name}`),
          ]),
        },
        script: ["mariadb-exporter/account.sh", "lib/restart-at-once.sh", "lib/start-units.sh"],
      }),
    },
  },
};
