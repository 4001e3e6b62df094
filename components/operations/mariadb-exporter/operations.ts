import type { Operations } from "../../core/operations";

export const PORT = 9104;

export const operations: Operations = {
  metricsPort: PORT,
  alerts: [
    {
      name: "DatabaseMemberDown",
      query: "mysql_up{CLOUD} == 0 or mysql_global_status_wsrep_ready{CLOUD} == 0",
      minutes: 3,
      severity: "critical",
      summary: "MariaDB doesn't work on $host",
      cause: "The member has stopped, or has no majority.",
      remedy:
        "See `pcs status` and `./cloud logs HOST mariadb`. After the repair, run `pcs resource cleanup galera`.",
    },
    {
      name: "DatabaseThrottled",
      query: "rate(mysql_global_status_wsrep_flow_control_paused_ns{CLOUD}[5m]) / 1e9 > 0.1",
      minutes: 10,
      severity: "warning",
      summary: "Galera holds up writes on $host",
      cause: "A member applies writes too slowly, often because of its disk.",
      remedy: "Find the member with a growing `wsrep_local_recv_queue`.",
    },
    {
      name: "DatabaseConnections",
      query:
        "mysql_global_status_threads_connected{CLOUD} / mysql_global_variables_max_connections > 0.8",
      minutes: 5,
      severity: "warning",
      summary: "MariaDB on $host has few connections left",
      cause: "More than 80 % of them are in use.",
      remedy: "Raise `galera.maxConnections`.",
    },
  ],
  graphs: [
    {
      title: "Database queries a second",
      query: "rate(mysql_global_status_questions{CLOUD}[5m])",
      by: "host",
      unit: "short",
    },
  ],
};
