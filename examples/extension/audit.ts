import {
  defineExtension,
  defineOptions,
  hostStep,
  integer,
  lines,
  script,
} from "openstack-ha/extend";

/** A step and a rule: Linux's audit daemon records who changes the cloud's configuration and the hosts' accounts. */

const options = defineOptions("audit", {
  logMiB: integer(1, 1024, 8).describe("Size of each of its five logs."),
});

const WATCHED = ["/etc/openstack-ha", "/etc/passwd", "/etc/ssh", "/etc/sudoers", "/root/.ssh"];

export const audit = hostStep({
  name: "audit",
  why: "records who changes the configuration and the accounts of a host",
  roles: ["controller", "compute", "network", "storage"],
  // A lab's containers can't reach the kernel's audit system.
  when: ({ backend }) => backend !== "lab",
  packages: ["auditd"],
  files: {
    "/etc/audit/auditd.conf": (cloud) => ({
      content: lines(
        "log_file = /var/log/audit/audit.log",
        `max_log_file = ${options(cloud).logMiB}`,
        "max_log_file_action = ROTATE",
        "num_logs = 5",
        "space_left = 75",
        "admin_space_left = 50",
        "admin_space_left_action = SUSPEND",
      ),
      mode: "0640",
    }),
    "/etc/audit/rules.d/site.rules": () =>
      lines(...WATCHED.map((path) => `-w ${path} -p wa -k site`)),
  },
  units: ["auditd.service"],
  check: script(__dirname, "verify-audit.sh"),
  params: () => ({ rules: WATCHED.length }),
});

export default defineExtension({
  interfaceVersion: 1,
  options,
  steps: [audit],
  rules: [
    {
      name: "audit-logs-leave-the-host",
      severity: "advisory",
      demand: "Outside the lab, the hosts send their logs to a server.",
      reason: "An intruder can delete the logs on a host.",
      fix: "set logs.server",
      find: ({ cloud }) =>
        cloud.backend === "lab" || cloud.logs ? [] : ["logs: expected a server, got none"],
    },
  ],
});
