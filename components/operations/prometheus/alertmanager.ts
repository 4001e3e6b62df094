import type { Cloud } from "../../config";
import { type Receiver, receiverSecret } from "../../config/given-secrets";
import { secret } from "../../util/render";
import type { ServiceFiles } from "../../core/service";

/** Who gets which alert. */

/** Alertmanager reads these files for each message. */
export const SECRETS = "/etc/prometheus/receivers";

export function receiverFiles({ monitoring }: Cloud): ServiceFiles {
  return Object.fromEntries(
    monitoring.receivers
      .flatMap((each) => receiverSecret(each) ?? [])
      .map((name) => [
        `${SECRETS}/${name}`,
        { content: secret(name), group: "prometheus", mode: "0640" },
      ]),
  );
}

export function alertmanagerConf({ monitoring: { receivers } }: Cloud): object {
  // No receiver can have this name.
  const nobody = "_nobody";
  return {
    route: {
      receiver: nobody,
      group_by: ["cloud", "alertname"],
      group_interval: "1m",
      routes: receivers.map(route),
    },
    inhibit_rules: [
      {
        source_matchers: ["alertname = HostDown"],
        target_matchers: ["alertname != HostDown"],
        equal: ["host"],
      },
    ],
    receivers: [
      { name: nobody },
      ...receivers.map((each) => ({ name: each.name, ...delivery(each) })),
    ],
  };
}

function route({ name, severity, type }: Receiver): object {
  const which =
    type === "heartbeat"
      ? { matchers: ["alertname = Heartbeat"], repeat_interval: "1m" }
      : { matchers: [`severity =~ "critical|${severity}"`] };
  // A group is one incident there, which pages only once. With "...", each alert is a group.
  const apart = type === "pagerduty" && { group_by: ["..."] };
  return { receiver: name, ...which, ...apart, continue: true };
}

function delivery(receiver: Receiver): object {
  const { from, hello, server, tls, to, type, url, user } = receiver;
  const file = `${SECRETS}/${receiverSecret(receiver) ?? ""}`;
  const resolved = { send_resolved: type !== "heartbeat" };
  switch (type) {
    case "email": {
      const login = user && { auth_username: user, auth_password_file: file };
      const connection = {
        smarthost: server,
        // Strict relays refuse Alertmanager's own, localhost.
        hello: hello ?? from!.split("@")[1],
        // It means STARTTLS. At this port, Alertmanager begins with TLS.
        require_tls: tls && !server!.endsWith(":465"),
      };
      return { email_configs: [{ to: to?.join(), from, ...connection, ...login, ...resolved }] };
    }
    case "pagerduty":
      return {
        pagerduty_configs: [
          {
            description:
              "{{ with .CommonLabels.cloud }}{{ . }}: {{ end }}{{ or .CommonAnnotations.summary .CommonLabels.alertname }}",
            routing_key_file: file,
            severity: "{{ .CommonLabels.severity }}",
            ...(url && { url }),
          },
        ],
      };
    case "slack": {
      const text =
        "{{ range .Alerts }}{{ .Annotations.summary }}\n{{ end }}{{ .CommonAnnotations.description }}";
      return {
        slack_configs: [
          {
            api_url_file: file,
            text,
            title_link: "{{ .CommonAnnotations.runbook_url }}",
            ...resolved,
          },
        ],
      };
    }
    case "heartbeat":
    case "webhook":
      return { webhook_configs: [{ ...(url ? { url } : { url_file: file }), ...resolved }] };
  }
}
