import { type Cloud, lines, type ServiceImage, unitPath } from "../../toolkit";

/** Debian's octavia-agent, with what that package leaves to the image. Any change here replaces all amphorae of a cloud. */

export const TAG = "amphora";

const CONF = "/etc/octavia/amphora-agent.conf";
const KEYS = "/var/lib/octavia/certs";

const MASKED = [
  // The agent writes units of its own for these.
  "haproxy.service",
  "keepalived.service",
  "ipvsadm.service",
  "octavia-agent-netns.service",
  // It encrypts a disk in memory. Here the keys are in ramfs, which is never written anywhere.
  "octavia-agent-certs-ramfs.service",
  // Nobody logs in, and an amphora reaches no mirror or name server.
  "ssh.service",
  "sshd-keygen.service",
  "apt-daily.timer",
  "apt-daily-upgrade.timer",
  "pollinate.service",
  "systemd-resolved.service",
  // They only delay the boot.
  "anacron.service",
  "anacron.timer",
  "atd.service",
  "cloud-config.service",
  "cloud-final.service",
  "cron.service",
  "e2scrub_reap.service",
  "getty@tty1.service",
  "grub-common.service",
  "haveged.service",
  "networking.service",
];

/** Each change of a load balancer reloads systemd twice, which runs all generators. These find nothing to do. */
const GENERATORS =
  "debug getty gpt-auto hibernate-resume rc-local run ssh system-update sysv tpm2".split(" ");

/** Those that start at boot, by name. */
const UNITS: Readonly<Record<string, readonly string[]>> = {
  // A new key or controller reaches the process that sends heartbeats only with a restart.
  "agent-settings.path": ["[Path]", `PathChanged=${CONF}`],
  // It could only fail. Nova then reports that it is off, which no fault of the network can explain.
  "lost-keys.service": [
    "[Unit]",
    "Description=Switch off after a reboot that has lost the users' keys",
    "Before=octavia-agent.service",
    "",
    "[Service]",
    "Type=oneshot",
    `ExecCondition=/bin/sh -c "grep -qs ${KEYS}/ /var/lib/octavia/*/haproxy.cfg"`,
    "ExecStart=/usr/bin/systemctl poweroff",
  ],
  "prometheus-proxy.service": [
    "[Unit]",
    "Description=Metrics for listeners of the protocol PROMETHEUS",
    "After=octavia-agent.service",
    "",
    "[Service]",
    "ExecStart=/usr/bin/prometheus-proxy",
    // A nice value counts only among the processes of one unit.
    "CPUWeight=idle",
    "Restart=always",
  ],
};

export function image({ octavia }: Cloud): ServiceImage {
  const system = (name: string): string => `/etc/systemd/system/${name}`;
  return {
    tag: TAG,
    version: octavia.imageVersion,
    packages: ["logrotate", "nftables", "octavia-agent", "procps", "tzdata"],
    files: {
      ...Object.fromEntries(
        [
          ...MASKED.map(system),
          ...GENERATORS.map((name) => `/etc/systemd/system-generators/systemd-${name}-generator`),
        ].map((path) => [path, { link: "/dev/null" }]),
      ),
      ...Object.fromEntries(
        Object.entries(UNITS).flatMap<[string, ServiceImage["files"][string]]>(([unit, text]) => [
          [system(unit), lines(...text)],
          [system(`multi-user.target.wants/${unit}`), { link: system(unit) }],
        ]),
      ),
      [unitPath("agent-settings")]: lines(
        "[Service]",
        "Type=oneshot",
        // The agent first has to answer the request that wrote the file.
        "ExecStart=/usr/bin/sleep 3",
        "ExecStart=/usr/bin/systemctl try-restart octavia-agent.service",
      ),
      [unitPath("octavia-agent")]: lines(
        "[Unit]",
        "Description=Octavia's agent",
        "After=cloud-config.target rsyslog.service",
        "StartLimitIntervalSec=0",
        "",
        "[Service]",
        `ExecStart=/usr/bin/amphora-agent --config-file ${CONF} --nouse-syslog`,
        "KillMode=mixed",
        // So that the console shows its log, and a crash.
        "SyslogLevel=warning",
        "Restart=always",
      ),
      "/etc/fstab": lines(
        "LABEL=root / ext4 defaults,errors=remount-ro 0 1",
        `ramfs ${KEYS} ramfs mode=0700 0 0`,
      ),
      // Its name sorts after that of Debian's file.
      "/etc/sysctl.d/openstack-ha.conf": lines(
        "# The agent's unit for HAProxy asks for more files than Debian's package allows, and would not start.",
        "fs.file-max = 2600000",
        "fs.nr_open = 2600000",
        "# For health monitors of the type PING, which HAProxy runs as nobody.",
        "net.ipv4.ping_group_range = 65534 65534",
      ),
      // That monitor's script is here, and keepalived distrusts a script in another user's folder.
      "/etc/tmpfiles.d/amphora.conf": lines("d /var/lib/octavia 0755 root root"),
      // The agent would write new settings into this file instead of its own.
      "/etc/octavia/octavia.conf": null,
      // cloud-init only has to bring the network up, write Octavia's files, and grow the disk.
      "/etc/cloud/cloud.cfg.d/95_amphora.cfg": lines(
        "datasource_list: [ConfigDrive]",
        "system_info: {network: {renderers: [networkd]}}",
        "users: []",
        "cloud_init_modules: [growpart, resizefs, set_hostname]",
      ),
      // The agent and HAProxy log to this socket.
      "/etc/rsyslog.d/55-amphora.conf": lines(
        'input(type="imuxsock" Socket="/run/rsyslog/octavia/log" CreatePath="on")',
        "*.warning /dev/ttyS0",
      ),
      // For `openstack console log show`. Debian's unit hides all devices.
      [system("rsyslog.service.d/console.conf")]: lines(
        "[Service]",
        "BindPaths=/dev/ttyS0",
        "DeviceAllow=char-ttyS rw",
      ),
    },
  };
}
