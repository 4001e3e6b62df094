import type { Cloud } from "../../config";
import { timeoutsOf } from "../../config/timeouts";
import { once } from "../../util/once";
import { type Check, type StepContent, withParams } from "../../core/document";
import { lines } from "../../util/render";
import { runsOn } from "../../core/runs-on";
import { encrypted, type Service, type ServiceFiles, type Target, tcp } from "../../core/service";
import { aptFiles } from "./apt";
import { certificatesEnd } from "../../secrets/versions";
import { hostTlsFiles, SYSTEM_TRUST } from "../../security/identities";
import { offersTls } from "../../core/tls-stages";
import { firewallFiles } from "../firewall";
import { operations } from "./operations";

const OWN_UNITS = "/etc/openstack-ha/units";

/** The kernel runs with the planned settings and the host is up. */
const check: Check = () => ({ params: { own_units: OWN_UNITS }, verify: "base/verify.sh" });

/** Names, kernel settings and firewall of every host. */
export const base: Service = {
  name: "base",
  layer: "hosts",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  mode: "per host",
  manager: "systemd",
  why: "names, kernel settings and tools that every host needs",
  whenItDies: "nothing runs that could die",
  health: "no failed unit of the cloud, and a firewall, free disk space and a clock that is set",
  memoryMiB: 280,
  operations,
  packages: ["ca-certificates", "curl", "jq", "nftables", "procps", "python3", "rsync", "socat"],
  ports: [
    {
      ...tcp(22, "SSH, from the deployer", encrypted("SSH, a key")),
      peers: "operators",
      from: "all",
    },
  ],
  impacts: [],
  check,
  stages: {
    configure: {
      content: (target) => ({
        files: {
          ...aptFiles(target.cloud),
          ...firewallFiles(target),
          ...hostTlsFiles(target.cloud, target.host),
          ...slowStarts(target.cloud),
          [OWN_UNITS]: { content: lines(...ownUnits(target)) },
          "/etc/hosts": { content: etcHosts(target.cloud) },
          ...powerButton(target),

          "/etc/sysctl.d/90-openstack-ha.conf": {
            // A container has its machine's kernel.
            content: lines(
              ...SYSCTL,
              ...tcpLimits(target),
              ...(target.host.confinesGuests ? [REBOOT] : []),
            ),
          },
        },
        ...(target.cloud.timeFactor === 1 ? { absent: [SLOW_STARTS] } : {}),
        ...withParams(check(target.cloud, target.host), securityParams(target.cloud)),
        ...(offersTls(target.cloud) && { directories: { [SYSTEM_TRUST]: { purge: true } } }),
        script: [
          ...(offersTls(target.cloud) ? ["base/trust.sh"] : []),
          ...(POWER_BUTTON in powerButton(target) ? ["base/power-button.sh"] : []),
          "base/configure.sh",
        ],
      }),
    },
  },
};

/** The report and the policies read these too. */
function securityParams(cloud: Cloud): StepContent["params"] {
  const { rotation, tls } = cloud.security;
  return {
    ...(offersTls(cloud) && {
      certificates_end: certificatesEnd(cloud).toISOString(),
      tls,
      trusted: SYSTEM_TRUST,
    }),
    ...(rotation && { rotation }),
  };
}

const POWER_BUTTON = "/etc/systemd/logind.conf.d/90-openstack-ha.conf";

/** To fence a server, some BMCs press its power button. logind would begin a clean shutdown, which takes long, or for ever on a hung host. */
function powerButton({ cloud, host }: Target): ServiceFiles {
  if (cloud.backend !== "inventory" || !cloud.hosts.find(({ name }) => name === host.name)?.bmc)
    return {};
  return { [POWER_BUTTON]: { content: lines("[Login]", "HandlePowerKey=ignore") } };
}

/** For all services. It sorts after their own drop-ins. */
const SLOW_STARTS = "/etc/systemd/system/service.d/zz-openstack-ha-time.conf";

/** No unit of the cloud needs more than ten minutes to start on a real server. */
function slowStarts({ timeFactor }: Cloud): ServiceFiles {
  if (timeFactor === 1) return {};
  return { [SLOW_STARTS]: { content: lines("[Service]", `TimeoutStartSec=${600 * timeFactor}`) } };
}

/** Patterns of the units whose failure makes a host unhealthy. */
function ownUnits({ host, services }: Target): string[] {
  const planned = services
    .filter((service) => runsOn(host, service))
    .flatMap(({ units = [], watched = {} }) => [...units, ...Object.keys(watched)]);
  return [...new Set(["*.mount", "openstack-ha-*", ...planned])].sort();
}

const etcHosts = once((cloud: Cloud) =>
  lines(
    "127.0.0.1 localhost",
    "::1 localhost ip6-localhost ip6-loopback",
    "",
    `${cloud.vips.internal} internal.${cloud.stack}`,
    `${cloud.vips.public} public.${cloud.stack}`,
    // The first name is the canonical one, which libvirt reports to Nova.
    ...cloud.hosts.map(({ addresses, name, fullName = "" }) =>
      `${addresses.management} ${name} ${fullName}`.trim(),
    ),
  ),
);

/** After a crash of the kernel, which would wait for a person. */
const REBOOT = "kernel.panic = 10";

const SYSCTL = [
  // An interface answers ARP only for its own addresses: packets then arrive where the firewall expects them.
  "net.ipv4.conf.all.arp_ignore = 1",
  // HAProxy listens on the VIPs on every controller, also where the VIP is not.
  "net.ipv4.ip_nonlocal_bind = 1",
];

/** Controllers give up sooner, because every API request waits on their connections. */
function tcpLimits({ cloud, host }: Target): string[] {
  const { controllerTcp, otherTcp } = timeoutsOf(cloud);
  const limits = host.roles.includes("controller") ? controllerTcp : otherTcp;
  return Object.entries(limits).map(([name, value]) => `net.ipv4.tcp_${name} = ${value}`);
}
