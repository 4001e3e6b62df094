import * as path from "node:path";
import type { Cloud } from "../../config";
import { acmeSecret } from "../../config/given-secrets";
import { controllersRenew } from "../../config/security";
import { type Check, withParams } from "../../core/document";
import { jobFiles, jobUnit, type Task, timersOf } from "../../core/jobs";
import type { Service, Target } from "../../core/service";
import { LETS_ENCRYPT } from "../../core/url";
import { reloadingFiles } from "../haproxy/haproxy";
import { PUBLIC_CERTIFICATE, publicCertificate, STACKS_CERTIFICATE } from "../haproxy/tls";

const FOLDER = path.dirname(STACKS_CERTIFICATE);
const AUTHORITY = `${FOLDER}/authority.pem`;
const TIMERS = timersOf("acme");

const check: Check = () => ({ params: { timers: TIMERS }, verify: "lib/verify-timers.sh" });

/** Renews the public VIP's certificate without an `up` (docs/decisions/0063). */
export const acme: Service = {
  name: "acme",
  layer: "ha",
  roles: ["controller"],
  rare: true,
  when: ({ tls }) => controllersRenew(tls?.acme),
  mode: "active/active",
  manager: "systemd",
  why: "the controller with the internal VIP renews the public certificate, and the others get it from the database",
  whenItDies: "the next controller with the VIP continues",
  health: "its timer runs",
  memoryMiB: 0,
  operations: { notices: { script: "acme/notices.sh" } },
  packages: ["lego", "openssl"],
  ownUnits: TIMERS,
  ports: [],
  impacts: [
    {
      files: [STACKS_CERTIFICATE],
      how: "reloads",
      what: "HAProxy",
      turns: false,
      notice: "nobody: open connections stay",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["mariadb"],
  stages: {
    configure: {
      content: (target) => ({
        directories: {
          [FOLDER]: { mode: "0700", purge: true },
          [path.dirname(PUBLIC_CERTIFICATE)]: { mode: "0700" },
        },
        files: {
          [STACKS_CERTIFICATE]: publicCertificate(target.cloud),
          ...(target.cloud.tls!.authority && {
            [AUTHORITY]: { content: target.cloud.tls!.authority },
          }),
          ...jobFiles(target, {
            name: "acme",
            description: "Renew the public certificate",
            when: ["OnActiveSec=1min", "OnUnitInactiveSec=10min"],
            work: work(target),
          }),
        },
        params: params(target.cloud),
        script: ["acme/certificates.sh", "acme/configure.sh"],
        // A host gets only the secrets that a step names.
        secrets: work(target).flatMap(({ secrets = [] }) => secrets),
      }),
    },
    start: {
      after: ["haproxy.start"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), params(cloud)),
        script: ["acme/certificates.sh", "acme/start.sh", "acme/load.sh", "lib/start-timers.sh"],
      }),
    },
  },
  removal: {
    afterAll: [],
    content: () => ({
      // It has a copy of the key.
      directories: { [FOLDER]: { mode: "0700", purge: true } },
      params: { job: `${jobUnit("acme")}.service`, units: TIMERS },
      script: ["lib/stop-units.sh", "acme/stop.sh"],
    }),
    notice:
      "clients of the public APIs: they get the certificate of `tls.certificate` again, and nothing renews it",
  },
};

function params(cloud: Cloud): NonNullable<Task["params"]> {
  return {
    authority: cloud.tls!.authority ? AUTHORITY : "",
    haproxy_files: reloadingFiles(cloud),
    name: cloud.tls!.name,
    served: PUBLIC_CERTIFICATE,
    stacks: STACKS_CERTIFICATE,
  };
}

function work({ cloud }: Target): Task[] {
  const { directory = LETS_ENCRYPT, dns = "", email, variables } = cloud.tls!.acme!;
  return [
    {
      service: "acme",
      stage: "renew",
      scripts: ["acme/certificates.sh", "acme/renew.sh"],
      params: {
        ...params(cloud),
        directory,
        dns,
        email,
        variables: variables.map((name) => `${name} ${acmeSecret(name)}`),
        vip: cloud.vips.internal,
      },
      secrets: ["acme-key", ...variables.map(acmeSecret)],
      timeout: 1000,
    },
    {
      // So it never runs beside a step of HAProxy.
      service: "haproxy",
      stage: "certificate",
      scripts: ["acme/certificates.sh", "acme/load.sh"],
      params: params(cloud),
      timeout: 300,
    },
  ];
}
